using LockService.Contracts;

namespace LockService.Api.Problems;

/// <summary>
/// The properties shared by all occurrences of one error. Errors specific to one resource are declared in that resource's folder.
/// </summary>
/// <param name="Code">The stable error code.</param>
/// <param name="Status">The HTTP status.</param>
/// <param name="Title">A short summary of the error.</param>
/// <param name="Example">
/// An example detail message for the OpenAPI document. Errors without variable parts also use it as their actual detail.
/// </param>
internal sealed record ProblemKind(string Code, int Status, string Title, string Example)
{
    /// <summary>The path prefix of every problem type.</summary>
    internal const string Address = "/problems/";

    internal static readonly ProblemKind InvalidRequest = new(
        ErrorCodes.InvalidRequest,
        400,
        "The request is malformed or out of range",
        "ttlMs must be an integer from 500 to 86400000, but is 3."
    )
    {
        ExampleFields = """{ "errors": { "ttlMs": ["must be an integer from 500 to 86400000, but is 3."] } }""",
    };

    internal static readonly ProblemKind ForbiddenHost = new(
        ErrorCodes.ForbiddenHost,
        403,
        "The host name is not allowed",
        "The host 'evil.example' is not allowed. To allow it, add it to LockService:AllowedHosts."
    );

    internal static readonly ProblemKind ForbiddenOrigin = new(
        ErrorCodes.ForbiddenOrigin,
        403,
        "The origin is not allowed",
        "Requests from the origin 'https://evil.example' are not allowed. To allow them, add it to LockService:AllowedOrigins."
    );

    internal static readonly ProblemKind Unauthenticated = new(
        ErrorCodes.Unauthenticated,
        401,
        "Authentication is required",
        "The request needs a key or token: Authorization: Bearer <key>."
    );

    internal static readonly ProblemKind Forbidden = new(
        ErrorCodes.Forbidden,
        403,
        "Permission denied",
        "You lack the permission 'use locks/report'."
    )
    {
        Record = typeof(ForbiddenProblem),
        ExampleFields = """{ "missing": "use locks/report" }""",
    };

    internal static readonly ProblemKind NotFound = new(
        ErrorCodes.NotFound,
        404,
        "Not found",
        "The counter 'orders' does not exist. The first increment creates it."
    );

    /// <summary>This differs from <see cref="NotFound"/>, from which clients conclude that the resource does not exist.</summary>
    internal static readonly ProblemKind FeatureDisabled = new(
        ErrorCodes.FeatureDisabled,
        404,
        "The feature is disabled",
        "The preview feature 'groups' is disabled on this instance by the setting LockService:DisabledFeatures."
    );

    internal static readonly ProblemKind MethodNotAllowed = new(
        ErrorCodes.MethodNotAllowed,
        405,
        "Method not allowed",
        "'/v1/locks/report' does not support PATCH. Allowed methods: DELETE, GET."
    );

    internal static readonly ProblemKind WrongKind = new(
        ErrorCodes.WrongKind,
        409,
        "The stored data has an unknown format",
        "This version cannot read the stored data in 'counters'. If a newer version wrote it, run that version. Otherwise DELETE the resource to discard it, a lock, election or semaphore with force=true."
    );

