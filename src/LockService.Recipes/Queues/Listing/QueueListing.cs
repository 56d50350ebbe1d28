using System.Runtime.CompilerServices;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.Store.Sessions;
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
    UnreadableDataLogger unreadable,
    SharedClock sharedClock,
    TimeProvider clock
)
{
    /// <summary>
    /// The limits of the search for the oldest message of one priority: its first segments, and the first due messages of each. They apply
    /// separately to the messages that wait for a redelivery, so that postponed messages cannot hide the ready and leased ones behind them.
    /// </summary>
    private const int MaxSearchedSegments = 8;
    private const int MaxSearchedMessages = 16;

    /// <summary>The number of queues that a sweep reads at a time. A queue with ten priorities takes about 250 operations.</summary>
    private const int SweptAtOnce = 16;

    /// <summary>Reads one queue after a sync.</summary>
    /// <returns>Null if the queue does not exist.</returns>
    internal Task<QueueState?> ReadAsync(string name, CancellationToken cancellationToken) =>
        store.ReadAsync((client, token) => ReadAsync(client, name, latest: true, token), cancellationToken);

    /// <summary>Reads a page of queues, sorted by name, after a sync.</summary>
    internal Task<Page<QueueState>> ReadAsync(PageRequest page, CancellationToken cancellationToken) =>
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
                                {
                                    QueueState?[] queues = await Task.WhenAll(
                                        chunk.Select(name => ReadOrReportAsync(client, name, page, stop))
                                    );
                                    return queues.OfType<QueueState>();
                                }
                            ),
                    queue => queue.Name,
                    token
                ),
            cancellationToken
        );

    /// <summary>Reads all queues for a sweep, a few at a time and without a sync.</summary>
    /// <remarks>Each step has a long deadline, because no client waits for it, and a sweep starts again after a timeout.</remarks>
    internal async IAsyncEnumerable<IEnumerable<QueueState>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        IReadOnlyList<string> nodes = await store.GetNamesAsync(QueueTree.Pointers(store.Root), cancellationToken);
        foreach (string[] names in nodes.Select(ResourceName.OfNode).Where(ResourceName.IsValid).Chunk(SweptAtOnce))
        {
            QueueState?[] queues = await store.ReadAsync(
                (client, token) => Task.WhenAll(names.Select(name => ReadOrReportAsync(client, name, page: null, token))),
                Deadline.After(SessionManager.LargeReplyTimeout, clock),
                cancellationToken
            );
            yield return queues.OfType<QueueState>();
        }
    }

    /// <summary>Reads one of many queues. A damaged queue is reported and left out, so that it does not fail the whole list.</summary>
    private async Task<QueueState?> ReadOrReportAsync(
        ZooKeeperClient client,
        string name,
        PageRequest? page,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await ReadAsync(client, name, latest: false, cancellationToken);
        }
        catch (UnreadableDataException e) when (e.Znode is not null)
        {
            unreadable.Report(e.Znode, e.Message);
            page?.AddUnreadable(name, e.Message);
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
            ?? throw new UnreadableDataException(TailRecord.UnreadableError) { Znode = tree.Tail };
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
            .GroupBy(segment => segment.Priority)
            .Select(priority => SegmentsToSearch([.. priority], sizes))
            .Select(due => due.Select(GetOrListAsync));
        Oldest[] oldest = await Task.WhenAll(searches.Select(due => FindOldestAsync(client, tree, due, now, cancellationToken)));
        long? workSince = oldest.Min(found => found.WorkSinceMs);
        NodeData?[] restartZnodes = await restarts;
        long? progressAt = restartZnodes.Select(znode => znode?.Stat.ModifiedAt).Append(workSince).Max();

        Task<SegmentContent> GetOrListAsync(SegmentName segment)
        {
            if (listed.TryGetValue(segment, out Task<SegmentContent>? listing))
            {
                return listing;
            }

            return reader.ReadAsync(segment, cancellationToken);
        }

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
            OldestAge = AgeOf(oldest.Min(found => found.DueSinceMs)),
            WithoutProgress = record.IsPaused || workSince is null ? TimeSpan.Zero : AgeOf(progressAt)!.Value,
        };
    }

    private TimeSpan? AgeOf(long? wallMs) => wallMs is { } at ? TimeSpan.FromMilliseconds(Math.Max(0, sharedClock.WallMs - at)) : null;

    private static IEnumerable<SegmentName> SegmentsToSearch(SegmentName[] segments, SegmentSizes sizes)
    {
        IEnumerable<SegmentName> retrying = segments.Where(segment => sizes.Of(QueueFolder.Retrying, segment) > 0);
        IEnumerable<SegmentName> active = segments.Where(segment =>
            sizes.Of(QueueFolder.Messages, segment) > sizes.Of(MessageState.Delayed, segment) + sizes.Of(MessageState.Dead, segment)
        );
        return segments.Intersect([.. retrying.Take(MaxSearchedSegments), .. active.Take(MaxSearchedSegments)]);
    }

    /// <summary>Finds the oldest message and the oldest work in the segments of one priority.</summary>
    /// <remarks>
    /// Delayed messages become due out of order, so the search continues up to the first message that was neither delayed nor postponed. If
    /// it reaches its limits before that, the result can be too late, but never too early.
    /// </remarks>
    private async Task<Oldest> FindOldestAsync(
        ZooKeeperClient client,
        QueueTree tree,
        IEnumerable<Task<SegmentContent>> segments,
        long now,
        CancellationToken cancellationToken
    )
    {
        List<long?> dueTimes = [];
        List<long?> workTimes = [];
        foreach (Task<SegmentContent> segment in segments)
        {
            SegmentContent content = await segment;
            MessageName[] due =
            [
                .. content
                    .Due(now)
                    .GroupBy(content.On(QueueFolder.Retrying).ToHashSet().Contains)
                    .SelectMany(names => names.Take(MaxSearchedMessages))
                    .OrderBy(name => name.Number),
            ];
            MessageName[] recorded = [.. due.Where(content.On(QueueFolder.Deliveries).Contains)];
            List<MessageName> dueSinceEnqueue = [.. due];
            List<MessageName> workSinceEnqueue = [.. due];
            foreach (var (name, _, record) in await store.ReaderOf(client, tree).ReadDeliveriesAsync(recorded, cancellationToken))
            {
                if (record.DueSinceMs > 0)
                {
                    dueTimes.Add(record.DueSinceMs);
                    dueSinceEnqueue.Remove(name);
                }

                if (record.DueSinceMs > 0 || record.PostponedUntilMs > 0)
                {
                    workTimes.Add(Math.Max(record.DueSinceMs, record.PostponedUntilMs));
                    workSinceEnqueue.Remove(name);
                }
            }

            long? enqueuedAt = await FirstEnqueueAsync(dueSinceEnqueue);
            dueTimes.Add(enqueuedAt);
            if (workSinceEnqueue.Count > 0)
            {
                if (!workSinceEnqueue.SequenceEqual(dueSinceEnqueue))
                {
                    enqueuedAt = await FirstEnqueueAsync(workSinceEnqueue);
                }

                workTimes.Add(enqueuedAt);
                break;
            }
        }

        return new Oldest(dueTimes.Min(), workTimes.Min());

        // Reads the last message too, because in a busy queue the first may have been acknowledged since it was listed.
        async Task<long?> FirstEnqueueAsync(List<MessageName> names)
        {
            Stat?[] found = await Task.WhenAll(
                names.Take(1).Union(names.TakeLast(1)).Select(name => client.ExistsAsync(tree.Message(name), cancellationToken))
            );
            return found.Min(message => message?.CreatedAt);
        }
    }

    /// <summary>Two times in Unix milliseconds; null if no message has become due.</summary>
    /// <param name="DueSinceMs">The earliest time at which a message first became due.</param>
    /// <param name="WorkSinceMs">The same, but a postponed message counts from the end of its delay, which can be in the future.</param>
    private readonly record struct Oldest(long? DueSinceMs, long? WorkSinceMs);
}
