using System.Text.Json;
using LockService.Contracts;

namespace LockService.Client.Calls;

/// <summary>Problems as the service tells them, each with the members that only its kind has.</summary>
internal static class Problems
{
    private static readonly Dictionary<string, Type> s_kinds = new()
    {
        [BarrierErrorCodes.Incomplete] = typeof(BarrierIncompleteProblem),
        [CounterErrorCodes.OutOfRange] = typeof(CounterOutOfRangeProblem),
        [ElectionErrorCodes.NotElected] = typeof(NotElectedProblem),
        [ErrorCodes.Forbidden] = typeof(ForbiddenProblem),
        [ErrorCodes.LimitMismatch] = typeof(LimitMismatchProblem),
        [ErrorCodes.QuotaExceeded] = typeof(QuotaExceededProblem),
        [FenceErrorCodes.StaleToken] = typeof(StaleTokenProblem),
        [GroupErrorCodes.TooFewMembers] = typeof(TooFewMembersProblem),
        [LockErrorCodes.Held] = typeof(LockHeldProblem),
        [RateLimitErrorCodes.RateLimited] = typeof(RateLimitedProblem),
        [SemaphoreErrorCodes.NoPermits] = typeof(NoPermitsProblem),
    };

    internal static Problem Read(ReadOnlySpan<byte> body)
    {
        Problem problem = JsonSerializer.Deserialize(body, ContractJson.Of<Problem>())!;
        return s_kinds.TryGetValue(problem.Code, out Type? kind)
            ? (Problem)JsonSerializer.Deserialize(body, ContractJson.Options.GetTypeInfo(kind))!
            : problem;
    }
}
