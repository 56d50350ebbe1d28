using System.Text.Json;
using LockService.Contracts;
using LockService.Contracts.Counters;
using LockService.Contracts.Elections;
using LockService.Contracts.Locks;
using LockService.Contracts.Preview.Groups;
using LockService.Contracts.Preview.RateLimits;
using LockService.Contracts.Semaphores;

namespace LockService.Client.Calls;

/// <summary>Parses problem JSON into the subtype of <see cref="Problem"/> that its error code selects.</summary>
internal static class Problems
{
    private static readonly Dictionary<string, Type> s_kinds = new()
    {
        [CounterErrorCodes.OutOfRange] = typeof(CounterOutOfRangeProblem),
        [ElectionErrorCodes.NotElected] = typeof(NotElectedProblem),
        [ErrorCodes.Forbidden] = typeof(ForbiddenProblem),
        [ErrorCodes.LimitMismatch] = typeof(LimitMismatchProblem),
        [ErrorCodes.QuotaExceeded] = typeof(QuotaExceededProblem),
        [GroupErrorCodes.TooFewMembers] = typeof(TooFewMembersProblem),
        [LockErrorCodes.Held] = typeof(LockHeldProblem),
        [RateLimitErrorCodes.RateLimited] = typeof(RateLimitedProblem),
        [SemaphoreErrorCodes.NoPermits] = typeof(NoPermitsProblem),
    };

    /// <returns>Null if the body is not problem details with an error code, and so did not come from the service.</returns>
    internal static Problem? TryRead(ReadOnlySpan<byte> body)
    {
        try
        {
            if (JsonSerializer.Deserialize(body, ContractJson.Of<Problem>()) is not { Code.Length: > 0 } problem)
            {
                return null;
            }

            return s_kinds.TryGetValue(problem.Code, out Type? kind)
                ? (Problem?)JsonSerializer.Deserialize(body, ContractJson.Options.GetTypeInfo(kind))
                : problem;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
