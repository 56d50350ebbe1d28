using System.Net;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>The service did not do what was asked, or did not answer. What callers expect, such as a lock that is not free, is no exception.</summary>
/// <param name="problem">The service's own words.</param>
public sealed class LockServiceException(Problem problem) : Exception($"{problem.Detail} ({problem.Code})")
{
    /// <summary>
    /// The code of a call that got no answer for as long as <see cref="LockServiceOptions.RetryTimeout"/>, and changed nothing. If it may have changed something, the code is
    /// <see cref="ErrorCodes.OutcomeUnknown"/>.
    /// </summary>
    public const string Unreachable = "unreachable";

    /// <summary>What to switch on: see <see cref="ErrorCodes"/>.</summary>
    public string Code => problem.Code;

    /// <summary>All that the service said.</summary>
    public Problem Problem => problem;

    /// <summary>Whether it passes by itself: the same call may succeed later.</summary>
    public bool IsPassing => Passes(problem);

    internal static bool Passes(Problem problem) =>
        problem.Code is Unreachable or ErrorCodes.IdempotencyInProgress
        || (
            problem.Code != RateLimitErrorCodes.RateLimited
            && (HttpStatusCode)problem.Status
                is HttpStatusCode.TooManyRequests
                    or HttpStatusCode.BadGateway
                    or HttpStatusCode.ServiceUnavailable
                    or HttpStatusCode.GatewayTimeout
        );
}

/// <summary>What was held may belong to somebody else by now: stop, and write nothing more.</summary>
public sealed class LeaseLostException() : Exception("The lease is lost: others may hold what it was for.");
