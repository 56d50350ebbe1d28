using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Commit;

/// <summary>Changes several resources in one transaction, or none of them.</summary>
/// <remarks>
/// 1. Wait for the turn at each resource, in the order of their paths: so no two changes wait for each other, and those of others at the same resource
/// collect meanwhile and travel together, as always.
/// 2. Read all of them at one moment, unless this instance knows how its last write left them.
/// 3. Decide in memory. What is refused is refused for what was read, and so it was at that moment; nothing is written.
/// 4. Write what was changed, on condition that nothing of it and nothing that was only looked at is another one by now. If another instance was
/// faster, begin again at 2.
/// <para>Lost connection and expired session: the commit lane finds out what happened. Cancellation: there is none, it is over soon.</para>
/// </remarks>
internal sealed class MultiDocumentTransaction(RecipeServices services, IEnumerable<TransactionParticipant> parts)
{
    /// <summary>After so many refusals in a row others write faster than this change, or it can never succeed: it leaves ZooKeeper time for them.</summary>
    private const int QuickAttempts = 4;

    /// <summary>After so many refusals in a row the other instances are asked for a turn. A caller that gives up after three attempts makes its last one in that turn.</summary>
    private const int RefusalsBeforeAsking = 2;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);

    private readonly TransactionParticipant[] _parts = [.. parts.OrderBy(part => part.Resource, StringComparer.Ordinal)];

    /// <summary>Carries it out.</summary>
    /// <param name="decide">Decides what each part does; false if the change is refused. May be called again, and the last call counts.</param>
    /// <param name="addOthers">Adds what else is to happen with it, such as the record of the request. If a part of that is refused, nothing happens.</param>
    /// <param name="deadline">By when it must be done.</param>
    /// <returns>The write; null if there was none, because the change was refused or what was to happen with it.</returns>
    /// <exception cref="StoreUnavailableException">Nothing was done.</exception>
    /// <exception cref="EffectUnknownException">It may have happened.</exception>
    internal async Task<CommitResult?> RunAsync(Func<bool> decide, Action<AtomicWrite> addOthers, Deadline deadline)
    {
        var visits = new List<ExclusiveTurn>();
        try
        {
            await WaitForTurnsAsync(visits, deadline).ConfigureAwait(false);
            bool isKnown = await TakeInKnownAsync(deadline).ConfigureAwait(false);
            for (int refusals = 0; !deadline.HasPassed(services.Clock); isKnown = false)
            {
                if (!isKnown)
                {
                    await ReadAsync(deadline).ConfigureAwait(false);
                }

                if (!decide())
                {
                    if (isKnown)
                    {
                        // Another instance may have changed it since: a refusal needs a read.
                        continue;
                    }

                    return null;
                }

                TransactionParticipant[] used = Array.FindAll(_parts, part => part.IsUsed);
                var unit = new AtomicWrite(_parts[0].Resource) { Unclaimed = late => Array.ForEach(used, part => part.ConcludeLate(late)) };
                Array.ForEach(used, part => part.AddTo(unit));
                if (unit.Need == UnitNeed.New)
                {
                    await services.Shares.RequireRoomAsync(StoreAccount.Current, isNew: true).ConfigureAwait(false);
                }

                addOthers(unit);
                if (refusals >= RefusalsBeforeAsking)
                {
                    Array.ForEach(used, part => part.AddTurnNotice(unit, TimeSpan.Zero));
                }

                long began = services.Clock.GetTimestamp();
                CommitResult result = await services.Lanes.CommitAsync(unit, deadline, CancellationToken.None).ConfigureAwait(false);
                if (result.Committed)
                {
                    Array.ForEach(used, part => part.Conclude(result));
                    services.Shares.Charge(StoreAccount.Current, unit, result);
                    return result;
                }

                if (result.Part is not null)
                {
                    return null;
                }

                TimeSpan write = services.Clock.GetElapsedTime(began);
                await RecoverAsync(used, unit, result, deadline).ConfigureAwait(false);
                bool hasAsked =
                    ++refusals % RefusalsBeforeAsking == 0
                    && await AskForTurnAsync(used, TurnTaking.PauseFor(write), deadline).ConfigureAwait(false);
                if (refusals >= QuickAttempts && !hasAsked)
                {
                    await Task.Delay(s_pause * (0.5 + Chance.Share()), services.Clock, CancellationToken.None).ConfigureAwait(false);
                }
            }

            throw StoreUnavailableException.Overtaken();
        }
        finally
        {
            visits.ForEach(visit => visit.Dispose());
        }
    }

    private async Task WaitForTurnsAsync(List<ExclusiveTurn> visits, Deadline deadline)
    {
        try
        {
            foreach (TransactionParticipant part in _parts)
            {
                if (part.Join() is { } visit)
                {
                    visits.Add(visit);
                    await visit.Begun.WaitAsync(deadline.Remaining(services.Clock), services.Clock).ConfigureAwait(false);
                }
            }
        }
        catch (TimeoutException e)
        {
            throw StoreUnavailableException.Overtaken(e);
        }
    }

    /// <returns>False if any of them must be read.</returns>
    private async Task<bool> TakeInKnownAsync(Deadline deadline)
    {
        if (!Array.TrueForAll(_parts, part => part.Nodes.Count == 0 || part.TryTakeInKnown()))
        {
            return false;
        }

        foreach (TransactionParticipant part in _parts)
        {
            await (part.Nodes.Count == 0 ? part.TakeInAsync([], deadline) : part.GiveWayAsync()).ConfigureAwait(false);
        }

        return true;
    }

    private async Task ReadAsync(Deadline deadline)
    {
        string[] paths = [.. _parts.SelectMany(part => part.Nodes)];
        NodeData?[] nodes = await services
            .Store.ReadAsync((client, token) => services.Reads.GetDataAsync(client, paths, latest: true, token), deadline)
            .ConfigureAwait(false);
        int from = 0;
        foreach (TransactionParticipant part in _parts)
        {
            int count = part.Nodes.Count;
            await part.TakeInAsync(nodes[from..(from + count)], deadline).ConfigureAwait(false);
            from += count;
        }
    }

    /// <returns>Whether other instances have been asked.</returns>
    private async Task<bool> AskForTurnAsync(TransactionParticipant[] used, TimeSpan pause, Deadline deadline)
    {
        var asking = new AtomicWrite($"{_parts[0].Resource}?");
        Array.ForEach(used, part => part.AddTurnNotice(asking, pause));
        if (asking.Operations.Count == 0)
        {
            return false;
        }

        CommitResult result = await services.Lanes.CommitAsync(asking, deadline, CancellationToken.None).ConfigureAwait(false);
        if (!result.Committed)
        {
            await RecoverAsync(used, asking, result, deadline).ConfigureAwait(false);
        }

        return result.Committed;
    }

    private static async Task RecoverAsync(TransactionParticipant[] used, AtomicWrite unit, CommitResult refusal, Deadline deadline)
    {
        if (refusal.Error is not (ErrorCode.BadVersion or ErrorCode.NodeExists or ErrorCode.NotEmpty or ErrorCode.NoNode))
        {
            throw new StoreUnavailableException($"ZooKeeper refuses the change: {refusal.Error}.");
        }

        string failed = unit.Operations[refusal.FailedIndex].Path;
        if (refusal.Error == ErrorCode.BadVersion && Array.Exists(used, part => part.Resource == failed))
        {
            // It is read again.
            return;
        }

        // Another version of a child, or of what goes with one, is no part's own state: whoever named the version has to learn of it.
        TransactionParticipant[] owners =
            refusal.Error == ErrorCode.BadVersion
                ? Array.FindAll(used, part => failed.StartsWith($"{part.Resource}/", StringComparison.Ordinal))
                : [];
        foreach (TransactionParticipant part in owners.Length > 0 ? owners : used)
        {
            await part.RecoverAsync(unit, refusal, deadline).ConfigureAwait(false);
        }
    }
}
