using System.Collections.Concurrent;
using LockService.Store;
using LockService.Store.Requests;

namespace LockService.Recipes.Leases.Tracking;

/// <summary>The acquire requests that this instance serves, by the znode names that their leases will have. Thread-safe.</summary>
internal sealed class WaiterMailboxes(CoordinationOptions options)
{
    private readonly ConcurrentDictionary<string, WaiterMailbox> _byNode = new();
    private readonly ConcurrentDictionary<string, WaiterMailbox> _checkerByResource = new();

    /// <summary>Limits the requests that wait at this instance.</summary>
    internal FairLimiter Limiter { get; } = new(options.MaxWaiters);

    /// <summary>Reserves capacity for the current request to wait. Dispose the result to release it.</summary>
    internal LimiterSlot Reserve() =>
        Limiter.TryTake(RequestContext.Current.Client) ?? throw new TooManyWaitersException(options.MaxWaiters);

    internal IEnumerable<WaiterMailbox> All => _byNode.Values;

    internal WaiterMailbox? Find(string node) => _byNode.GetValueOrDefault(node);

    /// <summary>Makes the matching waiters read their documents again, because they may have missed a change.</summary>
    internal void Resynchronize(Func<WaiterMailbox, bool> matches)
    {
        foreach (WaiterMailbox mailbox in _byNode.Values.Where(matches))
        {
            mailbox.Post(WaiterNotification.ResyncRequested);
        }
    }

    internal void Add(WaiterMailbox mailbox) => _byNode[mailbox.Request.Node] = mailbox;

    internal void Remove(WaiterMailbox mailbox)
    {
        _byNode.TryRemove(mailbox.Request.Node, out _);
        _checkerByResource.TryRemove(KeyValuePair.Create(mailbox.Request.Resource.Path, mailbox));
    }

    /// <summary>
    /// Returns whether the given waiter is responsible for the periodic check of the resource's document. The first local waiter to ask is
    /// responsible until it leaves. One check per resource is enough, and its cost then does not grow with the number of waiters.
    /// </summary>
    internal bool TryBecomeChecker(WaiterMailbox mailbox) => _checkerByResource.GetOrAdd(mailbox.Request.Resource.Path, mailbox) == mailbox;
}
