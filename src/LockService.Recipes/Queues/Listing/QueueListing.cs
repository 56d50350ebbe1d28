using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Listing;

/// <summary>
/// Reads the settings and message counts of one queue or a page of queues. The queues of a page are read concurrently, so their reads are
/// batched. The result is not a snapshot.
/// </summary>
internal sealed class QueueListing(
    TtlTimers ttls,
    QueueStore store,
    DirectoryIndexes indexes,
    UnreadableLog unreadable,
    SharedClock sharedClock
)
{
    /// <summary>The limits of the search for the oldest message of one priority: its first segments, and the first due messages of each.</summary>
    private const int MaxSearchedSegments = 8;
    private const int MaxSearchedMessages = 16;

    /// <summary>Reads one queue after a sync.</summary>
    /// <returns>Null if the queue does not exist.</returns>
    internal Task<QueueState?> ReadAsync(string name, CancellationToken cancellationToken) =>
        store.ReadAsync((client, token) => ReadAsync(client, name, latest: true, token), cancellationToken);

    /// <summary>Reads a page of queues, sorted by name, after a sync.</summary>
    internal Task<Page<QueueState>> ReadAsync(ListPage page, CancellationToken cancellationToken) =>
        store.ReadAsync(
            (client, token) =>
                page.ReadAsync(
                    indexes,
                    client,
                    QueueTree.Pointers(store.Root),
                    names =>
                        names
                            .Chunk(page.ReadAtOnce)
                            .ToAsyncEnumerable()
                            .SelectMany(
                                async (chunk, stop) =>
                                    (
                                        await Task.WhenAll(chunk.Select(name => ReadOrReportAsync(client, name, page, stop)))
                                    ).OfType<QueueState>()
                            ),
                    queue => queue.Name,
                    token
                ),
            cancellationToken
        );

    /// <summary>Reads one queue of a page. A damaged queue is reported and left out, so that it does not fail the whole list.</summary>
    private async Task<QueueState?> ReadOrReportAsync(
        ZooKeeperClient client,
        string name,
        ListPage page,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await ReadAsync(client, name, latest: false, cancellationToken);
        }
        catch (WrongKindException e) when (e.Znode is not null)
        {
            unreadable.Report(e.Znode, e.Message);
            page.AddUnreadable(name, e.Message);
            return null;
        }
    }

    /// <returns>Null if the queue does not exist.</returns>
    private async Task<QueueState?> ReadAsync(ZooKeeperClient client, string name, bool latest, CancellationToken cancellationToken)
    {
        if (await store.FindAsync(client, name, latest, cancellationToken) is not var (tree, tail))
        {
            return null;
        }

        TailRecord record = TailRecord.TryParse(tail.Data)
            ?? throw new WrongKindException(TailRecord.UnreadableError) { Znode = tree.Tail };
        QueueReader reader = store.ReaderOf(client, tree);

        // An acknowledgement restarts the time without progress, and so does a resume.
        Task<NodeData?[]> restarts = reader
            .GetDataAsync([tree.LastAck, tree.PauseVersion], latest: false, cancellationToken)
            .MayBeAbandoned();
        SegmentName[] segments = await reader.ListAsync(QueueFolder.Messages, cancellationToken);
        SegmentSizes sizes = await reader.ReadSizesAsync(segments, cancellationToken);
        // The counts come from the child counts of the segments, so the messages need not be listed. But a child count includes expired
        // messages that are not deleted yet. The first segments of each priority are listed, usually also to find the oldest message, so Count
        // subtracts the expired messages of those segments. Expired messages in later segments are still counted.
        IEnumerable<SegmentName> firstFilled = segments
            .Where(segment => sizes.Of(QueueFolder.Messages, segment) > 0)
            .DistinctBy(segment => segment.Priority);
        IEnumerable<SegmentName> firstAlive = segments
            .Where(segment => sizes.Of(QueueFolder.Messages, segment) > sizes.Of(QueueFolder.Dead, segment))
            .DistinctBy(segment => segment.Priority);
        Dictionary<SegmentName, Task<SegmentContent>> listed = firstFilled
            .Union(firstAlive)
            .ToDictionary(segment => segment, segment => reader.ReadAsync(segment, cancellationToken));
        SegmentContent[] heads = await Task.WhenAll(listed.Values);
        long now = await ttls.ObserveAsync(tree, heads.SelectMany(head => head.On(QueueFolder.Messages)), cancellationToken);
        IEnumerable<IEnumerable<Task<SegmentContent>>> searches = segments
            .Where(segment =>
                sizes.Of(QueueFolder.Messages, segment) > sizes.Of(QueueFolder.Delayed, segment) + sizes.Of(QueueFolder.Dead, segment)
            )
            .GroupBy(segment => segment.Priority)
            .Select(due => due.Select(segment => listed.GetValueOrDefault(segment) ?? reader.ReadAsync(segment, cancellationToken)));
        long? dueSince = (await Task.WhenAll(searches.Select(due => FindOldestAsync(client, tree, due, now, cancellationToken)))).Min();
        long? progressAt = (await restarts).Select(znode => znode?.Stat.ModifiedAt).Append(dueSince).Max();
        long Count(MessageState state)
        {
            long stored = segments.Sum(segment => (long)sizes.Of(state, segment));
            long expired = state == MessageState.Leased ? 0 : heads.Sum(head => head.In(state).Count(message => message.HasExpired(now)));
            return Math.Max(0, stored - expired);
        }

        return new QueueState(name, record.Settings)
        {
            IsPaused = record.IsPaused,
            Ready = Count(MessageState.Ready),
            Delayed = Count(MessageState.Delayed),
            Leased = Count(MessageState.Leased),
            DeadLettered = Count(MessageState.Dead),
            OldestAge = AgeOf(dueSince),
            WithoutProgress = record.IsPaused || dueSince is null ? TimeSpan.Zero : AgeOf(progressAt)!.Value,
        };
    }

    private TimeSpan? AgeOf(long? wallMs) => wallMs is { } at ? TimeSpan.FromMilliseconds(Math.Max(0, sharedClock.WallMs - at)) : null;

    /// <summary>Returns when the oldest message in the segments of one priority first became due; null if no message is due.</summary>
    /// <remarks>
    /// Delayed messages become due out of order, so the search continues up to the first message that had no delay. If it reaches its
    /// limits before that, the result can be too late, but never too early.
    /// </remarks>
    private async Task<long?> FindOldestAsync(
        ZooKeeperClient client,
        QueueTree tree,
        IEnumerable<Task<SegmentContent>> segments,
        long now,
        CancellationToken cancellationToken
    )
    {
        List<long?> times = [];
        foreach (Task<SegmentContent> segment in segments.Take(MaxSearchedSegments))
        {
            SegmentContent content = await segment;
            MessageName[] due = [.. content.Due(now).Take(MaxSearchedMessages)];
            MessageName[] recorded = [.. due.Where(content.On(QueueFolder.Deliveries).Contains)];
            IEnumerable<VersionedDelivery> records = await store.ReaderOf(client, tree).ReadDeliveriesAsync(recorded, cancellationToken);
            VersionedDelivery[] delayed = [.. records.Where(delivery => delivery.Record.DueSinceMs > 0)];
            times.AddRange(delayed.Select(delivery => (long?)delivery.Record.DueSinceMs));
            MessageName[] undelayed = [.. due.Except(delayed.Select(delivery => delivery.Name))];
            if (undelayed.Length > 0)
            {
                // In a busy queue, the first message may have been acknowledged since it was listed.
                Stat?[] found = await Task.WhenAll(
                    new[] { undelayed[0], undelayed[^1] }
                        .Distinct()
                        .Select(name => client.ExistsAsync(tree.Message(name), cancellationToken))
                );
                return times.Concat(found.Select(message => message?.CreatedAt)).Min();
            }
        }

        return times.Min();
    }
}
