using System.Collections.Concurrent;

namespace LockService.Recipes.Leases;

/// <summary>A caller of this instance that waits for a lease, and what it has heard.</summary>
/// <param name="request">What it waits for.</param>
/// <param name="enteredAt">When it had no lease yet, as a timestamp of the clock.</param>
internal sealed class WaitingCaller(LeaseRequest request, long enteredAt)
{
    private volatile TaskCompletionSource _changed = NewSignal();
    private Granted? _granted;

    internal LeaseRequest Request => request;

    /// <summary>Rises with each caller that comes.</summary>
    internal long Number { get; set; }

    /// <summary>The resource whose queue has no room for it (<see cref="Leases.Overflow"/>); null if it does not wait for that.</summary>
    internal string? Overflow { get; set; }

    /// <summary>Its lease, once it has one.</summary>
    internal Granted? Lease => Volatile.Read(ref _granted);

    /// <summary>Whether its turn may have come at one of several resources.</summary>
    internal bool IsCalled { get; set; }

    /// <summary>Whether it stands in no queue any more, and has no lease.</summary>
    internal bool IsDropped { get; private set; }

    /// <summary>Whether it is known to stand in its queues.</summary>
    internal bool IsQueued { get; set; }

    /// <summary>Whether its connection has broken, and it may come again under its key.</summary>
    internal bool IsAway { get; set; }

    /// <summary>Whether it is to be granted nothing for the moment.</summary>
    internal bool IsPaused => IsAway || request.Options.Liveness is { IsSuspected: true };

    /// <summary>Whether it was so when it stepped into its queues.</summary>
    internal bool HasEnteredPaused { get; private set; }

    /// <summary>Completes when there is something to look at. To be taken before looking.</summary>
    internal Task Changed => _changed.Task;

    /// <summary>The caller as it steps into the queue of one of its resources. One that has just asked is there; one that has waited for room may have fallen silent.</summary>
    internal Waiter EnterAt(int resource, string place)
    {
        Waiter waiter = request.WaiterAt(resource, place);
        HasEnteredPaused = resource == 0 ? Overflow is not null && IsPaused : HasEnteredPaused;
        return HasEnteredPaused ? waiter with { IsPaused = true } : waiter;
    }

    /// <summary>It has its lease. Only the first word counts, since that knows best since when.</summary>
    /// <param name="held">The lease.</param>
    /// <param name="sentAt">When it had not begun yet, as a timestamp of the clock; null if only that is known which is so in any case.</param>
    internal void Grant(HeldLease held, long? sentAt)
    {
        Interlocked.CompareExchange(ref _granted, new Granted(held, Math.Max(sentAt ?? enteredAt, enteredAt)), null);
        Signal();
    }

    /// <summary>Its turn may have come, or it was dropped.</summary>
    internal void Call(bool isDropped)
    {
        (IsCalled, IsDropped) = (true, IsDropped || isDropped);
        Signal();
    }

    internal void Signal() => Interlocked.Exchange(ref _changed, NewSignal()).TrySetResult();

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="Held">The lease.</param>
    /// <param name="SentAt">No later than its beginning, as a timestamp of the clock.</param>
    internal sealed record Granted(HeldLease Held, long SentAt);
}

/// <summary>The callers of this instance that wait for leases, by the nodes that their leases will have.</summary>
internal sealed class WaitingCallers
{
    private readonly ConcurrentDictionary<string, WaitingCaller> _all = new();
    private long _last;

    /// <summary>For each resource the caller that looks for all.</summary>
    private readonly ConcurrentDictionary<string, WaitingCaller> _looking = new();

    internal IEnumerable<WaitingCaller> All => _all.Values;

    internal WaitingCaller? Find(string node) => _all.GetValueOrDefault(node);

    internal void Add(WaitingCaller caller)
    {
        caller.Number = Interlocked.Increment(ref _last);
        _all[caller.Request.Node] = caller;
    }

    internal void Remove(WaitingCaller caller)
    {
        _all.TryRemove(caller.Request.Node, out _);
        foreach (LeaseResource resource in caller.Request.Resources)
        {
            _looking.TryRemove(KeyValuePair.Create(resource.Path, caller));
        }
    }

    /// <summary>Whether a caller is to look at a resource from time to time, for all that wait for it here.</summary>
    internal bool IsLooking(WaitingCaller caller, LeaseResource resource) => _looking.GetOrAdd(resource.Path, caller) == caller;
}

/// <summary>What this instance knows of a lease along with its version, so that a renewal need not read it.</summary>
internal sealed record HeldLease(LeaseRecord Record, long Token);
