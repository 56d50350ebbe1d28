using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Batching;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Administration;

/// <summary>An operator's changes to one message: a new delay, a new priority, the end of a delivery, or deletion.</summary>
/// <remarks>
/// Each change can be conditional on the message's version (<see cref="VersionedDelivery.VersionOf"/>). Its write checks the delivery
/// znode that was compared, so the message cannot change in between.
/// </remarks>
internal sealed class MessageEditor(
    QueueTransactions transactions,
    DeliveryLifecycle deliveries,
    QueueWriter writer,
    TtlTimers ttls,
    QueueStore store,
    SharedClock sharedClock
)
{
    /// <summary>Changes the delay or the priority of a message that is not leased. A null argument keeps the current value.</summary>
    /// <returns>The result, and the message's id afterwards. A new priority gives the message a new id.</returns>
    internal Task<(MessageChangeResult Change, string MessageId)> ChangeAsync(
        QueueTailCache tailCache,
        Func<ExclusiveAccess> pauseEnqueues,
        string messageId,
        string? version,
        TimeSpan? delay,
        int? priority,
        IdempotencyRecord? record,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        if (priority is null)
        {
            return transactions.ChangeMessagesAsync(tailCache.Pointer, _ => PlanAsync(), deadline, cancellationToken);
        }

        // A new priority needs a new message number, and assigning a number writes the queue's tail znode.
        return transactions.ChangeTailAsync(tailCache.Pointer, pauseEnqueues, PlanAsync, deadline, cancellationToken);

        async Task<QueuePlan<(MessageChangeResult, string)>> PlanAsync()
        {
            if (await FindAsync(tailCache, messageId, version, deadline) is not (VersionedTail tail, ReadyMessage message))
            {
                return new((MessageChangeResult.NotFound, messageId));
            }

            DeliveryRecord before = message.Delivery?.Record ?? new DeliveryRecord { State = DeliveryState.Returned };
            if (before.State == DeliveryState.Leased)
            {
                return new((MessageChangeResult.Leased, messageId));
            }

            DeliveryRecord after = await WithDelayAsync(before, delay, cancellationToken);

            // A dead letter that has let its group continue cannot be a retry, because it must queue within its group again.
            if (after is { State: DeliveryState.Delayed, Deliveries: not null } && (message.Name.Group is null || after.BlocksGroup))
            {
                after = after with { IsRetry = true };
            }

            if (priority is { } newPriority && newPriority != message.Name.Priority)
            {
                return await PlanNewPriorityAsync(tailCache, tail, message, newPriority, after, record, deadline);
            }

            if (message.Delivery is null && after.State == DeliveryState.Returned)
            {
                // The message is already ready.
                return new((MessageChangeResult.Done, messageId));
            }

            return deliveries.Plan((MessageChangeResult.Done, messageId), tail.Tree, [new DeliveryTransition(message, after)], write =>
                record?.AddTo(write, QueueOutcomeSerializer.Of([messageId]))
            );
        }
    }

    /// <summary>Deletes a message. A leased message is deleted only if <paramref name="isForced"/> is true.</summary>
    internal Task<MessageChangeResult> RemoveAsync(
        QueueTailCache tailCache,
        string messageId,
        string? version,
        bool isForced,
        IdempotencyRecord? record,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        return transactions.ChangeMessagesAsync(tailCache.Pointer, _ => PlanAsync(), deadline, cancellationToken);

        async Task<QueuePlan<MessageChangeResult>> PlanAsync()
        {
            if (await FindAsync(tailCache, messageId, version, deadline) is not (VersionedTail tail, ReadyMessage message))
            {
                return new(MessageChangeResult.NotFound);
            }

            if (message.Delivery is { Record.State: DeliveryState.Leased } && !isForced)
            {
                return new(MessageChangeResult.Leased);
            }

            return deliveries.Plan(MessageChangeResult.Done, tail.Tree, [new DeliveryTransition(message, null)], write =>
                record?.AddTo(write, QueueOutcomeSerializer.Of([]))
            );
        }
    }

    /// <summary>Revokes the lease of the delivery with the given version. If <paramref name="isForced"/>, the delivery also fails.</summary>
    /// <returns>False if the message does not exist.</returns>
    internal Task<bool> RevokeAsync(
        QueueTailCache tailCache,
        string messageId,
        string version,
        bool isForced,
        IdempotencyRecord? record,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        return transactions.ChangeMessagesAsync(tailCache.Pointer, _ => PlanAsync(), deadline, cancellationToken);

        async Task<QueuePlan<bool>> PlanAsync()
        {
            if (await FindAsync(tailCache, messageId, version, deadline) is not (VersionedTail tail, ReadyMessage message))
            {
                return new(false);
            }

            if (message.Delivery is not { Record.State: DeliveryState.Leased } leased)
            {
                throw new QueueChangedException("The message is not leased, so it has no delivery to revoke. Nothing was changed.");
            }

            DeliveryRecord after = leased.Record.Revoked();
            if (isForced)
            {
                await sharedClock.EnsureSynchronizedAsync(cancellationToken);
                after = after.Ended(tail.Record.Settings, DeliveryEnd.Failed, reason: null, delay: null, sharedClock.Latest);
            }

            // Every write of the record restarts its lease, so a second revocation must not write it.
            DeliveryTransition[] transitions =
                after == leased.Record ? [] : [new DeliveryTransition(leased, after).OrRemovalIfExpired(sharedClock.Now)];
            return deliveries.Plan(true, tail.Tree, transitions, write => record?.AddTo(write, QueueOutcomeSerializer.Of([])));
        }
    }

    /// <returns>Null if the message does not exist, or if its TTL has expired and it is not leased.</returns>
    /// <exception cref="QueueChangedException">The message has another version than the given one.</exception>
    private async Task<(VersionedTail Tail, ReadyMessage Message)?> FindAsync(
        QueueTailCache tailCache,
        string messageId,
        string? version,
        Deadline deadline
    )
    {
        VersionedTail? tail = await tailCache.ReadAndCacheAsync(deadline);
        if (tail is null || DeliveryId.MessageOf(tail.Tree.Incarnation, messageId) is not { } name)
        {
            return null;
        }

        (bool exists, VersionedDelivery? delivery) = await store.Znodes.InSessionAsync(
            async (session, token) =>
            {
                Task<Stat?> message = session.Direct.ExistsAsync(tail.Tree.Message(name), Freshness.Session, token).MayBeAbandoned();
                NodeData? found = await session.Direct.GetDataAsync(tail.Tree.Delivery(name), Freshness.Session, token);
                return (await message is not null, VersionedDelivery.From(name, found));
            },
            deadline
        );
        long now = await ttls.ObserveAsync(tail.Tree, [name], CancellationToken.None);
        bool hasExpired = name.HasExpired(now) && delivery?.Record.State != DeliveryState.Leased;
        if (!exists || hasExpired)
        {
            return null;
        }

        if (version is not null && version != VersionedDelivery.VersionOf(delivery))
        {
            throw new QueueChangedException(
                "The message no longer has the given version: its state or its delivery has changed. Nothing was changed. Read the message again."
            );
        }

        return (tail, new ReadyMessage(name, delivery));
    }

    private async Task<DeliveryRecord> WithDelayAsync(DeliveryRecord before, TimeSpan? delay, CancellationToken cancellationToken)
    {
        if (delay == TimeSpan.Zero)
        {
            return before.Restarted(TimeSpan.Zero, now: 0, sharedClock.WallMs);
        }

        if (delay is null && before.State != DeliveryState.Delayed)
        {
            return before;
        }

        await sharedClock.EnsureSynchronizedAsync(cancellationToken);
        long now = sharedClock.Latest;
        return before.Restarted(delay ?? TimeSpan.FromMilliseconds(Math.Max(1, before.DueAt - now)), now, sharedClock.WallMs);
    }

    /// <summary>
    /// Plans a priority change. The priority is part of the message's znode name, which cannot change, so the write deletes the message and
    /// creates a copy with the same body and history.
    /// </summary>
    private async Task<QueuePlan<(MessageChangeResult, string)>> PlanNewPriorityAsync(
        QueueTailCache tailCache,
        VersionedTail tail,
        ReadyMessage message,
        int priority,
        DeliveryRecord delivery,
        IdempotencyRecord? record,
        Deadline deadline
    )
    {
        QueueTree tree = tail.Tree;
        NodeData?[] body = await store.ReadAsync(tree, (reader, token) => reader.ReadBodiesAsync([message.Name], token), deadline);
        long[] next = [.. tail.Record.Next];
        MessageName name = message.Name with { Priority = priority, Number = next[priority], Nonce = MessageName.NewNonce() };
        next[priority]++;
        string id = DeliveryId.MessageId(tree.Incarnation, name);

        // A deduplication key stores the id that the message had when it was enqueued, and would not find the message under its new id. So
        // the write also stores a forwarding znode, which maps the original id to the current id.
        string firstId = delivery.FirstId ?? DeliveryId.MessageId(tree.Incarnation, message.Name);
        string forwardingPath = Deduplication.PathOfMoved(tree, firstId);
        DeliveryTransition[] transitions = [new(message, null), new(name, null, delivery with { FirstId = firstId })];
        var after = VersionedTail.AfterWrite(tree, tail, tail.Record with { Next = next });
        return new(
            (MessageChangeResult.Done, id),
            write =>
            {
                writer.AddTail(write, tail, after);
                writer.AddCreation(write, tree.Message(name), body[0]?.Data ?? default);
                deliveries.AddTo(write, tree, transitions);
                if (delivery.FirstId is null)
                {
                    writer.AddCreation(write, forwardingPath, Deduplication.DataOf(id, expiresAt: 0));
                }
                else
                {
                    write.Touch(forwardingPath, Deduplication.DataOf(id, expiresAt: 0));
                }

                record?.AddTo(write, QueueOutcomeSerializer.Of([id]));
            },
            written =>
            {
                tailCache.Update(after);
                deliveries.OnCommitted(tree, transitions, written);
            }
        );
    }
}
