using LockService.Recipes.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Backlog;

/// <summary>Reads the nodes of one queue on one session. What is read of several queues at one moment shares requests.</summary>
internal sealed class QueueReader(SharedReads reads, ZooKeeperClient client, QueueTree tree)
{
    /// <summary>Directories whose sizes are read in one request.</summary>
    private const int SizesAtOnce = 500;

    private static readonly Shelf[] s_all = Enum.GetValues<Shelf>();

    /// <summary>Reads on the present session, as often as it takes.</summary>
    internal static Task<T> RunAsync<T>(
        QueueServices services,
        QueueTree tree,
        Func<QueueReader, CancellationToken, Task<T>> read,
        CancellationToken cancellation
    ) => services.Store.ReadAsync((client, token) => read(new QueueReader(services.Reads, client, tree), token), cancellation);

    /// <summary>The segments of a shelf, in the order in which their messages leave.</summary>
    internal async Task<SegmentName[]> ListAsync(Shelf shelf, CancellationToken cancellation)
    {
        DirectoryListing? listed = await reads.ListAsync(client, tree.Shelf(shelf), latest: false, cancellation).ConfigureAwait(false);
        return
        [
            .. (listed?.Names ?? [])
                .Select(SegmentName.Parse)
                .OfType<SegmentName>()
                .OrderByDescending(segment => segment.Priority)
                .ThenBy(segment => segment.Index),
        ];
    }

    /// <summary>Reads the sizes of segments on some shelves, or on all if none is named: as many reads as directories, whatever is in them.</summary>
    internal async Task<SegmentSizes> ReadSizesAsync(SegmentName[] segments, CancellationToken cancellation, params Shelf[] shelves)
    {
        var sizes = new Dictionary<(Shelf, SegmentName), int>();
        IEnumerable<(Shelf Shelf, SegmentName Segment)> directories =
            from shelf in shelves.Length == 0 ? s_all : shelves
            from segment in segments
            select (shelf, segment);
        foreach ((Shelf Shelf, SegmentName Segment)[] chunk in directories.Chunk(SizesAtOnce))
        {
            string[] paths = [.. chunk.Select(directory => tree.Segment(directory.Shelf, directory.Segment))];
            NodeData?[] found = await reads.GetDataAsync(client, paths, latest: false, cancellation).ConfigureAwait(false);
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

    /// <summary>Reads which messages are in a segment, and on which shelves.</summary>
    internal async Task<SegmentContent> ReadAsync(SegmentName segment, CancellationToken cancellation)
    {
        string[] paths = [.. s_all.Select(shelf => tree.Segment(shelf, segment))];
        DirectoryListing?[] found = await reads.ListAsync(client, paths, latest: false, cancellation).ConfigureAwait(false);
        return new SegmentContent([.. found.Select(directory => MessageName.ParseAll(directory?.Names).ToHashSet())]);
    }

    /// <summary>Reads the deliveries of messages; those without one are left out.</summary>
    internal async Task<IEnumerable<SeenDelivery>> ReadDeliveriesAsync(
        IReadOnlyCollection<MessageName> names,
        CancellationToken cancellation
    )
    {
        NodeData?[] found = await reads
            .GetDataAsync(client, [.. names.Select(tree.Delivery)], latest: false, cancellation)
            .ConfigureAwait(false);
        return names.Zip(found, SeenDelivery.From).OfType<SeenDelivery>();
    }

    /// <summary>The message for which a deduplication key still keeps others out; null if it does so no more.</summary>
    internal async Task<string?> HolderAsync(NodeData key, long now, CancellationToken cancellation)
    {
        if (Deduplication.Parse(key.Data) is not var (messageId, expiresAt))
        {
            return null;
        }

        if (expiresAt != 0)
        {
            return expiresAt > now ? messageId : null;
        }

        string? moved = messageId;
        string last;
        do
        {
            last = moved;
            if (await HasAsync(last, now, cancellation).ConfigureAwait(false))
            {
                return last;
            }

            // With another priority it has another id, and may get one between two looks.
            NodeData? node = (
                await reads
                    .GetDataAsync(client, [Deduplication.PathOfMoved(tree, messageId)], latest: false, cancellation)
                    .ConfigureAwait(false)
            )[0];
            moved = node is null ? null : Deduplication.Parse(node.Data)?.MessageId;
        } while (moved is not null && moved != last);

        return null;
    }

    /// <summary>Whether a message is still in the queue. One that has had its time is only there while a consumer has it, or as a dead letter.</summary>
    private async Task<bool> HasAsync(string messageId, long now, CancellationToken cancellation)
    {
        if (
            DeliveryId.MessageOf(tree.Life, messageId) is not { } name
            || await client.ExistsAsync(tree.Message(name), cancellation).ConfigureAwait(false) is null
        )
        {
            return false;
        }

        return !name.HasExpired(now)
            || (await ReadDeliveriesAsync([name], cancellation).ConfigureAwait(false)).Any(delivery =>
                delivery.Record.State is DeliveryState.Leased or DeliveryState.Dead
            );
    }

    /// <summary>Reads the messages of a segment that can be leased.</summary>
    internal async Task<IReadOnlyList<ReadyMessage>> ReadReadyAsync(SegmentName segment, CancellationToken cancellation)
    {
        SegmentContent content = await ReadAsync(segment, cancellation).ConfigureAwait(false);
        IEnumerable<SeenDelivery> returned = await ReadDeliveriesAsync(content.On(Shelf.Returned), cancellation).ConfigureAwait(false);
        return
        [
            .. content.On(Shelf.Messages).Except(content.On(Shelf.Deliveries)).Select(name => new ReadyMessage(name, null)),
            .. returned
                .Where(delivery => delivery.Record.State == DeliveryState.Returned)
                .Select(delivery => new ReadyMessage(delivery.Name, delivery)),
        ];
    }
}

/// <summary>A message's delivery as it was read, with the version of its node.</summary>
internal sealed record SeenDelivery(MessageName Name, int Version, DeliveryRecord Record)
{
    /// <summary>Null if there is no such node, or it is not ours.</summary>
    internal static SeenDelivery? From(MessageName name, NodeData? node) =>
        node is { } found && DeliveryRecord.Parse(found.Data) is { } record ? new SeenDelivery(name, found.Stat.Version, record) : null;
}
