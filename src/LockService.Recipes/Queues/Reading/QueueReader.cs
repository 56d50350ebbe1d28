using System.Text;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Reading;

/// <summary>Lists and parses the znodes of one queue, on one session and with <see cref="Freshness.Session"/>.</summary>
internal sealed class QueueReader(StoreSession session, QueueTree tree, UnreadableDataLogger unreadable) : IRetryReader
{
    /// <summary>The number of directories whose sizes are read in one request.</summary>
    private const int SizesAtOnce = 500;

    /// <summary>The number of shards of groups that are listed in one request.</summary>
    private const int ShardsAtOnce = 128;

    private static readonly QueueFolder[] s_all = Enum.GetValues<QueueFolder>();

    /// <summary>The folders that show which messages are ready, apart from the retries.</summary>
    internal static QueueFolder[] FoldersOfFirstDeliveries { get; } = [QueueFolder.Messages, QueueFolder.Deliveries, QueueFolder.Returned];

    /// <summary>The folders in which a message's first lease creates znodes.</summary>
    internal static QueueFolder[] FoldersOfLease { get; } = [QueueFolder.Deliveries, QueueFolder.Leased];

    internal StoreSession Session => session;

    /// <summary>Reads the znodes of messages; null for each that does not exist.</summary>
    internal Task<NodeData?[]> ReadBodiesAsync(IEnumerable<MessageName> names, CancellationToken cancellationToken) =>
        ReadBySizeAsync([.. names.Select(name => (tree.Message(name), name.ExpectedBytes))], cancellationToken);

    /// <summary>Reads the delivery znodes of messages; null for each that does not exist.</summary>
    internal Task<NodeData?[]> ReadRecordsAsync(IEnumerable<MessageName> names, CancellationToken cancellationToken) =>
        ReadBySizeAsync([.. names.Select(name => (tree.Delivery(name), DeliveryRecord.ExpectedBytes))], cancellationToken);

    /// <summary>Lists the segments of a folder in delivery order.</summary>
    internal async Task<SegmentName[]> ListAsync(QueueFolder folder, CancellationToken cancellationToken)
    {
        DirectoryListing? listed = await session.ListAsync(tree.Folder(folder), Freshness.Session, cancellationToken);
        return [.. (listed?.Names ?? []).Select(SegmentName.Parse).OfType<SegmentName>().Order(SegmentName.DeliveryOrder)];
    }

    /// <summary>
    /// Reads the child counts of segments in the given folders, or in all folders if none is given. The children are not listed.
    /// </summary>
    internal async Task<SegmentSizes> ReadSizesAsync(
        SegmentName[] segments,
        CancellationToken cancellationToken,
        params QueueFolder[] folders
    )
    {
        var sizes = new Dictionary<(QueueFolder, SegmentName), int>();
        IEnumerable<(QueueFolder Folder, SegmentName Segment)> directories =
            from folder in folders.Length == 0 ? s_all : folders
            from segment in segments
            select (folder, segment);
        foreach ((QueueFolder Folder, SegmentName Segment)[] chunk in directories.Chunk(SizesAtOnce))
        {
            string[] paths = [.. chunk.Select(directory => tree.Segment(directory.Folder, directory.Segment))];
            NodeData?[] found = await session.GetDataAsync(paths, Freshness.Session, cancellationToken);
            for (int i = 0; i < chunk.Length; i++)
            {
                if (found[i] is { } directory)
                {
                    sizes.Add(chunk[i], directory.Stat.ChildCount);
                }
            }
        }

        return new SegmentSizes(sizes);
    }

    public async Task<MessageName[]> ListRetriesAsync(SegmentName[] segments, CancellationToken cancellationToken)
    {
        // One listing fits into any reply, so it need not queue with the large reads.
        int expected = segments.Length == 1 ? 1 : SegmentName.Size;
        SegmentContent[] contents = await ReadAsync(segments, [QueueFolder.Retryable], (_, _) => expected, cancellationToken);
        return [.. contents.SelectMany(content => content.On(QueueFolder.Retryable))];
    }

