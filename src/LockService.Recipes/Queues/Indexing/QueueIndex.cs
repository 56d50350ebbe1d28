using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Indexing;

/// <summary>
/// An in-memory copy of a queue's blocked groups, and of the message names in the segments that dequeues have reached. It finds the first
/// deliverable messages without reading the blocked messages before them again. <see cref="QueueIndexWatcher"/> keeps it current.
/// </summary>
/// <remarks>
/// <para>
/// A segment or a delivery record is read when it is first needed, so it can be newer than the events that have been applied. Applying the
/// older events afterwards is harmless, because the last event of each znode decides. The reverse would lose an update, so no event may be
/// applied while a read is in flight.
/// </para>
/// <para>
/// Like a listing, the index is not a snapshot, and it can show half of a transaction. It can therefore offer a message that has just been
/// leased, or whose group has just been blocked. The write that leases the message then fails. Not thread-safe.
/// </para>
/// </remarks>
internal sealed class QueueIndex(QueueReader reader, QueueTree tree, TtlTimers ttls) : IRetryReader
{
    /// <summary>The limits on one step of a search. The segments' directories fit into one request, unless its reply would be too large.</summary>
    private const int MaxListedSegments = 250;
    private const int MaxListedNames = 16 * SegmentName.Size;

    private readonly SortedDictionary<SegmentName, IndexedSegment> _segments = new(SegmentName.DeliveryOrder);

    /// <summary>The digests of the blocked groups, each with the segments that may be skipped only while the group is blocked.</summary>
    private readonly Dictionary<string, HashSet<IndexedSegment>?> _blockedGroups = [];

    /// <summary>The delivery records that have been read, and have not changed since.</summary>
    private readonly Dictionary<MessageName, VersionedDelivery> _records = [];

    /// <summary>The number of groups and messages in the index.</summary>
    internal int Count => _blockedGroups.Count + _segments.Values.Sum(segment => segment.Count);

    /// <summary>The number of segments that a search without the index would have to list again.</summary>
    internal int SearchedSegments => _segments.Values.Count(segment => segment.HasFirstDeliveries);

    /// <summary>The directories for leases that existed when the index was loaded.</summary>
    internal List<string> LeaseDirectories { get; } = [];

    /// <summary>Reads which groups are blocked, and which segments exist. The queue must already be watched.</summary>
    /// <param name="hasTtl">See <see cref="TailRecord.HasTtl"/>.</param>
    internal async Task LoadAsync(bool hasTtl, CancellationToken cancellationToken)
    {
        Task<List<string>> groups = reader.ListBlockedGroupsAsync(cancellationToken);
        await Task.WhenAll(groups, LoadSegmentsAsync(hasTtl, cancellationToken));
        foreach (string group in await groups)
        {
            _blockedGroups.Add(group, null);
        }
    }

    /// <summary>Applies an event of the recursive watch on <see cref="QueueTree.Backlog"/>.</summary>
    internal void Apply(WatchEvent change)
    {
        // A change of a delivery record also replaces the message's marker, so creations and deletions show every change.
        if (change.Type == WatchEventType.NodeDataChanged)
        {
            return;
        }

        bool exists = change.Type == WatchEventType.NodeCreated;
        if (tree.ParseGroup(change.Path) is { } group)
        {
            ApplyToGroup(group, isBlocked: exists);
        }
        else if (tree.ParseNode(change.Path) is (QueueFolder folder, MessageName name))
        {
            _records.Remove(name);
            GetOrAdd(name.Segment).Apply(folder, name, exists);
        }
    }

    /// <summary>Finds the first deliveries that can be leased next, in delivery order and at most one of each group.</summary>
    /// <param name="max">The maximum number of messages, at least 1.</param>
    /// <param name="next">The tail's next message number of each priority. Later messages are left out.</param>
    /// <returns>
    /// Null if segments had to be listed first. The caller then searches again, so that a long backlog need not be read within one deadline.
    /// </returns>
    internal async Task<List<ReadyMessage>?> SearchAsync(int max, IReadOnlyList<long> next, CancellationToken cancellationToken)
    {
        List<ReadyMessage> found = [];
        HashSet<string?> foundGroups = [];
        foreach ((SegmentName name, IndexedSegment segment) in _segments)
        {
            long end = next[name.Priority];
            if (segment.IsSkipped || name.End - SegmentName.Size >= end)
            {
                continue;
            }

            if (!segment.IsListed)
            {
                await ListAsync(SelectUnlisted(name), cancellationToken);
                return null;
            }

            ReadyMessage[] candidates = await LoadCandidatesAsync(segment, cancellationToken);
            if (Array.TrueForAll(candidates, IsBlocked))
            {
                SkipWhileBlocked(segment, candidates);
                continue;
            }

            foreach (ReadyMessage message in candidates.Where(message => message.Name.Number < end && !IsBlocked(message)))
            {
                bool isFirstOfGroup = foundGroups.Add(message.Name.Group);
                if (isFirstOfGroup || message.Name.Group is null)
                {
                    found.Add(message);
                }

                if (found.Count == max)
                {
                    return found;
                }
            }
        }

        return found;
    }

    public async Task<MessageName[]> ListRetriesAsync(SegmentName[] segments, CancellationToken cancellationToken)
    {
        await ListAsync([.. segments.Where(segment => !GetOrAdd(segment).IsListed)], cancellationToken);
        return [.. segments.SelectMany(segment => _segments[segment].On(QueueFolder.Retryable))];
    }

