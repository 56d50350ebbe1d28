using LockService.Contracts;

namespace LockService.Api.Problems;

/// <summary>What is the same in every occurrence of a problem. Those that only one resource has are declared beside it.</summary>
/// <param name="Code">The stable code.</param>
/// <param name="Status">The HTTP status.</param>
/// <param name="Title">A few words.</param>
/// <param name="Example">How an occurrence is explained, for the document.</param>
internal sealed record ProblemKind(string Code, int Status, string Title, string Example)
{
    /// <summary>The path that all types begin with.</summary>
    internal const string Address = "/problems/";

    internal static readonly ProblemKind InvalidRequest = new(
        ErrorCodes.InvalidRequest,
        400,
        "The request is malformed or out of range",
        $"name {ResourceNames.Rule}"
    )
    {
        ExampleMembers = $$"""{ "errors": { "name": ["{{ResourceNames.Rule}}"] } }""",
    };

    internal static readonly ProblemKind ForbiddenHost = new(
        ErrorCodes.ForbiddenHost,
        403,
        "The service has another name",
        "'evil.example' is not a name of this service; the setting LockService:AllowedHosts adds names. Nothing was done."
    );

    internal static readonly ProblemKind ForbiddenOrigin = new(
        ErrorCodes.ForbiddenOrigin,
        403,
        "Pages of this site may not ask",
        "Web pages of 'https://evil.example' may not use this service; the setting LockService:AllowedOrigins lets them. Nothing was done."
    );

    internal static readonly ProblemKind Unauthenticated = new(
        ErrorCodes.Unauthenticated,
        401,
        "The caller is unknown",
        "The request needs a key or token: Authorization: Bearer <key>."
    );

    internal static readonly ProblemKind Forbidden = new(
        ErrorCodes.Forbidden,
        403,
        "The caller may not do this",
        "You lack the permission 'use locks/report'."
    )
    {
        Record = typeof(ForbiddenProblem),
        ExampleMembers = """{ "missing": "use locks/report" }""",
    };

    internal static readonly ProblemKind NotFound = new(
        ErrorCodes.NotFound,
        404,
        "There is nothing here",
        "There is no counter 'invoices'; the first increment creates it."
    );

    internal static readonly ProblemKind MethodNotAllowed = new(
        ErrorCodes.MethodNotAllowed,
        405,
        "The method is not allowed here",
        "'/v1/locks/report' does not take PATCH, but DELETE, GET."
    );

    internal static readonly ProblemKind WrongKind = new(
        ErrorCodes.WrongKind,
        409,
        "The name is in use for something else",
        "The name holds something of another kind."
    );

    internal static readonly ProblemKind NameTaken = new(
        ErrorCodes.NameTaken,
        409,
        "The name is another principal's",
        "Another principal is 'worker-3' in 'workers'. Take a name of your own."
    );

    internal static readonly ProblemKind IdempotencyInProgress = new(
        ErrorCodes.IdempotencyInProgress,
        409,
        "The first request with this key is still being served",
        "The first request with this key is still being served."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind LimitMismatch = new(
        ErrorCodes.LimitMismatch,
        409,
        "Others use another limit",
        "The work of the group 'workers' is divided into 64 partitions, not into 32."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
        Record = typeof(LimitMismatchProblem),
        ExampleMembers = """{ "limit": 64 }""",
    };

    internal static readonly ProblemKind LeaseLost = new(
        ErrorCodes.LeaseLost,
        410,
        "The lease is lost",
        "This lease has ended, was released, or never was."
    );

    internal static readonly ProblemKind PreconditionFailed = new(
        ErrorCodes.PreconditionFailed,
        412,
        "The precondition does not hold",
        "The counter 'invoices' is not as If-Match or If-None-Match asks; it stays as it is."
    );

    internal static readonly ProblemKind TooLarge = new(
        ErrorCodes.TooLarge,
        413,
        "The request is too large",
        "The body has more than 1 MiB."
    );

    internal static readonly ProblemKind UnsupportedMediaType = new(
        ErrorCodes.UnsupportedMediaType,
        415,
        "The body is not in a form that is taken here",
        "The body must be JSON in UTF-8 and say so: Content-Type: application/json."
    );

    internal static readonly ProblemKind IdempotencyMismatch = new(
        ErrorCodes.IdempotencyMismatch,
        422,
        "The key was used for another request",
        "This key was used for another request. Take a new key for a new request."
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

    internal static readonly ProblemKind QuotaExceeded = new(
        ErrorCodes.QuotaExceeded,
        429,
        "The quota is used up",
        "There is no room for more waiting requests: 5000 of 5000 are in use. Nothing was done."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
        Record = typeof(QuotaExceededProblem),
        ExampleMembers = """{ "what": "waiting requests", "used": 5000, "limit": 5000 }""",
    };

    internal static readonly ProblemKind InternalError = new(
        ErrorCodes.InternalError,
        500,
        "The service failed",
        "The service failed in a way that was not foreseen; its log has the details."
    );

    internal static readonly ProblemKind StoreUnavailable = new(
        ErrorCodes.StoreUnavailable,
        503,
        "ZooKeeper is not available",
        "ZooKeeper could not be reached in time. Nothing was done."
    )
    {
        RetryAfter = TimeSpan.FromSeconds(1),
    };

    internal static readonly ProblemKind Draining = new(
        ErrorCodes.Draining,
        503,
        "The instance is shutting down",
        "This instance is shutting down; nothing was done."
    )
    {
        // At once, for another instance. Not 0: whoever is sent to this one again must not spin.
        RetryAfter = TimeSpan.FromMilliseconds(100),
    };

    internal static readonly ProblemKind OutcomeUnknown = new(
        ErrorCodes.OutcomeUnknown,
        504,
        "The outcome is unknown",
        "ZooKeeper's answer was lost: what was asked may have happened or not."
    );

    /// <summary>Where the service says what a problem means: what RFC 9457 wants as its type.</summary>
    internal string Type { get; } = $"{Address}{Code}";

    /// <summary>
    /// When trying again may make sense, unless an occurrence knows better; null if it never does. Long enough for a broken connection to come
    /// back, short enough for people.
    /// </summary>
    internal TimeSpan? RetryAfter { get; init; }

    /// <summary>The record that is written for it, with what only this kind tells.</summary>
    internal Type Record { get; init; } = typeof(Problem);

    /// <summary>What the example has besides, as JSON; null for nothing.</summary>
    internal string? ExampleMembers { get; init; }
}
