using LockService.Recipes.Leases;
using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Deliveries;

/// <summary>
/// What can become of a message: it is leased, delayed, returned, a dead letter, or gone. A move sets the node of its delivery on the version known
/// and moves its mark. A lease ends by a move, not by the removal of a node.
/// </summary>
/// <param name="services">What the steps share.</param>
/// <param name="returned">
/// Is told, once for each unit, of messages that this instance has made ready again, of those for which their groups wait no more, and of the transaction.
/// </param>
internal sealed class DeliveryMoves(
    QueueServices services,
    Action<QueueTree, IReadOnlyList<ReadyMessage>, IReadOnlyList<MessageName>, long> returned
) : ILeaseKind
{
    /// <summary>Between a look at the version that is timed and what follows from it, no other one may come.</summary>
    private readonly Lock _timing = new();

    public TimeSpan? ReadTtl(NodeData node) =>
        DeliveryRecord.Parse(node.Data) is { State: DeliveryState.Leased } record ? TimeSpan.FromMilliseconds(record.LeaseMs) : null;

    /// <summary>The lease is over.</summary>
    public Task ExpireAsync(ZooKeeperClient client, string path, NodeData node, CancellationToken cancellation) =>
        EndAsync(client, path, node.Stat.Version, DeliveryState.Leased, cancellation);

    /// <summary>The delay is over.</summary>
    internal Task EndDelayAsync(string path, int version, CancellationToken cancellation) =>
        services.Store.ReadAsync(
            async (client, token) =>
            {
                // A delay can be shorter than the time by which this session's server is behind the one through which it was written.
                Task sync = client.SyncAsync(path, token);
                Task end = EndAsync(client, path, version, DeliveryState.Delayed, token);
                await Task.WhenAll(sync, end).ConfigureAwait(false);
                return true;
            },
            cancellation
        );

    /// <summary>Times a lease that was granted or seen.</summary>
    internal void Observe(string path, int version, DeliveryRecord record)
    {
        lock (_timing)
        {
            services.Leases.Observe(path, version, TimeSpan.FromMilliseconds(record.LeaseMs), this, record);
        }
    }

    /// <summary>Makes moves, all or none.</summary>
    /// <returns>Whether they were made; if not, one of them is no more possible.</returns>
    internal async Task<bool> TryMoveAsync(QueueTree tree, IReadOnlyList<DeliveryMove> moves, CancellationToken cancellation) =>
        (await MoveAsync(tree, moves, null, null, services.Lanes.NewDeadline(), cancellation).ConfigureAwait(false)).Committed;

    /// <summary>
    /// Makes moves, all or none, together with what <paramref name="addParts"/> adds. If they turn out to be made after this call has failed,
    /// <paramref name="unclaimed"/> is called. With <paramref name="pauses"/> they are refused if the queue was paused or resumed since.
    /// </summary>
    internal async Task<CommitResult> MoveAsync(
        QueueTree tree,
        IReadOnlyList<DeliveryMove> moves,
        Action<AtomicWrite>? addParts,
        Action<CommitResult>? unclaimed,
        Deadline deadline,
        CancellationToken cancellation,
        int? pauses = null
    )
    {
        CommitResult result = await services
            .Writer.CommitAsync(
                () =>
                {
                    // Messages that are leased for the first time take more memory. Those that come back must do so, or would never be delivered.
                    bool begins = moves.Any(move => move is { Before: null, To: not null });
                    AtomicWrite unit = tree.NewUnit(unclaimed, begins ? UnitNeed.InUse : UnitNeed.Always, pauses);
                    AddTo(unit, tree, moves);
                    addParts?.Invoke(unit);
                    return unit;
                },
                deadline,
                cancellation
            )
            .ConfigureAwait(false);
        if (result.Committed)
        {
            TakeIn(tree, moves, result);
        }

        return result;
    }

    /// <summary>Adds moves to a unit that proves that the queue is there.</summary>
    internal void AddTo(AtomicWrite unit, QueueTree tree, IReadOnlyList<DeliveryMove> moves)
    {
        foreach (DeliveryMove move in moves)
        {
            Add(unit, tree, move);
        }

        if (moves.Any(move => move.MakesReady))
        {
            unit.Touch(tree.Returns);
        }
    }

    /// <summary>Removes ready messages that have had their time. Messages that were leased meanwhile stay.</summary>
    internal async Task ExpireAsync(QueueTree tree, IEnumerable<ReadyMessage> messages)
    {
        DeliveryMove[] removals = [.. messages.Select(message => new DeliveryMove(message, null))];
        try
        {
            if (!await TryMoveAsync(tree, removals, CancellationToken.None).ConfigureAwait(false) && removals.Length > 1)
            {
                await Task.WhenAll(removals.Select(removal => TryMoveAsync(tree, [removal], CancellationToken.None))).ConfigureAwait(false);
            }
        }
        catch (CoordinationException)
        {
            // They are found again by the next look at the head of the queue.
        }
    }

    private void Add(AtomicWrite unit, QueueTree tree, DeliveryMove move)
    {
        string delivery = tree.Delivery(move.Name);
        switch (move.Before?.Version, move.To)
        {
            case ({ } version, { } to):
                unit.SetData(delivery, to.ToBytes(), version);
                unit.GrowsBy += Math.Max(0, to.ReasonBytes - move.Before.Record.ReasonBytes);
                break;
            case ({ } version, null):
                unit.Delete(delivery, version);
                break;
            case (null, { } to):
                services.Writer.AddCreation(unit.Check(tree.Message(move.Name), 0), delivery, to.ToBytes());
                break;
            default:
                // The delivery can be created only if the message was never leased. That is all it is created for.
                services.Writer.AddCreation(unit, delivery);
                unit.Delete(delivery, -1);
                break;
        }

        if (move.Before is { Record.State: var from } && DeliveryRecord.MarkOf(from) is { } left)
        {
            unit.Delete(tree.Node(left, move.Name), -1);
        }

        if (move.TakesGroup)
        {
            // Of all messages of a group one at a time can do this.
            services.Writer.AddCreation(unit, tree.Group(move.Name), System.Text.Encoding.ASCII.GetBytes(move.Name.ToString()));
        }
        else if (move.FreesGroup)
        {
            unit.Delete(tree.Group(move.Name), -1);
        }

        if (move.To is null)
        {
            unit.Delete(tree.Message(move.Name), -1);
        }
        else if (DeliveryRecord.MarkOf(move.To.State) is { } mark)
        {
            services.Writer.AddCreation(unit, tree.Node(mark, move.Name));
        }

        if (move is { Before.Record.State: DeliveryState.Leased, To.State: DeliveryState.Dead })
        {
            DeadLetterFeed.AddNotice(unit, tree, move.Name);
        }
    }

    /// <summary>The moves were made: times what is to be timed, and tells of messages that are ready again.</summary>
    internal void TakeIn(QueueTree tree, IReadOnlyList<DeliveryMove> moves, CommitResult written)
    {
        foreach (DeliveryMove move in moves)
        {
            string path = tree.Delivery(move.Name);
            services.Metrics.Moved(move.To?.State);
            if (move.To is { State: DeliveryState.Leased } leased)
            {
                Observe(path, move.After.Version, leased);
                continue;
            }

            Forget(path, move.After.Version);
            if (move.To is { State: DeliveryState.Delayed } delayed)
            {
                services.Delays.Add(path, move.After.Version, TimeSpan.FromMilliseconds(delayed.LeaseMs));
            }
        }

        if (moves.Any(move => move.MakesReady))
        {
            ReadyMessage[] ready =
            [
                .. moves
                    .Where(move => move.To is { State: DeliveryState.Returned })
                    .Select(move => new ReadyMessage(move.Name, move.After)),
            ];
            returned(tree, ready, [.. moves.Where(move => move.FreesGroup).Select(move => move.Name)], written.Zxid);
        }
    }

    /// <summary>Stops timing the lease that a version has ended. This may be heard of late, when the message is on its next lease.</summary>
    private void Forget(string path, int version)
    {
        lock (_timing)
        {
            if (services.Leases.Known(path) is { } known && known.Version < version)
            {
                services.Leases.Forget(path);
            }
        }
    }

    private async Task EndAsync(ZooKeeperClient client, string path, int version, DeliveryState state, CancellationToken cancellation)
    {
        (QueueTree tree, MessageName name) = QueueTree.OfDelivery(services.Options.Root, path);
        ReadBatch batch = new ReadBatch().GetData(path).GetData(tree.Tail).GetData(tree.Backlog);
        ReadBatchResult read = await client.ReadAsync(batch, cancellation).ConfigureAwait(false);
        if (
            SeenDelivery.From(name, read.Data(0)) is { } seen
            && seen.Version == version
            && seen.Record.State == state
            && read.Data(1) is { } tail
            && read.Data(2) is { } backlog
        )
        {
            QueueSettings settings = TailRecord.Parse(tail.Data).Settings;
            if (state == DeliveryState.Leased && settings.Backoff > TimeSpan.Zero)
            {
                await services.Time.KnownAsync(cancellation).ConfigureAwait(false);
            }

            DeliveryRecord to =
                state == DeliveryState.Leased
                    ? seen.Record.Ended(settings, DeliveryEnd.Expired, reason: null, delay: null, services.Time.Now)
                    : seen.Record.Restarted(TimeSpan.Zero, now: 0);
            tree = tree with { Name = System.Text.Encoding.UTF8.GetString(backlog.Data.Span) };
            await TryMoveAsync(tree, [new DeliveryMove(seen, to)], cancellation).ConfigureAwait(false);
        }
    }
}
