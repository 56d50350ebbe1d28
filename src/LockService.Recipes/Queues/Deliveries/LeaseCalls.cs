using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Deliveries;

/// <summary>
/// What the holders of leases do with them: acknowledge, give back, extend. All leases of a call that still hold their messages are served in one
/// unit; the caller is told which ones are lost.
/// </summary>
internal sealed class LeaseCalls(KnownQueue queue, QueueServices services, DeliveryMoves moves)
{
    /// <summary>Makes of the messages on leases what is to be next, or removes them if that is null.</summary>
    /// <returns>The leases that were lost before, in the order given.</returns>
    internal async Task<IReadOnlyList<string>> ServeAsync(
        IReadOnlyList<string> leaseIds,
        Func<DeliveryRecord, QueueSettings, DeliveryRecord?> next,
        OutcomeRecord? record,
        Deadline deadline,
        CancellationToken cancellation
    )
    {
        DeliveryId[] wanted = [.. leaseIds.Select(DeliveryId.Parse).OfType<DeliveryId>().Distinct()];
        for (bool trusting = true; ; trusting = false)
        {
            KnownTail? tail = await FindAsync(wanted, trusting, deadline).ConfigureAwait(false);
            IReadOnlyDictionary<DeliveryId, SeenDelivery> held = tail is null
                ? new Dictionary<DeliveryId, SeenDelivery>()
                : await FindHeldAsync(tail.Tree, wanted, trusting, deadline).ConfigureAwait(false);
            IReadOnlyList<string> lost = [.. leaseIds.Where(leaseId => DeliveryId.Parse(leaseId) is not { } id || !held.ContainsKey(id))];
            if (held.Count == 0)
            {
                return lost;
            }

            CommitResult result = await moves
                .MoveAsync(
                    tail!.Tree,
                    [.. held.Values.Select(delivery => new DeliveryMove(delivery, next(delivery.Record, tail.Record.Settings)))],
                    unit => record?.AddTo(unit, QueueOutcome.Of(lost)),
                    null,
                    deadline,
                    cancellation
                )
                .ConfigureAwait(false);
            if (result.Committed || result.Part is not null)
            {
                // If the record was refused, the request was carried out before. The caller is then told that outcome, not this one.
                return lost;
            }

            // One of the leases has ended, or the queue was removed.
        }
    }

    /// <summary>What the acknowledgement of messages is, as a part of a change of several resources.</summary>
    /// <param name="leaseIds">All leases that may be acknowledged in it.</param>
    internal AckPart NewPart(IReadOnlyList<string> leaseIds) => new(queue.Name, services, moves, async deadline =>
        {
            DeliveryId[] wanted = [.. leaseIds.Select(DeliveryId.Parse).OfType<DeliveryId>().Distinct()];
            KnownTail? tail = await FindAsync(wanted, trusting: false, deadline).ConfigureAwait(false);
            return tail is null
                ? null
                : (tail.Tree, await FindHeldAsync(tail.Tree, wanted, trusting: false, deadline).ConfigureAwait(false));
        });

    /// <summary>
    /// Answers a dequeue again: the same messages on the same leases. The caller counts the leases from the repetition on, so they are extended first;
    /// those that have ended meanwhile are left out.
    /// </summary>
    internal async Task<IReadOnlyList<LeasedMessage>> RepeatAsync(IReadOnlyList<string> leaseIds, TimeSpan lease, Deadline deadline)
    {
        // The caller may have got the first answer, and have extended a lease since: it never gets shorter.
        IReadOnlyList<string> lost = await ServeAsync(
                leaseIds,
                (record, _) => record with { LeaseMs = Math.Max(record.LeaseMs, (long)lease.TotalMilliseconds) },
                null,
                deadline,
                CancellationToken.None
            )
            .ConfigureAwait(false);
        DeliveryId[] held = [.. leaseIds.Except(lost).Select(DeliveryId.Parse).OfType<DeliveryId>()];
        if (held.Length == 0 || queue.Tail is not { } tail)
        {
            return [];
        }

        var batch = new ReadBatch();
        Array.ForEach(held, id => batch.GetData(tail.Tree.Message(id.Message)).GetData(tail.Tree.Delivery(id.Message)));
        ReadBatchResult read = await services
            .Store.ReadAsync((client, token) => client.ReadAsync(batch, token), deadline)
            .ConfigureAwait(false);
        var messages = new List<LeasedMessage>();
        for (int i = 0; i < held.Length; i++)
        {
            if (read.Data(2 * i) is { } message && SeenDelivery.From(held[i].Message, read.Data((2 * i) + 1)) is { } delivery)
            {
                messages.Add(LeasedMessage.Of(held[i], MessageContent.Of(held[i].Message, message), delivery.Record.DeliveryCount, lease));
            }
        }

        return messages;
    }

    /// <summary>
    /// Which of the leases still hold their messages. Those that this instance knows need not be read, if it is to trust that: a condition must prove
    /// them then.
    /// </summary>
    private async Task<IReadOnlyDictionary<DeliveryId, SeenDelivery>> FindHeldAsync(
        QueueTree tree,
        IReadOnlyList<DeliveryId> wanted,
        bool trusting,
        Deadline deadline
    )
    {
        var held = new Dictionary<DeliveryId, SeenDelivery>();
        var unknown = new List<DeliveryId>();
        foreach (DeliveryId id in wanted.Where(id => id.Life == tree.Life))
        {
            if (
                trusting
                && services.Leases.Known(tree.Delivery(id.Message)) is { Content: DeliveryRecord record } known
                && record.Secret == id.Secret
            )
            {
                held.Add(id, new SeenDelivery(id.Message, known.Version, record));
            }
            else
            {
                unknown.Add(id);
            }
        }

        if (unknown.Count > 0)
        {
            NodeData?[] found = await services
                .Store.ReadAsync(
                    (client, token) =>
                        services.Reads.GetDataAsync(client, [.. unknown.Select(id => tree.Delivery(id.Message))], latest: true, token),
                    deadline
                )
                .ConfigureAwait(false);
            foreach ((DeliveryId id, NodeData? node) in unknown.Zip(found))
            {
                if (
                    SeenDelivery.From(id.Message, node) is { Record.State: DeliveryState.Leased } delivery
                    && delivery.Record.Secret == id.Secret
                )
                {
                    held.Add(id, delivery);
                }
            }
        }

        return held;
    }

    /// <summary>The queue, if it has the life that a lease was granted in. One that is known is not looked up: the unit proves that it is there.</summary>
    private async Task<KnownTail?> FindAsync(DeliveryId[] wanted, bool trusting, Deadline deadline)
    {
        if (wanted.Length == 0)
        {
            return null;
        }

        return trusting && queue.Tail is { } known && Array.Exists(wanted, id => id.Life == known.Tree.Life)
            ? known
            : await queue.FindAsync(deadline).ConfigureAwait(false);
    }
}
