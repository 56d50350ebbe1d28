using System.Globalization;
using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Queueing.Deliveries;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Queueing.Upkeep;

/// <summary>
/// Changes of many messages: dead letters are put back, messages are purged. The first ones first, in units of bounded size; the record of the request is
/// created with the last of them, since a repetition before that does the rest.
/// </summary>
internal sealed class BacklogChanges(KnownQueue queue, QueueServices services, DeliveryMoves moves)
{
    /// <summary>Messages that share a unit; four operations each.</summary>
    private const int MovedAtOnce = 45;

    /// <summary>Makes dead letters ready again, at their old places and as if never delivered.</summary>
    /// <param name="messageIds">Which; null for all.</param>
    /// <param name="max">The most.</param>
    /// <param name="record">What is created along with the last of them.</param>
    /// <param name="cancellation">Stops.</param>
    /// <returns>How many; null if there is no such queue.</returns>
    internal Task<long?> RedriveAsync(IReadOnlyList<string>? messageIds, long max, OutcomeRecord? record, CancellationToken cancellation) =>
        ChangeAsync([MessageState.Dead], messageIds, max, dead => dead!.Restarted(TimeSpan.Zero, now: 0), record, cancellation);

    /// <summary>Removes the messages that are in some states when it is their turn.</summary>
    /// <returns>How many; null if there is no such queue.</returns>
    internal Task<long?> PurgeAsync(MessageState[] states, OutcomeRecord? record, CancellationToken cancellation) =>
        ChangeAsync(states, messageIds: null, long.MaxValue, _ => null, record, cancellation);

    private async Task<long?> ChangeAsync(
        MessageState[] states,
        IReadOnlyList<string>? messageIds,
        long max,
        Func<DeliveryRecord?, DeliveryRecord?> next,
        OutcomeRecord? record,
        CancellationToken cancellation
    )
    {
        if (await queue.FindAsync(services.Lanes.NewDeadline()).ConfigureAwait(false) is not { Tree: var tree })
        {
            return null;
        }

        HashSet<MessageName>? wanted = messageIds?.Select(id => DeliveryId.MessageOf(tree.Life, id)).OfType<MessageName>().ToHashSet();
        Shelf shelf = states is [MessageState.Dead] ? Shelf.Dead : Shelf.Messages;
        long done = 0;
        try
        {
            DeliveryMove[] last = [];
            foreach (
                SegmentName segment in await QueueReader
                    .RunAsync(services, tree, (reader, token) => reader.ListAsync(shelf, token), cancellation)
                    .ConfigureAwait(false)
            )
            {
                if (wanted?.Any(name => name.Segment == segment) == false)
                {
                    continue;
                }

                IEnumerable<DeliveryMove> found = (
                    await QueueReader
                        .RunAsync(services, tree, (reader, token) => FindAsync(reader, segment, states, token), cancellation)
                        .ConfigureAwait(false)
                )
                    .Where(message => wanted?.Contains(message.Name) != false)
                    .Select(message => new DeliveryMove(message, next(message.Delivery?.Record)));
                foreach (DeliveryMove[] some in found.Take((int)Math.Min(SegmentName.Size, max - done - last.Length)).Chunk(MovedAtOnce))
                {
                    await MoveAsync(last).ConfigureAwait(false);
                    last = some;
                }
            }

            if (!await FinishAsync(tree, last, done + last.Length, record, cancellation).ConfigureAwait(false))
            {
                // One of them is no more possible.
                await MoveAsync(last).ConfigureAwait(false);
                last = [];
                await FinishAsync(tree, last, done, record, cancellation).ConfigureAwait(false);
            }

            return done + last.Length;
        }
        catch (CoordinationException e) when (done > 0 && e is StoreUnavailableException or DrainingException)
        {
            // That would say that nothing was done.
            throw new EffectUnknownException(
                $"{done} messages were changed, and perhaps more. Those that are left can be changed by another request.",
                e
            );
        }

        // If one of them is no more possible, the others are made one by one: in their order, and each counts even if the next one fails.
        async Task MoveAsync(DeliveryMove[] some)
        {
            if (some.Length == 0 || await moves.TryMoveAsync(tree, some, cancellation).ConfigureAwait(false))
            {
                done += some.Length;
                return;
            }

            foreach (DeliveryMove move in some)
            {
                done += await moves.TryMoveAsync(tree, [move], cancellation).ConfigureAwait(false) ? 1 : 0;
            }
        }
    }

    /// <summary>Makes the last moves, and the record of the request along with them: from then on a repetition changes nothing, however few there were.</summary>
    /// <returns>False if one of them is no more possible.</returns>
    private async Task<bool> FinishAsync(
        QueueTree tree,
        DeliveryMove[] last,
        long count,
        OutcomeRecord? record,
        CancellationToken cancellation
    )
    {
        if (last.Length == 0 && record is null)
        {
            return true;
        }

        byte[] outcome = QueueOutcome.Of([string.Create(CultureInfo.InvariantCulture, $"{count}")]);
        CommitResult result = await moves
            .MoveAsync(tree, last, unit => record?.AddTo(unit, outcome), null, services.Lanes.NewDeadline(), cancellation)
            .ConfigureAwait(false);
        // If the record was refused, the request was carried out before. The caller is then told that outcome, not this one.
        return result.Committed || result.Part is not null;
    }

    /// <summary>The messages of a segment that are in one of the states, in the order in which they leave.</summary>
    private static async Task<IReadOnlyList<ReadyMessage>> FindAsync(
        QueueReader reader,
        SegmentName segment,
        MessageState[] states,
        CancellationToken cancellation
    )
    {
        SegmentContent content = await reader.ReadAsync(segment, cancellation).ConfigureAwait(false);
        MessageName[] names = [.. states.SelectMany(content.In).Distinct().OrderBy(name => name.Number)];
        Dictionary<MessageName, SeenDelivery> deliveries = (
            await reader.ReadDeliveriesAsync(names, cancellation).ConfigureAwait(false)
        ).ToDictionary(delivery => delivery.Name);
        return
        [
            .. names
                .Select(name => new ReadyMessage(name, deliveries.GetValueOrDefault(name)))
                .Where(message => states.Contains(DeliveryRecord.StateOf(message.Delivery?.Record))),
        ];
    }
}
