using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Listing;

/// <summary>Reads the messages of a queue without leasing them. The result is not a snapshot.</summary>
internal sealed class MessageListing(TtlTimers ttls, QueueStore store, SharedClock sharedClock)
{
    /// <summary>The limit on the bytes of bodies in one page. The first message is always included.</summary>
    private const long MaxResponseBytes = 4 * 1024 * 1024;

    /// <inheritdoc cref="MessageAdminRecipe.ListAsync"/>
    internal Task<Page<ListedMessage>?> ReadAsync(
        string name,
        MessageState state,
        string after,
        int limit,
        CancellationToken cancellationToken
    ) =>
        store.ReadAsync(
            async (client, token) =>
            {
                if (await store.FindAsync(client, name, latest: true, token) is not var (tree, _))
                {
                    return null;
                }

                MessageName? last = DeliveryId.MessageOf(tree.Incarnation, after);
                QueueReader reader = store.ReaderOf(client, tree);
                QueueFolder[] folders = SegmentContent.FoldersOf(state);
                SegmentName[] all = await reader.ListAsync(QueueFolder.Messages, token);
                SegmentName[] later = [.. all.Where(segment => !IsBefore(segment, last))];
                SegmentSizes sizes = await reader.ReadSizesAsync(later, token, folders);
                var segments = new Queue<SegmentName>(later.Where(segment => sizes.Of(state, segment) > 0));
                var names = new Queue<MessageName>();
                var found = new List<ListedMessage>();
                long bytes = 0;
                while (names.Count > 0 || segments.Count > 0)
                {
                    // Read one more than the limit to find out whether there is a next page.
                    int missing = limit + 1 - found.Count;
                    if (names.Count == 0)
                    {
                        List<SegmentName> next = Take(segments, missing, segment => sizes.Of(state, segment), missing);
                        SegmentContent[] contents = await reader.ReadAsync(next, folders, sizes, token);
                        long now = await ttls.ObserveAsync(tree, contents.SelectMany(content => content.In(state)), token);
                        names = new(
                            contents.SelectMany(content => content.Live(state, now)).Where(message => last?.Precedes(message) != false)
                        );
                    }

                    MessageName[] chunk = [.. Take(names, missing, message => message.Kilobytes * 1024L, MaxResponseBytes + 1 - bytes)];
                    foreach (ListedMessage message in await ReadAsync(reader, tree, chunk, state, token))
                    {
                        bytes += message.Body.Length + message.Deliveries.Sum(delivery => delivery.Reason?.Length ?? 0);
                        if (found.Count == limit || (bytes > MaxResponseBytes && found.Count > 0))
                        {
                            return new Page<ListedMessage>(found, found[^1].MessageId);
                        }

                        found.Add(message);
                    }
                }

                return new Page<ListedMessage>(found, null);
            },
            cancellationToken
        );

    /// <summary>Reads one message. The result reflects every change that was acknowledged before the call.</summary>
    /// <returns>Null if the message or the queue does not exist.</returns>
    internal Task<ListedMessage?> FindAsync(string name, string messageId, CancellationToken cancellationToken) =>
        store.ReadAsync(
            async (client, token) =>
            {
                if (await store.FindAsync(client, name, latest: true, token) is not (QueueTree tree, _))
                {
                    return null;
                }

                if (DeliveryId.MessageOf(tree.Incarnation, messageId) is not { } message)
                {
                    return null;
                }

                List<ListedMessage> found = await ReadAsync(store.ReaderOf(client, tree), tree, [message], state: null, token);
                return found.SingleOrDefault();
            },
            cancellationToken
        );

    /// <summary>Dequeues up to <paramref name="count"/> items, until their sizes reach <paramref name="enough"/>. Takes at least one.</summary>
    private static List<T> Take<T>(Queue<T> items, int count, Func<T, long> sizeOf, long enough)
    {
        List<T> taken = [];
        long size = 0;
        while (taken.Count < count && (taken.Count == 0 || size < enough) && items.TryDequeue(out T? item))
        {
            taken.Add(item);
            size += sizeOf(item);
        }

        return taken;
    }

    private static bool IsBefore(SegmentName segment, MessageName? last) =>
        last is { } seen && (segment.Priority > seen.Priority || (segment.Priority == seen.Priority && segment.Index < seen.Segment.Index));

    /// <summary>Reads messages. Omits deleted messages, and expired messages unless a consumer still has them leased.</summary>
    private async Task<List<ListedMessage>> ReadAsync(
        QueueReader reader,
        QueueTree tree,
        MessageName[] names,
        MessageState? state,
        CancellationToken cancellationToken
    )
    {
        Task<NodeData?[]> bodies = reader.ReadBodiesAsync(names, cancellationToken);
        Task<NodeData?[]> deliveries = reader.ReadRecordsAsync(names, cancellationToken);
        await Task.WhenAll(bodies, deliveries);
        NodeData?[] found = await bodies;
        NodeData?[] seen = await deliveries;
        long now = await ttls.ObserveAsync(tree, names, cancellationToken);
        var messages = new List<ListedMessage>();
        for (int i = 0; i < names.Length; i++)
        {
            // An unreadable record fails a request for its message, but not a list.
            bool isSkipped = state is not null && seen[i] is { } record && DeliveryRecord.Parse(record.Data) is null;
            if (found[i] is { } message && !isSkipped)
            {
                VersionedDelivery? delivery = VersionedDelivery.From(names[i], seen[i]);
                if (names[i].HasExpired(now) && delivery?.Record.State != DeliveryState.Leased)
                {
                    continue;
                }

                // The version would describe a state that the page does not show, if the message has changed since it was listed.
                if (state is { } listed && listed != DeliveryRecord.StateOf(delivery?.Record))
                {
                    continue;
                }

                if (delivery is { Record.State: DeliveryState.Delayed })
                {
                    await sharedClock.EnsureSynchronizedAsync(cancellationToken);
                }

                messages.Add(Show(tree, names[i], MessageContent.Of(names[i], message), delivery));
            }
        }

        return messages;
    }

    private ListedMessage Show(QueueTree tree, MessageName name, MessageContent content, VersionedDelivery? delivery)
    {
        DeliveryRecord? record = delivery?.Record;
        PastDelivery? current = record is { State: DeliveryState.Leased } ? record.Deliveries?.LastOrDefault() : null;
        return new(
            DeliveryId.MessageId(tree.Incarnation, name),
            DeliveryRecord.StateOf(record),
            content.Body,
            name.Priority,
            record?.DeliveryCount ?? 0,
            DateTimeOffset.FromUnixTimeMilliseconds(content.EnqueuedAtMs)
        )
        {
            Version = VersionedDelivery.VersionOf(delivery),
            GroupId = content.GroupId,
            BlocksGroup = record is { State: DeliveryState.Dead, BlocksGroup: true },
            AvailableAt = record is { State: DeliveryState.Delayed }
                ? DateTimeOffset.FromUnixTimeMilliseconds(sharedClock.WallMs + Math.Max(0, record.DueAt - sharedClock.Now))
                : null,
            Owner = current?.Owner,
            HeldFor = current is null ? null : TimeSpan.FromMilliseconds(Math.Max(0, sharedClock.WallMs - current.AtMs)),
            Deliveries = record?.Deliveries ?? [],
        };
    }
}
