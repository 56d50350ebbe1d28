using LockService.Store.Requests;
using LockService.ZooKeeper;

namespace LockService.Store;

/// <summary>The base class of the failures that the API reports to clients as problem responses.</summary>
public abstract class CoordinationException : Exception
{
    private protected CoordinationException(string message, Exception? inner = null)
        : base(message, inner) { }
}

/// <summary>ZooKeeper did not respond in time. The request was not applied.</summary>
public sealed class StoreUnavailableException(string message, Exception? inner = null) : CoordinationException(message, inner)
{
    /// <summary>Whether the request needs a larger transaction than ZooKeeper accepts, so that a retry cannot succeed.</summary>
    public bool IsTooLarge => InnerException is RequestTooLargeException;

    /// <summary>ZooKeeper's limit on a request in bytes, if <see cref="IsTooLarge"/>; otherwise null.</summary>
    public int? ExceededLimit => (InnerException as RequestTooLargeException)?.Limit;

    /// <summary>Whether a hard quota that is set in ZooKeeper itself rejected the request.</summary>
    public bool IsOverQuota => InnerException is RequestRejectedException { Code: ErrorCode.QuotaExceeded };

    /// <summary>Whether ZooKeeper was reachable, but the deadline passed while the request waited for other writers.</summary>
    internal bool IsOvertaken { get; private init; }

    internal static StoreUnavailableException Overtaken(Exception? inner = null) =>
        new("The request timed out because the resource is contended or ZooKeeper is responding slowly.", inner) { IsOvertaken = true };
}

/// <summary>
/// The root znode was written by an incompatible version or by another application. This instance cannot serve any request.
/// </summary>
public sealed class StoreLayoutException(string root, string found, string needed, string remedy)
    : CoordinationException($"The store has {found} under {root}, and this version needs {needed}: {remedy}.");

/// <summary>
/// ZooKeeper's reply was lost and could not be recovered before the deadline. The request may or may not have been applied.
/// </summary>
public sealed class OutcomeUnknownException(string message, Exception? inner = null) : CoordinationException(message, inner);

/// <summary>This instance is shutting down, or has been unready for some seconds. The request was not applied.</summary>
public sealed class DrainingException() : CoordinationException("This instance is shutting down or has lost ZooKeeper.");

/// <summary>This instance, or the queue of one resource, has reached its limit of waiters. The request was not applied.</summary>
public sealed class TooManyWaitersException : CoordinationException
{
    /// <summary>Reports that this instance is full.</summary>
    public TooManyWaitersException(int limit)
        : base($"This instance already serves {limit} waiters, which is its limit.") { }

    internal TooManyWaitersException(string kind, string name, int maxWaiters, int maxBytes)
        : base($"The queue of the {kind} '{name}' is full: the limit is {maxWaiters} waiters or {maxBytes / 1024} KiB. Retry later.") { }
}

/// <summary>
/// The request exceeds a limit on what is stored and was not applied. Existing leases and data can still be used and deleted.
/// </summary>
public sealed class QuotaExceededException : CoordinationException
{
    internal QuotaExceededException(string what, long used, long limit, TimeSpan retryAfter, string? setting = null)
        : base($"The limit on {what} is reached.") => (What, Used, Limit, RetryAfter, Setting) = (what, used, limit, retryAfter, setting);

    /// <summary>The limited resource as a plural noun phrase, such as <c>stored bytes</c>.</summary>
    public string What { get; }

    /// <summary>The usage without the rejected request.</summary>
    public long Used { get; }

    /// <summary>The limit, in the same unit as <see cref="Used"/>.</summary>
    public long Limit { get; }

    /// <summary>The time after which a retry may succeed.</summary>
    public TimeSpan RetryAfter { get; }

    /// <summary>The configuration key that raises the limit, or null if the limit is fixed.</summary>
    public string? Setting { get; }

    /// <summary>A sentence that says how the client can avoid the limit, or null.</summary>
    public string? Advice { get; internal init; }

    /// <summary>
    /// The <see cref="StoreAccount.CurrentId"/> of the account that exceeded its quota. One write can batch the requests of several
    /// accounts, and this says whose operations were rejected.
    /// </summary>
    internal string? Account { get; init; }

    /// <summary>Whether the disk of the embedded store is full. <see cref="Used"/> and <see cref="Limit"/> are then 0.</summary>
    public bool IsDiskFull { get; private init; }

    internal static QuotaExceededException DiskFull(TimeSpan retryAfter, string? account) =>
        new("disk space", 0, 0, retryAfter) { IsDiskFull = true, Account = account };
}

/// <summary>The member or participant name is in use by another principal. The request was not applied.</summary>
public sealed class NameTakenException(string name, string resource)
    : CoordinationException($"The name '{name}' in '{resource}' is in use by another principal. Choose a different name.");

/// <summary>The resource's znode does not contain data that this version can read. Nothing was changed.</summary>
public sealed class UnreadableDataException(string message) : CoordinationException(message)
{
    private const string Remedy = "If a newer version wrote it, run that version.";

    /// <summary>For a resource that is stored in several znodes, the znode that is unreadable; null if it is not known.</summary>
    internal string? Znode { get; init; }

    internal static string UnreadableData(string directory) =>
        $"This version cannot read the stored data in '{directory}'. {Remedy} Otherwise DELETE the resource to discard it.";

    /// <summary>The error for one of a resource's records, such as "a lease".</summary>
    internal static UnreadableDataException UnreadableRecord(string of, string? znode = null) =>
        new($"This version cannot read the stored record of {of}. {Remedy}") { Znode = znode };
}

/// <summary>The idempotency key was already used for a different request. This request was not applied.</summary>
public sealed class IdempotencyMismatchException()
    : CoordinationException("This idempotency key was already used for a different request.");

/// <summary>An earlier request with the same idempotency key is still in flight. This request was not applied.</summary>
public sealed class IdempotencyInProgressException()
    : CoordinationException("The first request with this idempotency key is still in progress.");
