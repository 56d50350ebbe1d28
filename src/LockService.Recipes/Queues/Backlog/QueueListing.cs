using LockService.Recipes.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Backlog;

/// <summary>
/// Reads what queues there are and how many messages they have: one of them, or a page. What is read of all queues of a page at one moment shares
/// requests, so that their number grows with the page and not with the queues. Changes made meanwhile may be seen in part.
/// </summary>
internal sealed class QueueListing(QueueServices services)
{
    /// <summary>Reads one queue. Sees every change acknowledged before.</summary>
    /// <returns>Null if there is no such queue.</returns>
    internal Task<QueueState?> ReadAsync(string name, CancellationToken cancellation) =>
        services.Store.ReadAsync((client, token) => ReadAsync(client, name, latest: true, token), cancellation);

    /// <summary>Finds the queues of a page, in the order of their names. Sees every change acknowledged before.</summary>
    internal Task<Page<QueueState>> ReadAsync(ListPage page, CancellationToken cancellation) =>
        services.Store.ReadAsync(
            (client, token) =>
                page.ReadAsync(
                    services.Reads,
                    client,
                    QueueTree.Pointers(services.Options.Root),
                    names =>
                        names
                            .Chunk(page.ReadAtOnce)
                            .ToAsyncEnumerable()
                            .SelectMany(
                                async (some, stop) =>
                                    (
                                        await Task.WhenAll(some.Select(name => ReadAsync(client, name, latest: false, stop)))
                                            .ConfigureAwait(false)
                                    ).OfType<QueueState>()
                            ),
                    queue => queue.Name,
                    token
                ),
            cancellation
        );

    /// <returns>Null if there is no such queue, or its nodes are not ours.</returns>
    private async Task<QueueState?> ReadAsync(ZooKeeperClient client, string name, bool latest, CancellationToken cancellation)
    {
        if (
            await QueueTree.FindAsync(services.Reads, client, services.Options.Root, name, latest, cancellation).ConfigureAwait(false)
                is not var (tree, tail)
            || TailRecord.TryParse(tail.Data) is not { } record
        )
        {
            return null;
        }

        var reader = new QueueReader(services.Reads, client, tree);
        SegmentName[] segments = await reader.ListAsync(Shelf.Messages, cancellation).ConfigureAwait(false);
        SegmentSizes sizes = await reader.ReadSizesAsync(segments, cancellation).ConfigureAwait(false);
        long Count(MessageState state) => Math.Max(0, segments.Sum(segment => (long)sizes.Of(state, segment)));
        IEnumerable<SegmentName> heads = segments
            .Where(segment => sizes.Of(Shelf.Messages, segment) > sizes.Of(Shelf.Dead, segment))
            .DistinctBy(segment => segment.Priority);
        Stat?[] oldest = await Task.WhenAll(heads.Select(segment => FindOldestAsync(client, tree, segment, cancellation)))
            .ConfigureAwait(false);
        return new QueueState(name, record.Settings)
        {
            IsPaused = record.IsPaused,
            Ready = Count(MessageState.Ready),
            Delayed = Count(MessageState.Delayed),
            Leased = Count(MessageState.Leased),
            DeadLettered = Count(MessageState.Dead),
            OldestAge = oldest.Min(message => message?.CreatedAt) is { } at
                ? TimeSpan.FromMilliseconds(Math.Max(0, services.Time.WallMs - at))
                : null,
        };
    }

    /// <summary>The first message of a segment that is no dead letter. Its body is not read.</summary>
    private async Task<Stat?> FindOldestAsync(ZooKeeperClient client, QueueTree tree, SegmentName segment, CancellationToken cancellation)
    {
        SegmentContent content = await new QueueReader(services.Reads, client, tree).ReadAsync(segment, cancellation).ConfigureAwait(false);
        MessageName[] alive = [.. content.On(Shelf.Messages).Except(content.On(Shelf.Dead))];
        return alive.Length == 0
            ? null
            : await client.ExistsAsync(tree.Message(alive.MinBy(name => name.Number)), cancellation).ConfigureAwait(false);
    }
}
