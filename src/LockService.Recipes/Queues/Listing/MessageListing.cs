using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store.Instances;
using LockService.Store.Requests;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Listing;

/// <summary>Reads the messages of a queue without leasing them. The result is not a snapshot.</summary>
internal sealed class MessageListing(TtlTimers ttls, QueueStore store, SharedClock sharedClock)
{
    /// <summary>The limit on the bytes of bodies in one page. The first message is always included.</summary>
    private const long MaxResponseBytes = 4 * 1024 * 1024;

    /// <summary>The number of messages to read in one request.</summary>
    private const int ReadAtOnce = 20;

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
                SegmentName[] segments = await reader.ListAsync(QueueFolder.Messages, token);
                SegmentSizes sizes = await reader.ReadSizesAsync(segments, token);
                var found = new List<ListedMessage>();
                long bytes = 0;
                foreach (SegmentName segment in segments.Where(segment => sizes.Of(state, segment) > 0 && !IsBefore(segment, last)))
                {
                    SegmentContent content = await reader.ReadAsync(segment, token);
                    long now = await ttls.ObserveAsync(tree, content.On(QueueFolder.Messages), token);
                    IEnumerable<MessageName> names = content
                        .Live(state, now)
                        .Where(message => last is not { } seen || message.Priority != seen.Priority || message.Number > seen.Number);
                    // Read one more than the limit to find out whether there is a next page.
                    foreach (MessageName[] chunk in names.Chunk(Math.Min(ReadAtOnce, limit + 1 - found.Count)))
                    {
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
        Task<NodeData?[]> deliveries = reader.GetDataAsync([.. names.Select(tree.Delivery)], latest: false, cancellationToken);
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
                DeliveryRecord? delivery = VersionedDelivery.From(names[i], seen[i])?.Record;
                if (names[i].HasExpired(now) && delivery?.State != DeliveryState.Leased)
                {
                    continue;
                }

                if (delivery is { State: DeliveryState.Delayed })
                {
                    await sharedClock.EnsureSynchronizedAsync(cancellationToken);
                }

                messages.Add(Show(tree, names[i], MessageContent.Of(names[i], message), delivery, state));
            }
        }

        return messages;
    }

    private ListedMessage Show(QueueTree tree, MessageName name, MessageContent content, DeliveryRecord? delivery, MessageState? state) =>
        new(
            DeliveryId.MessageId(tree.Incarnation, name),
            state ?? DeliveryRecord.StateOf(delivery),
            content.Body,
            name.Priority,
            delivery?.DeliveryCount ?? 0,
            DateTimeOffset.FromUnixTimeMilliseconds(content.EnqueuedAtMs)
        )
        {
            GroupId = content.GroupId,
            AvailableAt = delivery is { State: DeliveryState.Delayed }
                ? DateTimeOffset.FromUnixTimeMilliseconds(sharedClock.WallMs + Math.Max(0, delivery.DueAt - sharedClock.Now))
                : null,
            Deliveries = delivery?.Deliveries ?? [],
        };
}