    public async Task<IEnumerable<VersionedDelivery>> ReadDeliveriesAsync(
        IReadOnlyCollection<MessageName> names,
        CancellationToken cancellationToken
    )
    {
        MessageName[] unread = [.. names.Where(name => !_records.ContainsKey(name))];
        foreach (VersionedDelivery delivery in await reader.ReadDeliveriesAsync(unread, cancellationToken))
        {
            _records[delivery.Name] = delivery;
        }

        return [.. names.Select(_records.GetValueOrDefault).OfType<VersionedDelivery>()];
    }

    /// <summary>
    /// Adds the segments, and skips those whose child counts show no ready message. The counts are not a snapshot, but a change between two
    /// of the reads has an event, which ends the skipping.
    /// </summary>
    private async Task LoadSegmentsAsync(bool hasTtl, CancellationToken cancellationToken)
    {
        SegmentName[] names = await reader.ListAsync(QueueFolder.Messages, cancellationToken);
        SegmentSizes sizes = await reader.ReadSizesAsync(
            names,
            cancellationToken,
            QueueFolder.Messages,
            QueueFolder.Deliveries,
            QueueFolder.Returned,
            QueueFolder.Delayed,
            QueueFolder.Leased
        );
        foreach (SegmentName name in names)
        {
            // A delivered message may block its group until its TTL expires, and its timer may have been lost with another instance.
            bool needsTtlTimer = hasTtl && sizes.Of(QueueFolder.Deliveries, name) > sizes.Of(QueueFolder.Delayed, name);
            IndexedSegment segment = GetOrAdd(name);
            segment.IsSkipped = sizes.ReadyExceptRetries(name) == 0 && !needsTtlTimer;
            segment.ExpectedNames = sizes.Of(QueueFolder.Messages, name) + (2 * sizes.Of(QueueFolder.Deliveries, name));
            LeaseDirectories.AddRange(
                sizes.Directories(name).Intersect(QueueReader.FoldersOfLease).Select(folder => tree.Segment(folder, name))
            );
        }
    }

    /// <summary>
    /// Selects a segment and the next ones that a search may need. They have about as many names as the index has already, so a search
    /// that ends soon reads little too much, and a long one takes few round trips.
    /// </summary>
    private List<SegmentName> SelectUnlisted(SegmentName first)
    {
        int budget = Math.Clamp(_segments.Values.Sum(segment => segment.Count), SegmentName.Size, MaxListedNames);
        List<SegmentName> selected = [];
        foreach ((SegmentName name, IndexedSegment segment) in _segments.SkipWhile(entry => entry.Key != first))
        {
            if (segment.IsListed || segment.IsSkipped)
            {
                continue;
            }

            budget -= segment.ExpectedNames;
            if (selected.Count == MaxListedSegments || (selected.Count > 0 && budget < 0))
            {
                break;
            }

            selected.Add(name);
        }

        return selected;
    }

    /// <summary>Lists segments, and reads ahead the delivery records that would otherwise cost a round trip for each segment.</summary>
    private async Task ListAsync(List<SegmentName> names, CancellationToken cancellationToken)
    {
        // Every directory must be listed, because an empty one may have been filled since it was counted.
        SegmentContent[] contents = await reader.ReadAsync(
            names,
            IndexedSegment.Folders,
            (_, name) => 1 + (_segments[name].ExpectedNames / IndexedSegment.Folders.Length),
            cancellationToken
        );
        foreach ((SegmentName name, SegmentContent content) in names.Zip(contents))
        {
            _segments[name].SetContent(content);
        }

        await ReadDeliveriesAsync(
            [.. contents.SelectMany(content => content.On(QueueFolder.Returned)).Take(SegmentName.Size)],
            cancellationToken
        );
    }

    private async ValueTask<ReadyMessage[]> LoadCandidatesAsync(IndexedSegment segment, CancellationToken cancellationToken)
    {
        long now = ttls.Now;
        if (segment.Candidates is { } known && !Array.Exists(known, message => message.Name.HasExpired(now)))
        {
            return known;
        }

        await ttls.ObserveAsync(tree, segment.On(QueueFolder.Messages), cancellationToken);
        IEnumerable<VersionedDelivery> returned = await ReadDeliveriesAsync(segment.On(QueueFolder.Returned), cancellationToken);
        return segment.SelectCandidates(returned, ttls.Now);
    }

    /// <summary>Whether another message blocks the message's group.</summary>
    private bool IsBlocked(ReadyMessage message) =>
        message.Name.Group is { } group && !message.BlocksGroup && _blockedGroups.ContainsKey(group);

    private void SkipWhileBlocked(IndexedSegment segment, ReadyMessage[] blocked)
    {
        segment.IsSkipped = true;
        foreach (string group in blocked.Select(message => message.Name.Group!))
        {
            _blockedGroups[group] ??= [];
            _blockedGroups[group]!.Add(segment);
        }
    }

    private void ApplyToGroup(string group, bool isBlocked)
    {
        if (isBlocked)
        {
            _blockedGroups.TryAdd(group, null);
            return;
        }

        _blockedGroups.Remove(group, out HashSet<IndexedSegment>? skipped);
        foreach (IndexedSegment segment in skipped ?? [])
        {
            segment.IsSkipped = false;
        }
    }

    private IndexedSegment GetOrAdd(SegmentName name)
    {
        if (!_segments.TryGetValue(name, out IndexedSegment? segment))
        {
            segment = new IndexedSegment();
            _segments.Add(name, segment);
        }

        return segment;
    }
}