    /// <summary>Lists the digests of the blocked groups.</summary>
    internal async Task<List<string>> ListBlockedGroupsAsync(CancellationToken cancellationToken)
    {
        DirectoryListing? shards = await session.ListAsync(tree.Groups, Freshness.Session, cancellationToken);
        List<string> groups = [];
        foreach (string[] paths in (shards?.Names ?? []).Select(shard => $"{tree.Groups}/{shard}").Chunk(ShardsAtOnce))
        {
            DirectoryListing?[] found = await session.ListAsync(paths, Freshness.Session, cancellationToken);
            groups.AddRange(found.SelectMany(shard => shard?.Names ?? []));
        }

        return groups;
    }

    /// <summary>Finds the messages that block the groups of the given messages, each of which must have a group.</summary>
    internal async Task<MessageName[]> ReadBlockersAsync(IEnumerable<MessageName> names, CancellationToken cancellationToken)
    {
        NodeData?[] groups = await session.GetDataAsync([.. names.Select(tree.Group)], Freshness.Session, cancellationToken);
        return [.. MessageName.ParseAll(groups.OfType<NodeData>().Select(group => Encoding.ASCII.GetString(group.Data.Span)))];
    }

    /// <summary>Lists the messages of a segment in every folder.</summary>
    internal async Task<SegmentContent> ReadAsync(SegmentName segment, CancellationToken cancellationToken)
    {
        string[] paths = [.. s_all.Select(folder => tree.Segment(folder, segment))];
        DirectoryListing?[] found = await session.ListAsync(paths, Freshness.Session, cancellationToken);
        var content = new SegmentContent([.. found.Select(directory => MessageName.ParseAll(directory?.Names).ToHashSet())]);
        content.Directories.AddRange(paths.Where((_, i) => found[i] is not null));
        return content;
    }

    /// <summary>
    /// Lists segments in the <see cref="FoldersOfFirstDeliveries"/>, and finds out whether the directories that a lease needs exist. That
    /// takes one round trip, unless the listings may exceed the limit on a reply.
    /// </summary>
    /// <param name="segments">The segments, each with the next message number of its priority, which bounds its size.</param>
    internal async Task<SegmentContent[]> ListForDequeueAsync((SegmentName Name, long Next)[] segments, CancellationToken cancellationToken)
    {
        if (segments is [var only])
        {
            // One segment fits into any reply, so it need not queue with the large reads.
            return [await ReadAsync(only.Name, cancellationToken)];
        }

        var plan = session.NewPlan();
        var contents = new List<SegmentContent>();
        foreach ((SegmentName segment, long next) in segments)
        {
            int size = (int)Math.Clamp(next - (segment.End - SegmentName.Size), 1, SegmentName.Size);
            SegmentContent content = SegmentContent.Plan(plan, tree, segment, FoldersOfFirstDeliveries.Select(folder => (folder, size)));
            foreach (string path in FoldersOfLease.Select(folder => tree.Segment(folder, segment)))
            {
                plan.GetData(path, _ => content.Directories.Add(path));
            }

            contents.Add(content);
        }

        await plan.RunAsync(cancellationToken);
        return [.. contents];
    }

    /// <summary>Lists the messages of several segments in the given folders. The other folders appear empty.</summary>
    /// <remarks>A directory is not listed if <paramref name="expectedSize"/> is 0 for it.</remarks>
    internal async Task<SegmentContent[]> ReadAsync(
        IEnumerable<SegmentName> segments,
        QueueFolder[] folders,
        Func<QueueFolder, SegmentName, int> expectedSize,
        CancellationToken cancellationToken
    )
    {
        var plan = session.NewPlan();
        SegmentContent[] contents =
        [
            .. segments.Select(segment =>
                SegmentContent.Plan(plan, tree, segment, folders.Select(folder => (folder, expectedSize(folder, segment))))
            ),
        ];
        await plan.RunAsync(cancellationToken);
        return contents;
    }

