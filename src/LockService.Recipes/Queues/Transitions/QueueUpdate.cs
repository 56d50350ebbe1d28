using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store;

namespace LockService.Recipes.Queues.Transitions;

/// <summary>A change of a queue that this instance has written or seen, and that its cache of ready messages has yet to apply.</summary>
internal closed record QueueUpdate
{
    /// <summary>The messages without a delay that this instance has enqueued in one write.</summary>
    internal sealed record Enqueued(string Incarnation, IReadOnlyList<MessageName> Ready) : QueueUpdate;

    /// <summary>A write by this instance that made messages ready or unblocked their groups.</summary>
    /// <param name="Ready">The messages that became ready.</param>
    /// <param name="Unblocking">The messages that stopped blocking their groups.</param>
    internal sealed record Returned(string Incarnation, IReadOnlyList<ReadyMessage> Ready, IReadOnlyList<MessageName> Unblocking, long Zxid)
        : QueueUpdate;

    /// <summary>The tail and the version of the returns znode, as the queue's watcher has read them on the given session.</summary>
    internal sealed record Watched(StoreSession Session, VersionedTail Tail, int ReturnsVersion) : QueueUpdate;
}
