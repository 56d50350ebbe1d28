using System.Runtime.CompilerServices;
using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Idempotency;
using LockService.Store.Instances;

namespace LockService.Recipes.Queues.Administration;

/// <summary>Redrives or purges many messages, about one segment's worth at a time.</summary>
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
    /// <summary>The most segments in one step. If they are full, three folders of each still fit into one reply.</summary>
    private const int MaxSegmentsAtOnce = 24;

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

        selection.Names = messageIds?.Select(id => DeliveryId.MessageOf(selection.Tree.Incarnation, id)).OfType<MessageName>().ToHashSet();
        return await ChangeAsync(selection, Redrive, AddAllAsync, record, cancellationToken);

        DeliveryTransition Redrive(ReadyMessage dead) =>
            new(dead, dead.Delivery!.Record.Restarted(TimeSpan.Zero, now: 0, sharedClock.WallMs));

        async Task AddAllAsync(SegmentName[] segments, BulkWriter writes)
        {
            await foreach (ReadyMessage[] messages in FindAsync(selection, segments, record, cancellationToken))
            {
                await writes.AddAsync(messages.Select(Redrive), cancellationToken);
            }
        }
    }

    /// <summary>Deletes the messages that are in a state when their segment is read.</summary>
    /// <returns>The number of messages affected; null if the queue does not exist.</returns>
    internal async Task<long?> PurgeAsync(
        QueueTailCache tailCache,
        MessageState? state,
        string? asOf,
        IdempotencyRecord? record,
        CancellationToken cancellationToken
    )
    {
        if (await SelectAsync(tailCache, state, asOf) is not { } selection)
        {
            return null;
        }

        return await DeleteAsync(selection, record, cancellationToken);
    }

    /// <summary>Deletes the messages of a group that are in a state when their segment is read.</summary>
    /// <returns>Null if the queue does not exist.</returns>
    internal async Task<GroupPurgeResult?> PurgeGroupAsync(
        QueueTailCache tailCache,
        string groupId,
        MessageState? state,
        string? asOf,
        IdempotencyRecord? record,
        CancellationToken cancellationToken
    )
    {
        if (await SelectAsync(tailCache, state, asOf) is not { } selection)
        {
            return null;
        }

        selection.Group = MessageName.GroupOf(groupId);
        long purged = await DeleteAsync(selection, record, cancellationToken);
        return new GroupPurgeResult(purged, selection.Leased);
    }

    private Task<long> DeleteAsync(MessageSelection selection, IdempotencyRecord? record, CancellationToken cancellationToken)
    {
        return ChangeAsync(selection, Delete, AddAllAsync, record, cancellationToken);

        static DeliveryTransition Delete(ReadyMessage message) => new(message, null);

        // A purge of dead letters deletes nothing that could be delivered, and needs no second pass.
        bool IsDeferred(ReadyMessage message) => message.BlocksGroup && selection.State != MessageState.Dead;

        async Task AddAllAsync(SegmentName[] segments, BulkWriter writes)
        {
            // Every message can block a group, so keep only the segments in memory.
            List<SegmentName> withBlockers = [];
            await foreach (ReadyMessage[] messages in FindAsync(selection, [.. segments.Reverse()], record, cancellationToken))
            {
                await writes.AddAsync(messages.Where(message => !IsDeferred(message)).Reverse().Select(Delete), cancellationToken);
                withBlockers.AddRange(messages.Where(IsDeferred).Select(message => message.Name.Segment).Distinct());
            }

            await foreach (ReadyMessage[] messages in FindAsync(selection, [.. withBlockers], record, cancellationToken))
            {
                await writes.AddAsync(messages.Where(IsDeferred).Select(Delete), cancellationToken);
            }
        }
    }

    /// <returns>Null if the queue does not exist.</returns>
    private async Task<MessageSelection?> SelectAsync(QueueTailCache tailCache, MessageState? state, string? asOf)
    {
        if (await tailCache.ReadAndCacheAsync(store.Znodes.NewDeadline()) is not { Tree: var tree } tail)
        {
            return null;
        }

        // Even without a moment, leave the messages alone that are enqueued from now on. No client can have meant them.
        QueueMoment moment = asOf is null
            ? new QueueMoment(tree.Incarnation, long.MaxValue, tail.Record.Next)
            : QueueMoment.Parse(asOf, tree);
        return new MessageSelection(tree, state, moment);
    }

    /// <summary>Passes the segments that can have selected messages to <paramref name="addAll"/>, in delivery order.</summary>
    private async Task<long> ChangeAsync(
        MessageSelection selection,
        Func<ReadyMessage, DeliveryTransition> change,
        Func<SegmentName[], BulkWriter, Task> addAll,
        IdempotencyRecord? record,
        CancellationToken cancellationToken
    )
    {
        QueueTree tree = selection.Tree;
        SegmentName[] segments = await store.ReadAsync(tree, (reader, token) => reader.ListAsync(selection.Root, token), cancellationToken);
        var writes = new BulkWriter(deliveries, tree, writer.SafeBytes, record, OutcomeOf, DecideAgainAsync);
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

        byte[] OutcomeOf(long count) =>
            selection.Group is null ? QueueOutcomeSerializer.OfCounts(count) : QueueOutcomeSerializer.OfCounts(count, selection.Leased);

        async Task<DeliveryTransition[]> DecideAgainAsync(MessageName[] changed)
        {
            // A changed message without a delivery record has been deleted.
            var found = await store.ReadAsync(tree, (reader, token) => reader.WithDeliveriesAsync(changed, token), cancellationToken);
            return [.. selection.Confirm([.. found.Where(message => message.Delivery is not null)]).Select(change)];
        }
    }

    /// <summary>Reads the selected messages of the segments in steps. The messages of each step are in delivery order.</summary>
    /// <remarks>
    /// A group's messages can be spread over hundreds of segments, so one segment for each round trip is too slow. But messages that are read
    /// long before their write are likely to conflict. So a step lists twice as many segments as the step before it, until it finds a
    /// segment's worth of messages.
    /// </remarks>
    private async IAsyncEnumerable<ReadyMessage[]> FindAsync(
        MessageSelection selection,
        SegmentName[] segments,
        IdempotencyRecord? record,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        int width = 1;
        int next = 0;
        while (next < segments.Length && record?.Collided != true)
        {
            SegmentName[] listed = [.. segments.Skip(next).Take(width)];
            (ReadyMessage[] messages, int used) = await store.ReadAsync(
                selection.Tree,
                (reader, token) => ReadStepAsync(selection, reader, listed, token),
                cancellationToken
            );
            yield return messages;
            next += used;
            bool isFull = used < listed.Length || messages.Length >= SegmentName.Size;
            width = isFull ? Math.Max(1, used / 2) : Math.Min(2 * width, MaxSegmentsAtOnce);
        }
    }

    /// <summary>Lists segments, and reads the selected messages of as many of them as have a segment's worth together.</summary>
    private async Task<(ReadyMessage[] Messages, int UsedSegments)> ReadStepAsync(
        MessageSelection selection,
        QueueReader reader,
        SegmentName[] segments,
        CancellationToken cancellationToken
    )
    {
        SegmentContent[] contents = await reader.ReadAsync(segments, selection.Folders, (_, _) => SegmentName.Size, cancellationToken);
        List<(MessageName Name, bool HasRecord)> candidates = [];
        int used = 0;
        while (used < contents.Length && candidates.Count < SegmentName.Size)
        {
            SegmentContent content = contents[used++];
            selection.NoteLeased(content.On(QueueFolder.Leased));
            candidates.AddRange(selection.Candidates(content).Select(name => (name, selection.HasRecord(content, name))));
        }

        long now = await ttls.ObserveAsync(selection.Tree, candidates.Select(candidate => candidate.Name), cancellationToken);
        ILookup<bool, MessageName> names = candidates
            .Where(candidate => !candidate.Name.HasExpired(now))
            .ToLookup(candidate => candidate.HasRecord, candidate => candidate.Name);

        // The write checks that a message without a delivery record still has none.
        ReadyMessage[] messages =
        [
            .. names[false].Select(name => new ReadyMessage(name, null)),
            .. await reader.WithDeliveriesAsync([.. names[true]], cancellationToken),
        ];
        return ([.. selection.Confirm(messages).OrderBy(message => message.Name, MessageName.DeliveryOrder)], used);
    }
}
