using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Idempotency;
using LockService.Store.Instances;

namespace LockService.Recipes.Queues.Administration;

/// <summary>Redrives or purges many messages, one segment at a time.</summary>
/// <remarks>
/// <para>
/// Consumers can act between two writes, so the order matters. A redrive follows the delivery order. A purge runs against it, so that a
/// consumer never gets a message whose predecessor in its group has just been deleted. And a purge deletes the messages that block their
/// groups last, in a second pass. Otherwise waiting consumers would get the rest of a group that is being cancelled.
/// </para>
/// <para>
/// There is no limit on the number of messages, because a retry could not know how much of such a limit the first attempt had used.
/// </para>
/// </remarks>
internal sealed class BulkMessageEditor(
    DeliveryLifecycle deliveries,
    TtlTimers ttls,
    QueueStore store,
    QueueWriter writer,
    SharedClock sharedClock
)
{
    /// <summary>Makes dead letters ready again, at their original queue positions and with their delivery counts reset.</summary>
    /// <param name="tailCache">The queue.</param>
    /// <param name="messageIds">The dead letters to redrive; null for all.</param>
    /// <param name="asOf">The moment after which changed or new messages are left alone; null for none.</param>
    /// <param name="record">The idempotency record to create with the last write; null for none.</param>
    /// <param name="cancellationToken">Stops the operation. Messages that were already changed stay changed.</param>
    /// <returns>The number of messages affected; null if the queue does not exist.</returns>
    internal async Task<long?> RedriveAsync(
        QueueTailCache tailCache,
        IReadOnlyList<string>? messageIds,
        string? asOf,
        IdempotencyRecord? record,
        CancellationToken cancellationToken
    )
    {
        if (await SelectAsync(tailCache, MessageState.Dead, asOf) is not { } selection)
        {
            return null;
        }

        selection = selection with
        {
            Names = messageIds?.Select(id => DeliveryId.MessageOf(selection.Tree.Incarnation, id)).OfType<MessageName>().ToHashSet(),
        };
        return await ChangeAsync(selection, Redrive, AddAllAsync, record, cancellationToken);

        DeliveryTransition Redrive(ReadyMessage dead) =>
            new(dead, dead.Delivery!.Record.Restarted(TimeSpan.Zero, now: 0, sharedClock.WallMs));

        async Task AddAllAsync(SegmentName[] segments, BulkWriter writes)
        {
            foreach (SegmentName segment in segments.TakeWhile(_ => record?.Collided != true))
            {
                ReadyMessage[] messages = await FindAsync(selection, segment, cancellationToken);
                await writes.AddAsync(messages.Select(Redrive), cancellationToken);
            }
        }
    }

    /// <summary>Deletes the messages of a group, or all messages, that are in a state when their segment is read.</summary>
    /// <returns>The number of messages affected; null if the queue does not exist.</returns>
    internal async Task<long?> PurgeAsync(
        QueueTailCache tailCache,
        MessageState? state,
        string? groupId,
        string? asOf,
        IdempotencyRecord? record,
        CancellationToken cancellationToken
    )
    {
        if (await SelectAsync(tailCache, state, asOf) is not { } selection)
        {
            return null;
        }

        selection = selection with { Group = groupId is null ? null : MessageName.GroupOf(groupId) };
        return await ChangeAsync(selection, Delete, AddAllAsync, record, cancellationToken);

        static DeliveryTransition Delete(ReadyMessage message) => new(message, null);

        // A purge of dead letters deletes nothing that could be delivered, and needs no second pass.
        bool IsDeferred(ReadyMessage message) => message.BlocksGroup && state != MessageState.Dead;

        async Task AddAllAsync(SegmentName[] segments, BulkWriter writes)
        {
            // Every message can block a group, so keep only the segments in memory.
            List<SegmentName> withBlockers = [];
            foreach (SegmentName segment in segments.Reverse().TakeWhile(_ => record?.Collided != true))
            {
                ReadyMessage[] messages = await FindAsync(selection, segment, cancellationToken);
                await writes.AddAsync(messages.Where(message => !IsDeferred(message)).Reverse().Select(Delete), cancellationToken);
                if (messages.Any(IsDeferred))
                {
                    withBlockers.Add(segment);
                }
            }

            foreach (SegmentName segment in withBlockers.TakeWhile(_ => record?.Collided != true))
            {
                ReadyMessage[] messages = await FindAsync(selection, segment, cancellationToken);
                await writes.AddAsync(messages.Where(IsDeferred).Select(Delete), cancellationToken);
            }
        }
    }

    /// <returns>Null if the queue does not exist.</returns>
    private async Task<Selection?> SelectAsync(QueueTailCache tailCache, MessageState? state, string? asOf)
    {
        if (await tailCache.ReadAndCacheAsync(store.NewDeadline()) is not { Tree: var tree } tail)
        {
            return null;
        }

        // Even without a moment, leave the messages alone that are enqueued from now on. No client can have meant them.
        QueueMoment moment = asOf is null
            ? new QueueMoment(tree.Incarnation, long.MaxValue, tail.Record.Next)
            : QueueMoment.Parse(asOf, tree);
        return new Selection(tree, state, moment);
    }

    /// <summary>Passes the segments that can have selected messages to <paramref name="addAll"/>, in delivery order.</summary>
    private async Task<long> ChangeAsync(
        Selection selection,
        Func<ReadyMessage, DeliveryTransition> change,
        Func<SegmentName[], BulkWriter, Task> addAll,
        IdempotencyRecord? record,
        CancellationToken cancellationToken
    )
    {
        QueueTree tree = selection.Tree;
        QueueFolder folder = selection.State == MessageState.Dead ? QueueFolder.Dead : QueueFolder.Messages;
        SegmentName[] segments = await store.ReadAsync(tree, (reader, token) => reader.ListAsync(folder, token), cancellationToken);
        var writes = new BulkWriter(deliveries, tree, writer.SafeBytes, record, DecideAgainAsync);
        try
        {
            await addAll(Array.FindAll(segments, selection.Includes), writes);
            await writes.CompleteAsync(cancellationToken);
            return writes.Count;
        }
        catch (StoreUnavailableException e) when (writes.Count > 0)
        {
            // Earlier writes are already committed, so report an unknown outcome. The original exception would tell the client that nothing
            // was changed.
            throw new OutcomeUnknownException(
                $"At least {writes.Count} messages were changed before the failure. Send the request again to change the rest.",
                e
            );
        }

        async Task<DeliveryTransition[]> DecideAgainAsync(MessageName[] changed)
        {
            // A changed message without a delivery record has been deleted.
            var found = await store.ReadAsync(tree, (reader, token) => reader.WithDeliveriesAsync(changed, token), cancellationToken);
            return [.. found.Where(message => message.Delivery is not null && selection.Includes(message)).Select(change)];
        }
    }

    /// <summary>The selected messages of a segment, in delivery order.</summary>
    private Task<ReadyMessage[]> FindAsync(Selection selection, SegmentName segment, CancellationToken cancellationToken) =>
        store.ReadAsync<ReadyMessage[]>(
            selection.Tree,
            async (reader, token) =>
            {
                SegmentContent content = await reader.ReadAsync(segment, token);
                long now = await ttls.ObserveAsync(selection.Tree, content.On(QueueFolder.Messages), token);

                // Without a state, ignore the markers: a message that changes while the folders are listed can appear in none of them.
                IEnumerable<MessageName> listed = selection.State is { } state ? content.In(state) : content.On(QueueFolder.Messages);
                ILookup<bool, MessageName> names = listed
                    .Where(name => !name.HasExpired(now) && selection.Includes(name))
                    .ToLookup(content.On(QueueFolder.Deliveries).Contains);

                // The write checks that a message without a delivery record still has none.
                IEnumerable<ReadyMessage> messages = names[false]
                    .Select(name => new ReadyMessage(name, null))
                    .Concat(await reader.WithDeliveriesAsync([.. names[true]], token));
                return [.. messages.Where(selection.Includes).OrderBy(message => message.Name.Number)];
            },
            cancellationToken
        );

    /// <summary>The messages that a request means.</summary>
    /// <param name="Tree">The queue.</param>
    /// <param name="State">Their state; null for every state except leased.</param>
    /// <param name="Moment">The moment after which changed or new messages are left alone.</param>
    private sealed record Selection(QueueTree Tree, MessageState? State, QueueMoment Moment)
    {
        /// <summary>The only messages to change; null for any.</summary>
        internal HashSet<MessageName>? Names { get; init; }

        /// <summary>The digest of the only group to change; null for any.</summary>
        internal string? Group { get; init; }

        internal bool Includes(SegmentName segment) => Names?.Any(name => name.Segment == segment) != false;

        internal bool Includes(MessageName name) =>
            Moment.Includes(name) && Names?.Contains(name) != false && (Group is null || name.Group == Group);

        internal bool Includes(ReadyMessage message)
        {
            MessageState state = DeliveryRecord.StateOf(message.Delivery?.Record);
            return state != MessageState.Leased && (State is null || state == State) && (message.Delivery?.Zxid ?? 0) <= Moment.Zxid;
        }
    }
}
