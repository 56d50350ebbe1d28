using System.Collections.Concurrent;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Queues.Enqueueing;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Indexing;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Turns;

namespace LockService.Recipes.Queues;

/// <summary>Creates and holds this instance's in-memory state for each queue that it serves. Thread-safe.</summary>
internal sealed class LocalQueues(
    EnqueueWriter enqueueWriter,
    MessageLeaser leaser,
    QueueInboxes inboxes,
    TtlTimers ttls,
    QueueStore store,
    TurnTaking turns,
    BackgroundWork background,
    TimeProvider clock
)
{
    /// <summary>
    /// When this many queues are held in memory, the idle ones are evicted. Their state is a cache, except for whether a retry or a
    /// first delivery is next, so an eviction only restarts that alternation.
    /// </summary>
    private const int MaxIdle = 10_000;

    /// <summary>Held while a queue is added or evicted, so that the registered inbox is always that of the registered queue.</summary>
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, LocalQueue> _queues = new();

    /// <summary>Returns the queue's state if this instance has any.</summary>
    internal LocalQueue? Find(string name) => _queues.GetValueOrDefault(name);

    /// <summary>Returns the queue's state, whether or not the queue exists in ZooKeeper.</summary>
    /// <exception cref="ArgumentException">The name is not valid.</exception>
    internal LocalQueue GetOrAdd(string name)
    {
        ResourceName.ThrowIfInvalid(name);
        if (Find(name) is { } known)
        {
            return known;
        }

        lock (_gate)
        {
            if (_queues.Count >= MaxIdle)
            {
                EvictIdle();
            }

            return _queues.GetOrAdd(name, Create);
        }
    }

    private void EvictIdle()
    {
        foreach (KeyValuePair<string, LocalQueue> idle in _queues.Where(queue => queue.Value.IsIdle))
        {
            // A request may have just obtained the object that is removed here, so the queue can briefly have two LocalQueue objects.
            // That is safe: version checks protect their writes from each other, as they do for writes from different instances.
            _queues.TryRemove(idle);
            inboxes.Remove(idle.Key);
        }
    }

    private LocalQueue Create(string name)
    {
        var tailCache = new QueueTailCache(name, store);
        QueueInbox inbox = inboxes.Add(name);
        var enqueues = new EnqueueBatcher(
            tailCache,
            inbox,
            new QueueLengthLimiter(tailCache, ttls, store, clock),
            enqueueWriter,
            turns,
            background,
            clock
        );
        var window = new ReadyWindow(tailCache, inbox, new QueueIndexWatcher(ttls, store, background, clock), ttls, store);
        var dequeues = new DequeueLoop(tailCache, inbox, window, leaser, store, turns, background, clock);
        return new LocalQueue(tailCache, enqueues, dequeues);
    }
}

/// <summary>This instance's in-memory state for one queue.</summary>
internal sealed record LocalQueue(QueueTailCache TailCache, EnqueueBatcher Enqueues, DequeueLoop Dequeues)
{
    internal bool IsIdle => Enqueues.IsIdle && Dequeues.IsIdle;
}
