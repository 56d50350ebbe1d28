namespace LockService.Recipes;

/// <summary>A call that could not be carried out for reasons that lie in the service, not in what was asked.</summary>
public abstract class CoordinationException : Exception
{
    private protected CoordinationException(string message, Exception? inner = null)
        : base(message, inner) { }
}

/// <summary>ZooKeeper could not be asked in time. Nothing was done.</summary>
public sealed class StoreUnavailableException(string message, Exception? inner = null) : CoordinationException(message, inner)
{
    /// <summary>Whether ZooKeeper answered, but others kept changing the same until the time was over.</summary>
    internal bool IsOvertaken { get; private init; }

    internal static StoreUnavailableException Overtaken(Exception? inner = null) =>
        new("Others kept changing the same until the time was over.", inner) { IsOvertaken = true };
}

/// <summary>What is under the root was written by a version that works otherwise, or by another program. Nothing was done, and nothing ever will be.</summary>
public sealed class StoreLayoutException(string root, string found, string needed)
    : CoordinationException($"The store has {found} under {root}, and this version needs {needed}: use another root, or an empty store.");

/// <summary>The answer of ZooKeeper was lost, and could not be found out in time: what was asked may have happened or not.</summary>
public sealed class EffectUnknownException(string message, Exception? inner = null) : CoordinationException(message, inner);

/// <summary>This instance is shutting down and takes no new work. Nothing was done; another instance will do it.</summary>
public sealed class DrainingException() : CoordinationException("This instance is shutting down.");

/// <summary>This instance serves as many waiters as it may. Nothing was done.</summary>
public sealed class TooManyWaitersException(int limit)
    : CoordinationException($"This instance already serves {limit} waiters, which is its limit.");

/// <summary>ZooKeeper has no room for anything new, of all instances together. Nothing was done. What exists can be used and ended all the same.</summary>
public sealed class QuotaExceededException : CoordinationException
{
    internal QuotaExceededException(string what, long used, long limit, TimeSpan retryAfter)
        : base($"There is no room for more {what}.") => (What, Used, Limit, RetryAfter) = (what, used, limit, retryAfter);

    /// <summary>What there is too much of, in a few words.</summary>
    public string What { get; }

    /// <summary>How much there is, without what was refused.</summary>
    public long Used { get; }

    /// <summary>How much there may be.</summary>
    public long Limit { get; }

    /// <summary>When trying again may make sense.</summary>
    public TimeSpan RetryAfter { get; }
}

/// <summary>The queue has as many messages as its settings allow. Nothing was done.</summary>
public sealed class QueueFullException(string name, int maxLength)
    : CoordinationException($"The queue '{name}' is full: it may have {maxLength} messages.");

/// <summary>The group has as many members as it may. Nothing was done.</summary>
public sealed class GroupFullException(string name)
    : CoordinationException($"The group '{name}' is full: it may have {Groups.MaxMembers} members.");

/// <summary>Another principal is there under this name. Nothing was done.</summary>
public sealed class NameTakenException(string name, string resource)
    : CoordinationException($"Another principal is '{name}' in '{resource}'. Take a name of your own.");

/// <summary>The lease to which something was to be bound has ended, or never was. Nothing was done.</summary>
public sealed class LeaseEndedException() : CoordinationException("This lease has ended, was released, or never was.");

/// <summary>As many configuration keys go with the lease as may. Nothing was done.</summary>
public sealed class TooManyBoundKeysException(int limit)
    : CoordinationException($"The lease already has {limit} keys that go with it, which is the most.");

/// <summary>The node at the name's place is not of the expected kind. Nothing was done.</summary>
public sealed class WrongKindException(string message) : CoordinationException(message);

/// <summary>The key was used for another request, which was carried out. Nothing was done for this one.</summary>
public sealed class IdempotencyMismatchException() : CoordinationException("This key was used for another request.");

/// <summary>The same request under the same key is being served. Nothing was done for this one.</summary>
public sealed class IdempotencyInProgressException() : CoordinationException("The first request with this key is still being served.");
