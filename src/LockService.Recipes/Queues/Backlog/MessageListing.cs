using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Backlog;

/// <summary>Looks at the messages of a queue without leasing them. Changes made meanwhile may be seen in part.</summary>
internal sealed class MessageListing(QueueServices services)
{
    /// <summary>Bytes of bodies in one answer, unless a single message has more.</summary>
    private const long MaxAnswerBytes = 4 * 1024 * 1024;

    /// <summary>Messages that are read in one request.</summary>
    private const int ReadAtOnce = 20;

    /// <inheritdoc cref="QueueMessages.ListAsync"/>
    internal Task<Page<SeenMessage>?> ReadAsync(string name, MessageState state, string after, int limit, CancellationToken cancellation) =>
        services.Store.ReadAsync(
            async (client, token) =>
            {
                if (
                    await QueueTree
                        .FindAsync(services.Reads, client, services.Options.Root, name, latest: true, token)
                        .ConfigureAwait(false)
                    is not var (tree, _)
                )
                {
                    return null;
                }

                MessageName? last = DeliveryId.MessageOf(tree.Life, after);
                var reader = new QueueReader(services.Reads, client, tree);
                SegmentName[] segments = await reader.ListAsync(Shelf.Messages, token).ConfigureAwait(false);
                SegmentSizes sizes = await reader.ReadSizesAsync(segments, token).ConfigureAwait(false);
                var found = new List<SeenMessage>();
                long bytes = 0;
                foreach (SegmentName segment in segments.Where(segment => sizes.Of(state, segment) > 0 && !IsBefore(segment, last)))
                {
                    SegmentContent content = await reader.ReadAsync(segment, token).ConfigureAwait(false);
                    IEnumerable<MessageName> names = content
                        .In(state)
                        .Where(message => last is not { } seen || message.Priority != seen.Priority || message.Number > seen.Number);
                    // One more than asked for tells whether there is a next page.
                    foreach (MessageName[] chunk in names.Take(limit + 1 - found.Count).Chunk(ReadAtOnce))
                    {
                        foreach (SeenMessage message in await ReadAsync(client, tree, chunk, state, token).ConfigureAwait(false))
                        {
                            bytes += message.Body.Length + message.Deliveries.Sum(delivery => delivery.Reason?.Length ?? 0);
                            if (found.Count == limit || (bytes > MaxAnswerBytes && found.Count > 0))
                            {
                                return new Page<SeenMessage>(found, found[^1].MessageId);
                            }

                            found.Add(message);
                        }
                    }
                }

                return new Page<SeenMessage>(found, null);
            },
            cancellation
        );

    /// <summary>Reads one message. Sees every change acknowledged before.</summary>
    /// <returns>Null if there is no such message, or no such queue.</returns>
    internal Task<SeenMessage?> FindAsync(string name, string messageId, CancellationToken cancellation) =>
        services.Store.ReadAsync(
            async (client, token) =>
                await QueueTree.FindAsync(services.Reads, client, services.Options.Root, name, latest: true, token).ConfigureAwait(false)
                    is var (tree, _)
                && DeliveryId.MessageOf(tree.Life, messageId) is { } message
                    ? (await ReadAsync(client, tree, [message], state: null, token).ConfigureAwait(false)).SingleOrDefault()
                    : null,
            cancellation
        );

    private static bool IsBefore(SegmentName segment, MessageName? last) =>
        last is { } seen && (segment.Priority > seen.Priority || (segment.Priority == seen.Priority && segment.Index < seen.Segment.Index));

    /// <summary>Reads messages; those that are gone are left out.</summary>
    private async Task<List<SeenMessage>> ReadAsync(
        ZooKeeperClient client,
        QueueTree tree,
        MessageName[] names,
        MessageState? state,
        CancellationToken cancellation
    )
    {
        Task<NodeData?[]> bodies = services.Reads.GetBodiesAsync(client, names.Select(tree.Message), cancellation);
        Task<NodeData?[]> deliveries = services.Reads.GetDataAsync(client, [.. names.Select(tree.Delivery)], latest: false, cancellation);
        await Task.WhenAll(bodies, deliveries).ConfigureAwait(false);
        (NodeData?[] found, NodeData?[] seen) = (await bodies.ConfigureAwait(false), await deliveries.ConfigureAwait(false));
        var messages = new List<SeenMessage>();
        for (int i = 0; i < names.Length; i++)
        {
            if (found[i] is { } message)
            {
                DeliveryRecord? delivery = SeenDelivery.From(names[i], seen[i])?.Record;
                if (delivery is { State: DeliveryState.Delayed })
                {
                    await services.Time.KnownAsync(cancellation).ConfigureAwait(false);
                }

                messages.Add(Show(tree, names[i], MessageContent.Of(names[i], message), delivery, state));
            }
        }

        return messages;
    }

    private SeenMessage Show(QueueTree tree, MessageName name, MessageContent content, DeliveryRecord? delivery, MessageState? state) =>
        new(
            DeliveryId.MessageId(tree.Life, name),
            state ?? DeliveryRecord.StateOf(delivery),
            content.Body,
            name.Priority,
            delivery?.DeliveryCount ?? 0,
            DateTimeOffset.FromUnixTimeMilliseconds(content.EnqueuedAtMs)
        )
        {
            GroupId = content.GroupId,
            AvailableAt = delivery is { State: DeliveryState.Delayed }
                ? DateTimeOffset.FromUnixTimeMilliseconds(services.Time.WallMs + Math.Max(0, delivery.DueAt - services.Time.Now))
                : null,
            Deliveries = delivery?.Deliveries ?? [],
        };
}
