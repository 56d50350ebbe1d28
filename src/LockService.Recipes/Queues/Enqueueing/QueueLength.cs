using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Enqueueing;

/// <summary>
/// Whether a queue has room. It has no more messages than the last count found, dead letters included since they can be put back, and were enqueued
/// since, which the tail tells. Only if that is too many the messages are counted anew. If messages are then enqueued on the version that the tail
/// had before the count, nothing else was enqueued since.
/// </summary>
internal sealed class QueueLength(KnownQueue queue, QueueServices services)
{
    /// <summary>How often it is counted again because messages were enqueued meanwhile; then the last count is taken as it is.</summary>
    private const int MaxCounts = 5;

    private KnownTail? _countedAt;
    private long _count;

    /// <summary>How many messages can be added for certain, without counting; at least 0.</summary>
    internal long KnownRoom(KnownTail tail) => _countedAt?.Tree.Life == tail.Tree.Life ? Math.Max(0, Room(tail, _count)) : 0;

    /// <summary>Counts.</summary>
    /// <returns>The tail that the count belongs to, and how many messages can be added now; null if there is no such queue.</returns>
    internal async Task<(KnownTail Tail, long Room)?> CountAsync(Deadline deadline)
    {
        KnownTail? before = await queue.FindAsync(deadline).ConfigureAwait(false);
        for (int i = 0; i < MaxCounts && before is not null; i++)
        {
            (long messages, long dead) = await services
                .Store.ReadAsync((client, token) => CountAsync(client, before.Tree, token), deadline)
                .ConfigureAwait(false);
            KnownTail? after = await queue.FindAsync(deadline).ConfigureAwait(false);
            (_countedAt, _count) = (before, messages);
            if (after is null)
            {
                return null;
            }

            if (after.Tree == before.Tree && (after.Version == before.Version || i == MaxCounts - 1))
            {
                return (after, Math.Max(0, Room(after, messages - dead)));
            }

            before = after;
        }

        return null;
    }

    private async Task<(long Messages, long Dead)> CountAsync(ZooKeeperClient client, QueueTree tree, CancellationToken cancellation)
    {
        // Messages first: a dead letter that is put back in between is counted, since its mark is gone then.
        var reader = new QueueReader(services.Reads, client, tree);
        SegmentName[] segments = await reader.ListAsync(Shelf.Messages, cancellation).ConfigureAwait(false);
        SegmentSizes sizes = await reader.ReadSizesAsync(segments, cancellation, Shelf.Messages, Shelf.Dead).ConfigureAwait(false);
        return (
            segments.Sum(segment => (long)sizes.Of(Shelf.Messages, segment)),
            segments.Sum(segment => (long)sizes.Of(Shelf.Dead, segment))
        );
    }

    private long Room(KnownTail tail, long counted) =>
        tail.Record.Settings.MaxLength - counted - (tail.Record.Enqueued - _countedAt!.Record.Enqueued);
}