    internal static readonly ProblemKind InUse = new(
        Contracts.Locks.LockErrorCodes.InUse,
        409,
        "The resource is in use",
        "8 holders share the fencing token 4294967338, so nothing was revoked. Send the holderId of the one that you mean, or add force=true to revoke them all."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind NameTaken = new(
        ErrorCodes.NameTaken,
        409,
        "The name is used by another principal",
        "The name 'worker-3' in 'workers' is used by another principal. Choose a different name."
    );

    internal static readonly ProblemKind IdempotencyInProgress = new(
        ErrorCodes.IdempotencyInProgress,
        409,
        "A request with this idempotency key is in progress",
        "An earlier request with this idempotency key is still in progress. Retry later to get its result."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind LimitMismatch = new(
        ErrorCodes.LimitMismatch,
        409,
        "The limit differs from the one in effect",
        "The group 'workers' uses 64 partitions, but the request has 32."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
        Record = typeof(LimitMismatchProblem),
        ExampleFields = """{ "limit": 64 }""",
    };

    internal static readonly ProblemKind LeaseLost = new(
        ErrorCodes.LeaseLost,
        410,
        "The lease is lost",
        "The lease has expired, was released or revoked, or never existed."
    );

    internal static readonly ProblemKind PreconditionFailed = new(
        ErrorCodes.PreconditionFailed,
        412,
        "Precondition failed",
        "The counter 'orders' does not meet the If-Match or If-None-Match condition. It was not changed."
    );

    internal static readonly ProblemKind TooLarge = new(
        ErrorCodes.TooLarge,
        413,
        "The request is too large",
        "The request body is larger than 1 MiB."
    );

    internal static readonly ProblemKind UnsupportedMediaType = new(
        ErrorCodes.UnsupportedMediaType,
        415,
        "Unsupported media type",
        "The request body must be JSON in UTF-8, sent with Content-Type: application/json. With curl, use --json instead of -d."
    );

    internal static readonly ProblemKind IdempotencyMismatch = new(
        ErrorCodes.IdempotencyMismatch,
        422,
        "The idempotency key was used for a different request",
        "This idempotency key was already used for a different request. Use a new key for each new request."
    );

    internal static readonly ProblemKind TooManyWaiters = new(
        ErrorCodes.TooManyWaiters,
        429,
        "Too many waiters",
        "This instance already serves 10000 waiters, which is its limit."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind Overloaded = new(
        ErrorCodes.Overloaded,
        429,
        "The instance is overloaded",
        "This instance has more new requests than it can serve. The request was not applied. Retry later."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind QuotaExceeded = new(
        ErrorCodes.QuotaExceeded,
        429,
        "Quota exceeded",
        "The limit on connections is reached: 5000 of 5000 are in use. The request was not applied. To allow more, raise LockService:MaxConnections."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
        Record = typeof(QuotaExceededProblem),
        ExampleFields = """{ "what": "connections", "used": 5000, "limit": 5000, "setting": "LockService:MaxConnections" }""",
    };

    internal static readonly ProblemKind InternalError = new(
        ErrorCodes.InternalError,
        500,
        "Internal server error",
        "An unexpected error occurred. Search the service's log for the value of the X-Request-Id response header."
    );

    internal static readonly ProblemKind StoreUnavailable = new(
        ErrorCodes.StoreUnavailable,
        503,
        "The store is not available",
        "The store did not respond in time. The request was not applied."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind Draining = new(
        ErrorCodes.Draining,
        503,
        "The instance is draining",
        "This instance is shutting down or has lost ZooKeeper. The request was not applied. Retry at another instance."
    )
    {
        // Another instance can serve the retry immediately. The short delay prevents a busy loop if the retry reaches this instance again.
        RetryAfter = TimeSpan.FromMilliseconds(100),
    };

    internal static readonly ProblemKind AuthenticationUnavailable = new(
        ErrorCodes.AuthenticationUnavailable,
        503,
        "The token cannot be verified now",
        "The token's signing key could not be fetched from the identity provider. The request was not applied."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind OutcomeUnknown = new(
        ErrorCodes.OutcomeUnknown,
        504,
        "The outcome is unknown",
        "The store's response was lost, so the request may or may not have been applied. Retry with the same Idempotency-Key."
    );

    /// <summary>The RFC 9457 problem type: the path at which the service explains this error.</summary>
    internal string Type { get; } = $"{Address}{Code}";

    /// <summary>The default delay before a retry, which an occurrence may override. Null if there is no suggested delay.</summary>
    internal TimeSpan? RetryAfter { get; init; }

    /// <summary>The type of the response body, which may add fields to <see cref="Problem"/>.</summary>
    internal Type Record { get; init; } = typeof(Problem);

    /// <summary>A JSON object with the additional fields of the OpenAPI example, or null if there are none.</summary>
    internal string? ExampleFields { get; init; }
}
