using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Queueing.Deliveries;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Upkeep;

/// <summary>Changes of one message by an operator: when and how soon it is delivered, or that it never is.</summary>
internal sealed class MessageChanges(KnownQueue queue, QueueServices services, DeliveryMoves moves)
{
    /// <summary>Gives a message another delay, or another priority and with that another place. A dead letter is delivered again.</summary>
    /// <param name="messageId">The message.</param>
    /// <param name="delay">How long it stays hidden from now on; null for as long as before.</param>
    /// <param name="priority">Its priority; null for the same.</param>
    /// <param name="record">What is created along with it.</param>
    /// <param name="deadline">When to give up.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>What became of it, and the message's id after it.</returns>
    internal async Task<(MessageChange Change, string MessageId)> ChangeAsync(
        string messageId,
        TimeSpan? delay,
        int? priority,
        OutcomeRecord? record,
        Deadline deadline,
        CancellationToken cancellation
    )
    {
        // Another place needs another number.
        using IDisposable? turn = priority is null ? null : await queue.TakeTurnAsync(deadline).ConfigureAwait(false);
        return await RunAsync(
                messageId,
                isForced: false,
                async (tail, seen) =>
                {
                    DeliveryRecord before = seen.Delivery?.Record ?? new DeliveryRecord { State = DeliveryState.Returned };
                    DeliveryRecord to = await DelayAsync(before, delay, cancellation).ConfigureAwait(false);
                    if (priority is { } wanted && wanted != seen.Name.Priority)
                    {
                        return await MoveAsync(tail, seen, wanted, to, record, deadline, cancellation).ConfigureAwait(false);
                    }

                    if (seen.Delivery is null && to.State == DeliveryState.Returned)
                    {
                        // It is as wanted.
                        return (null, messageId);
                    }

                    CommitResult result = await moves
                        .MoveAsync(
                            tail.Tree,
                            [new DeliveryMove(seen, to)],
                            unit => record?.AddTo(unit, QueueOutcome.Of([messageId])),
                            null,
                            deadline,
                            cancellation
                        )
                        .ConfigureAwait(false);
                    return (result, messageId);
                },
                deadline
            )
            .ConfigureAwait(false);
    }

    /// <summary>Removes a message.</summary>
    /// <param name="messageId">The message.</param>
    /// <param name="isForced">Whether also while a consumer has it.</param>
    /// <param name="record">What is created along with it.</param>
    /// <param name="deadline">When to give up.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    internal async Task<MessageChange> RemoveAsync(
        string messageId,
        bool isForced,
        OutcomeRecord? record,
        Deadline deadline,
        CancellationToken cancellation
    ) =>
        (
            await RunAsync(
                    messageId,
                    isForced,
                    async (tail, seen) =>
                        (
                            await moves
                                .MoveAsync(
                                    tail.Tree,
                                    [new DeliveryMove(seen, null)],
                                    unit => record?.AddTo(unit, QueueOutcome.Of([])),
                                    null,
                                    deadline,
                                    cancellation
                                )
                                .ConfigureAwait(false),
                            messageId
                        ),
                    deadline
                )
                .ConfigureAwait(false)
        ).Change;

    private async Task<DeliveryRecord> DelayAsync(DeliveryRecord before, TimeSpan? delay, CancellationToken cancellation)
    {
        if (delay == TimeSpan.Zero || (delay is null && before.State != DeliveryState.Delayed))
        {
            return delay is null ? before : before.Restarted(TimeSpan.Zero, now: 0);
        }

        await services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        long now = services.Time.Now;
        return before.Restarted(delay ?? TimeSpan.FromMilliseconds(Math.Max(1, before.DueAt - now)), now);
    }

    private async Task<(MessageChange Change, string MessageId)> RunAsync(
        string messageId,
        bool isForced,
        Func<KnownTail, ReadyMessage, Task<(CommitResult?, string)>> change,
        Deadline deadline
    )
    {
        while (
            await queue.FindAsync(deadline).ConfigureAwait(false) is { } tail && DeliveryId.MessageOf(tail.Tree.Life, messageId) is { } name
        )
        {
            (bool exists, SeenDelivery? delivery) = await services
                .Store.ReadAsync(
                    async (client, token) =>
                    {
                        Task<Stat?> message = client.ExistsAsync(tail.Tree.Message(name), token).MayBeAbandoned();
                        IEnumerable<SeenDelivery> found = await new QueueReader(services.Reads, client, tail.Tree)
                            .ReadDeliveriesAsync([name], token)
                            .ConfigureAwait(false);
                        return (await message.ConfigureAwait(false) is not null, found.SingleOrDefault());
                    },
                    deadline
                )
                .ConfigureAwait(false);
            if (!exists)
            {
                break;
            }

            if (delivery is { Record.State: DeliveryState.Leased } && !isForced)
            {
                return (MessageChange.Leased, messageId);
            }

            (CommitResult? result, string id) = await change(tail, new ReadyMessage(name, delivery)).ConfigureAwait(false);
            if (result is null || result.Committed || result.Part is not null)
            {
                return (MessageChange.Done, id);
            }

            // Something became of the message in between.
        }

        return (MessageChange.NotFound, messageId);
    }

    /// <summary>A message's priority is a part of its name, which never changes: another message with its body and its history takes its place.</summary>
    private async Task<(CommitResult?, string)> MoveAsync(
        KnownTail tail,
        ReadyMessage seen,
        int priority,
        DeliveryRecord to,
        OutcomeRecord? record,
        Deadline deadline,
        CancellationToken cancellation
    )
    {
        QueueTree tree = tail.Tree;
        NodeData?[] body = await services
            .Store.ReadAsync((client, token) => services.Reads.GetBodiesAsync(client, [tree.Message(seen.Name)], token), deadline)
            .ConfigureAwait(false);
        long[] next = [.. tail.Record.Next];
        MessageName name = seen.Name with { Priority = priority, Number = next[priority]++ };
        string id = DeliveryId.MessageId(tree.Life, name);
        string firstId = to.FirstId ?? DeliveryId.MessageId(tree.Life, seen.Name);
        string moved = Deduplication.PathOfMoved(tree, firstId);
        to = to with { FirstId = firstId };
        DeliveryMove[] both = [new DeliveryMove(seen, null), new DeliveryMove(name, null, to)];
        KnownTail after = null!;
        CommitResult result = await services
            .Writer.CommitAsync(
                () =>
                {
                    AtomicWrite unit = new(tree.Pointer);
                    after = services.Writer.AddTail(unit, tree, tail, tail.Record with { Next = next });
                    services.Writer.AddCreation(unit, tree.Message(name), body[0]?.Data ?? default);
                    moves.AddTo(unit, tree, both);
                    if (seen.Delivery?.Record.FirstId is null)
                    {
                        services.Writer.AddCreation(unit, moved, Deduplication.DataOf(id, expiresAt: 0));
                    }
                    else
                    {
                        unit.Touch(moved, Deduplication.DataOf(id, expiresAt: 0));
                    }

                    record?.AddTo(unit, QueueOutcome.Of([id]));
                    return unit;
                },
                deadline,
                cancellation
            )
            .ConfigureAwait(false);
        if (result.Committed)
        {
            queue.Learn(after);
            moves.TakeIn(tree, both, result);
        }

        return (result, id);
    }
}