    public async Task<IEnumerable<VersionedDelivery>> ReadDeliveriesAsync(
        IReadOnlyCollection<MessageName> names,
        CancellationToken cancellationToken
    )
    {
        IReadOnlyList<ReadyMessage> messages = await WithDeliveriesAsync(names, cancellationToken);
        return messages.Select(message => message.Delivery).OfType<VersionedDelivery>();
    }

    /// <summary>
    /// Returns the given messages with their delivery records, which are null if they have none. A message whose record is unreadable is
    /// logged and left out, so that it is never changed and does not hold up the others.
    /// </summary>
    internal async Task<IReadOnlyList<ReadyMessage>> WithDeliveriesAsync(
        IReadOnlyCollection<MessageName> names,
        CancellationToken cancellationToken
    )
    {
        NodeData?[] found = await ReadRecordsAsync(names, cancellationToken);
        var messages = new List<ReadyMessage>(names.Count);
        foreach ((MessageName name, NodeData? node) in names.Zip(found))
        {
            try
            {
                messages.Add(new ReadyMessage(name, VersionedDelivery.From(name, node)));
            }
            catch (UnreadableDataException e)
            {
                unreadable.Report(tree.Delivery(name), e.Message);
            }
        }

        return messages;
    }

    /// <summary>
    /// Given the znode of a deduplication key, returns the id of the earlier message that a new message with this key would duplicate.
    /// Returns null if the key has expired, so that it may be used again.
    /// </summary>
    /// <exception cref="UnreadableDataException">The key is unreadable.</exception>
    internal async Task<string?> FindOriginalAsync(NodeData key, long now, CancellationToken cancellationToken)
    {
        (string messageId, long expiresAt) = ParseKey(key);
        if (expiresAt != 0)
        {
            return expiresAt > now ? messageId : null;
        }

        string? moved = messageId;
        string last;
        do
        {
            last = moved;
            if (await HasAsync(last, now, cancellationToken))
            {
                return last;
            }

            // The message is not stored under this id, but a priority change may have given it a new one. Read the current id from the
            // forwarding znode and check again, until the id stops changing.
            NodeData?[] nodes = await session.GetDataAsync(
                [Deduplication.PathOfMoved(tree, messageId)],
                Freshness.Session,
                cancellationToken
            );
            moved = nodes[0] is { } node ? ParseKey(node).MessageId : null;
        } while (moved is not null && moved != last);

        return null;
    }

    private async Task<NodeData?[]> ReadBySizeAsync((string Path, int Bytes)[] znodes, CancellationToken cancellationToken)
    {
        var plan = session.NewPlan();
        var found = new NodeData?[znodes.Length];
        foreach ((int index, (string path, int bytes)) in znodes.Index())
        {
            plan.GetData(path, node => found[index] = node, bytes);
        }

        await plan.RunAsync(cancellationToken);
        return found;
    }

    private static (string MessageId, long ExpiresAt) ParseKey(NodeData key) =>
        Deduplication.Parse(key.Data) ?? throw UnreadableDataException.UnreadableRecord("a deduplication key");

    /// <summary>Whether a message is still in the queue. An expired message counts only while it is leased.</summary>
    private async Task<bool> HasAsync(string messageId, long now, CancellationToken cancellationToken)
    {
        if (DeliveryId.MessageOf(tree.Incarnation, messageId) is not { } name)
        {
            return false;
        }

        if (await session.ExistsAsync(tree.Message(name), Freshness.Session, cancellationToken) is null)
        {
            return false;
        }

        if (!name.HasExpired(now))
        {
            return true;
        }

        IEnumerable<VersionedDelivery> deliveries = await ReadDeliveriesAsync([name], cancellationToken);
        return deliveries.Any(delivery => delivery.Record.State == DeliveryState.Leased);
    }
}
