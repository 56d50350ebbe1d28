using System.Diagnostics;
using LockService.Recipes.Queueing.Deliveries;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Dequeueing;

/// <summary>Leases messages, all or none, and hands them over to the callers for which they were taken.</summary>
internal sealed class Leasing(QueueServices services, DeliveryMoves moves)
{
    /// <summary>Bytes of bodies in one answer, unless a single message has more; what is beyond goes back.</summary>
    private const long MaxAnswerBytes = 4 * 1024 * 1024;

    internal async Task<LeasingResult> TryLeaseAsync(KnownTail tail, List<TakenMessage> taken)
    {
        QueueTree tree = tail.Tree;
        using Activity? activity = Tracing.StartShared("lease", taken.Select(message => message.For.Caller).Distinct());
        // Messages never change, so that their contents can be read while the leases are on their way.
        Task<Contents> reading = ReadAsync(tree, taken);
        CommitResult result;
        try
        {
            result = await moves
                .MoveAsync(
                    tree,
                    [.. taken.Select(message => new DeliveryMove(message.Seen, message.Record))],
                    unit => AddRecords(unit, taken),
                    unclaimed: committed => _ = GiveBackAsync(tree, taken.Where(IsForNobody)),
                    services.Lanes.NewDeadline(),
                    CancellationToken.None,
                    tail.Record.Pauses
                )
                .ConfigureAwait(false);
        }
        catch (CoordinationException e)
        {
            // Callers for which nothing was to be taken go on waiting.
            taken.ForEach(message => message.For.TrySetException(e));
            return LeasingResult.Unsettled;
        }

        if (result.Committed)
        {
            HandOver(tree, taken, await reading.ConfigureAwait(false));
            return LeasingResult.Leased;
        }

        if (result.Part is not null && taken.Find(message => message.For.Record == result.Part) is { } repeated)
        {
            // The request was carried out before. The caller is told that outcome, not this one.
            repeated.For.TrySetResult([]);
            return LeasingResult.Repeated;
        }

        return LeasingResult.Refused;
    }

    private static void AddRecords(AtomicWrite unit, List<TakenMessage> taken)
    {
        foreach (
            IGrouping<PendingDequeue, TakenMessage> share in taken
                .Where(message => message.For.Record is not null)
                .GroupBy(message => message.For)
        )
        {
            share.Key.Record!.AddTo(unit, QueueOutcome.Of(share.Select(message => message.Id.ToLeaseId())));
        }
    }

    private async Task<Contents> ReadAsync(QueueTree tree, List<TakenMessage> taken)
    {
        var found = taken
            .Where(message => message.Seen.Content is not null)
            .ToDictionary(message => message.Seen.Name, message => message.Seen.Content!);
        MessageName[] missing = [.. taken.Select(message => message.Seen.Name).Where(name => !found.ContainsKey(name))];
        if (missing.Length == 0)
        {
            return new Contents(found, null);
        }

        try
        {
            NodeData?[] read = await services
                .Store.ReadAsync(
                    (client, token) => services.Reads.GetBodiesAsync(client, missing.Select(tree.Message), token),
                    CancellationToken.None
                )
                .ConfigureAwait(false);
            for (int i = 0; i < missing.Length; i++)
            {
                if (read[i] is { } node)
                {
                    found.Add(missing[i], MessageContent.Of(missing[i], node));
                }
            }

            return new Contents(found, null);
        }
        catch (CoordinationException e)
        {
            return new Contents(found, e);
        }
    }

    /// <summary>Answers the callers. The messages of a caller that has left go back.</summary>
    private void HandOver(QueueTree tree, List<TakenMessage> taken, Contents contents)
    {
        if (contents.Failure is { } failure)
        {
            _ = GiveBackAsync(tree, taken.Where(IsForNobody));
            taken.ForEach(message =>
                message.For.TrySetException(
                    IsForNobody(message)
                        ? failure
                        : new EffectUnknownException("The messages were leased, but could not be read in time.", failure)
                )
            );
            return;
        }

        foreach (IGrouping<PendingDequeue, TakenMessage> share in taken.GroupBy(message => message.For))
        {
            var messages = new List<LeasedMessage>();
            var surplus = new List<TakenMessage>();
            long bytes = 0;
            foreach (TakenMessage message in share)
            {
                // A body is missing only if it was removed by hand.
                if (contents.Found.GetValueOrDefault(message.Seen.Name) is { } content)
                {
                    bytes += content.Body.Length;
                    if (bytes > MaxAnswerBytes && messages.Count > 0)
                    {
                        surplus.Add(message);
                    }
                    else
                    {
                        messages.Add(LeasedMessage.Of(message.Id, content, message.Record.DeliveryCount, message.For.Lease));
                        services.Metrics.Delivered(
                            message.Record.DeliveryCount,
                            TimeSpan.FromMilliseconds(services.Time.WallMs - content.EnqueuedAtMs)
                        );
                    }
                }
            }

            _ = GiveBackAsync(tree, share.Key.TrySetResult(messages) ? surplus : share.Where(IsForNobody));
        }
    }

    /// <summary>Returns messages that no caller has seen. What cannot be returned now comes back when its lease ends.</summary>
    private async Task GiveBackAsync(QueueTree tree, IEnumerable<TakenMessage> messages)
    {
        DeliveryMove[] back =
        [
            .. from message in messages
            let before = message.Seen.Delivery?.Record ?? new DeliveryRecord { State = DeliveryState.Returned }
            select new DeliveryMove(
                new DeliveryMove(message.Seen, message.Record).After,
                before with
                {
                    LeadsGroup = message.Record.LeadsGroup,
                }
            ),
        ];
        try
        {
            if (back.Length > 0)
            {
                await moves.TryMoveAsync(tree, back, CancellationToken.None).ConfigureAwait(false);
            }
        }
        catch (CoordinationException)
        {
            // The lease is being timed.
        }
    }

    /// <summary>
    /// Whether the message is lost to its caller once that has left. A caller with a key may ask again, and is then told of the very same leases.
    /// </summary>
    private static bool IsForNobody(TakenMessage message) => message.For.Record is null;

    /// <summary>The contents of messages.</summary>
    /// <param name="Found">Those that were known or read.</param>
    /// <param name="Failure">Why not all could be read; null if they could.</param>
    private sealed record Contents(Dictionary<MessageName, MessageContent> Found, CoordinationException? Failure);
}

/// <summary>What became of an attempt to lease messages.</summary>
internal enum LeasingResult
{
    /// <summary>They are leased, and handed over.</summary>
    Leased,

    /// <summary>Nothing was done: one of the messages was taken elsewhere, or is gone, or the queue is.</summary>
    Refused,

    /// <summary>Nothing was done: the request of one of the callers had been carried out before. It is answered.</summary>
    Repeated,

    /// <summary>It is not known. The callers were told that it failed; messages that were leased all the same go back by themselves.</summary>
    Unsettled,
}
