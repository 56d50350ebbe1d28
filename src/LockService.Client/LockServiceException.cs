using System.Net;
using LockService.Client.Leasing;
using LockService.Contracts;
using LockService.Contracts.Preview.RateLimits;

namespace LockService.Client;

/// <summary>The service rejected a request or was unavailable. <see cref="Code"/> identifies the error.</summary>
/// <param name="problem">The error details.</param>
public sealed class LockServiceException(Problem problem) : Exception($"{problem.Detail} ({problem.Code})")
{
    /// <summary>
    /// The code of a call that could not reach the service before its retries ended. Nothing was applied. If a proxy or another
    /// server responded instead, <see cref="Problem.Status"/> is its status. A write that may have been applied fails with
    /// <see cref="ErrorCodes.OutcomeUnknown"/> instead.
    /// </summary>
    public const string Unreachable = "unreachable";

    /// <summary>
    /// The stable error code: <see cref="Unreachable"/>, or one of the service's, such as those in <see cref="ErrorCodes"/>.
    /// </summary>
    public string Code => problem.Code;

    /// <summary>The error details. Some codes have a subtype with more fields.</summary>
    public Problem Problem => problem;

    /// <summary>Whether the error is temporary, so that the same call may succeed later.</summary>
    public bool IsTransient => IsTransientProblem(problem);

    internal static bool IsTransientProblem(Problem problem) =>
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

/// <summary>The lease was lost, so another client may hold the resource now. Stop working and do not write anything more.</summary>
public sealed class LeaseLostException : Exception
{
    /// <summary>Creates an exception that names no resource, for unit tests.</summary>
    /// <param name="innerException">The exception with which the interrupted work ended, if any.</param>
    public LeaseLostException(Exception? innerException = null)
        : base(Describe(resource: null), innerException) { }

    internal LeaseLostException(Lease lease, Exception? innerException = null)
        : base(Describe(lease.Resource), innerException) { }

    private static string Describe(string? resource)
    {
        string lease = resource is null ? "The lease" : $"The lease on {resource}";
        return $"{lease} was lost: it expired or was revoked, and another client may hold the resource now.";
    }
}
