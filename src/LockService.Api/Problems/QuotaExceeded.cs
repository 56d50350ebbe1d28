using System.Globalization;
using LockService.Contracts;

namespace LockService.Api.Problems;

/// <summary>429: there is no more of something, for this caller or for all.</summary>
/// <param name="what">What, in a few words and in the plural.</param>
/// <param name="used">How much of it is in use.</param>
/// <param name="limit">How much of it may be in use.</param>
internal sealed class QuotaExceeded(string what, long used, long limit)
    : ProblemResult(
        ProblemKind.QuotaExceeded,
        string.Create(CultureInfo.InvariantCulture, $"There is no room for more {what}: {used} of {limit} are in use. Nothing was done."),
        new QuotaExceededProblem
        {
            What = what,
            Used = used,
            Limit = limit,
        }
    );
