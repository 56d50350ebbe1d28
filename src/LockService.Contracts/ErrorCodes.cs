using LockService.Contracts.Locks;

namespace LockService.Contracts;

/// <summary>
/// The error codes shared by all resources. Clients should branch on the code: titles and details may change, but codes do not. Codes
/// specific to one resource are declared with that resource, such as <see cref="LockErrorCodes"/>.
/// </summary>
public static class ErrorCodes
{
    /// <summary>400. The request is malformed or a value is out of range. The request was not applied.</summary>
    public const string InvalidRequest = "invalid-request";

    /// <summary>403. The Host header is not one of the service's allowed host names. The request was not applied.</summary>
    public const string ForbiddenHost = "forbidden-host";

    /// <summary>403. The request came from a web page whose origin is not allowed. The request was not applied.</summary>
    public const string ForbiddenOrigin = "forbidden-origin";

    /// <summary>401. The API key or token is missing or invalid. The request was not applied.</summary>
    public const string Unauthenticated = "unauthenticated";

    /// <summary>
    /// 403. The client lacks a required permission. The request was not applied. The body is a <see cref="ForbiddenProblem"/>.
    /// </summary>
    public const string Forbidden = "forbidden";

    /// <summary>404. The route or the resource does not exist.</summary>
    public const string NotFound = "not-found";

    /// <summary>404. The operator has disabled a preview feature that the request needs.</summary>
    public const string FeatureDisabled = "feature-disabled";

    /// <summary>405. The route exists but does not support this HTTP method.</summary>
    public const string MethodNotAllowed = "method-not-allowed";

    /// <summary>409. The data stored under this name cannot be read, because another program or a newer version wrote it.</summary>
    public const string WrongKind = "wrong-kind";

    /// <summary>409. Another principal is using this member name. The request was not applied.</summary>
    public const string NameTaken = "name-taken";

    /// <summary>409. An earlier request with the same idempotency key is still in progress. This request was not applied.</summary>
    public const string IdempotencyInProgress = "idempotency-in-progress";

    /// <summary>
    /// 409. The request's limit differs from the limit that is in effect. The request was not applied. The body is a
    /// <see cref="LimitMismatchProblem"/>.
    /// </summary>
    public const string LimitMismatch = "limit-mismatch";

    /// <summary>410. The lease has expired, was released or revoked, or never existed.</summary>
    public const string LeaseLost = "lease-lost";

    /// <summary>412. The If-Match or If-None-Match condition is not met. The request was not applied.</summary>
    public const string PreconditionFailed = "precondition-failed";

    /// <summary>413. The request body, or a payload in it, exceeds the size limit.</summary>
    public const string TooLarge = "too-large";

    /// <summary>415. The Content-Type is not JSON, or the body has a Content-Encoding.</summary>
    public const string UnsupportedMediaType = "unsupported-media-type";

    /// <summary>422. The idempotency key was already used for a different request. This request was not applied.</summary>
    public const string IdempotencyMismatch = "idempotency-mismatch";

    /// <summary>429. This instance, or the queue of one resource, has reached its limit of waiters.</summary>
    public const string TooManyWaiters = "too-many-waiters";

    /// <summary>429. The instance is healthy, but has too much work. The request was not applied. Retry after <c>Retry-After</c>.</summary>
    public const string Overloaded = "overloaded";

    /// <summary>
    /// 429. A quota of the client or of the whole service is reached. The request was not applied. The body is a
    /// <see cref="QuotaExceededProblem"/>.
    /// </summary>
    public const string QuotaExceeded = "quota-exceeded";

    /// <summary>500. An unexpected error occurred in the service.</summary>
    public const string InternalError = "internal-error";

    /// <summary>503. ZooKeeper could not be reached in time. The request was not applied.</summary>
    public const string StoreUnavailable = "store-unavailable";

    /// <summary>503. This instance is shutting down or has lost ZooKeeper. The request was not applied.</summary>
    public const string Draining = "draining";

    /// <summary>503. The token's signing key could not be fetched from the identity provider. The request was not applied.</summary>
    public const string AuthenticationUnavailable = "authentication-unavailable";

    /// <summary>504. The request may or may not have been applied. Retry with the same idempotency key to find out.</summary>
    public const string OutcomeUnknown = "outcome-unknown";
}
