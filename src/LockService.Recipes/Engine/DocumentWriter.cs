using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Engine;

/// <summary>
/// The changes of one document that this instance serves, in order of arrival. One write is under way at a time; all that arrive
/// meanwhile travel in the next one. That is what makes a hot document fast, and collisions between instances rare.
/// </summary>
/// <param name="kind">What the document holds.</param>
/// <param name="path">The document.</param>
/// <param name="services">What all recipes share.</param>
/// <param name="guesses">Whether a document that is not known is taken for free; null if it has to be read.</param>
internal sealed class DocumentWriter<T, TOutcome>(
    DocumentKind<T, TOutcome> kind,
    string path,
    RecipeServices services,
    GoodGuesses? guesses
) : BatchingQueue<DocumentChange<T, TOutcome>>(MaxWaiting)
{
    /// <summary>Changes in one line, those included whose callers have left.</summary>
    private const int MaxWaiting = 20_000;

    /// <summary>Changes that share one write; a caller who comes later is not kept waiting for the arithmetic of more.</summary>
    private const int MaxRound = 2_000;

    /// <summary>Changes with a record that share one write: each adds an operation, and a batch holds 200.</summary>
    private const int MaxRecords = 150;

    /// <summary>
    /// How long the last state is trusted enough to build a change on it without reading. The change is conditional on its version, and
    /// the versions of a removed document go on; but a client that deletes the node itself, past the service, lets them begin again.
    /// </summary>
    private static readonly TimeSpan s_fresh = TimeSpan.FromSeconds(10);

    /// <summary>After so many refusals in a row the other instances are asked for a turn.</summary>
    private const int RefusalsBeforeAsking = 3;

    /// <summary>How long changes that have to wait anyway may wait for one that frees something.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(50);

    private Knowledge? _known = guesses is { AreGood: true } ? new(default, services.Clock.GetTimestamp()) : null;

    /// <summary>The turns of all instances at the document; a visitor takes part in them, too.</summary>
    internal TurnTaking Turns { get; } = new(() => services.Lanes.Budget.OtherInstances, services.Clock);

    protected override int Fitting(Queue<DocumentChange<T, TOutcome>> waiting)
    {
        int count = 0;
        int records = 0;
        foreach (DocumentChange<T, TOutcome> change in waiting)
        {
            count++;
            records += change.Record is null ? 0 : 1;
            if (change.EndsWrite || count == (kind.Dependents is null ? MaxRound : MaxRecords) || records == MaxRecords)
            {
                break;
            }
        }

        return count;
    }

    /// <summary>
    /// Carries out the changes of a round, in one write unless one of them ends it; again if another instance changes the document meanwhile.
    /// </summary>
    protected override async Task ServeAsync()
    {
        bool hasCollected = false;
        int refusals = 0;
        while (DropAnswered())
        {
            // The changes are in order of arrival, so the first one has the earliest deadline.
            Deadline deadline = Round[0].Deadline;
            DocumentNode<T>? known = TakeKnown();
            if (
                !hasCollected
                && known is { } seen
                && kind.Dependents?.IsAboutToChange(path, seen.Content) == true
                && Round.TrueForAll(change => change.IsPatient)
            )
            {
                // A write of their own would delay that change, or make another instance's collide with it.
                hasCollected = true;
                Know(seen);
                await CollectAsync(s_patience, services.Clock).ConfigureAwait(false);
                continue;
            }

            if (known is not null && await GiveWayAsync().ConfigureAwait(false))
            {
                // The server that has told of the other one's turn has its write.
                known = await ReadAsync(latest: false, deadline).ConfigureAwait(false);
            }

            DocumentNode<T> present = known
                ?? await ReadAsync(latest: refusals == 0 || kind.Dependents is null, deadline).ConfigureAwait(false);
            (List<DocumentChange<T, TOutcome>> applied, T content) = ApplyTo(present);
            bool changed = applied.Exists(static change => change.IsEffective);
            if (!changed && known is not null)
            {
                // A refusal must not rest on a state that another instance may have changed long ago.
                continue;
            }

            DocumentChange<T, TOutcome>? maker =
                present.Version is null && content is not null && kind.Dependents is null
                    ? applied.Find(change => change.IsEffective)
                    : null;
            if (await services.Shares.RefusalAsync(maker?.Account, isNew: true).ConfigureAwait(false) is { } refusal)
            {
                // Not to the others: their callers may have room.
                maker!.TrySetException(refusal);
                continue;
            }

            AtomicWrite? unit = UnitFor(present, content, applied);
            if (unit is not null && refusals >= RefusalsBeforeAsking)
            {
                kind.Dependents?.AddTurnNotice(unit, path, TimeSpan.Zero);
            }

            long began = services.Clock.GetTimestamp();
            CommitResult? written = unit is null
                ? null
                : await services.Lanes.CommitAsync(unit, deadline, CancellationToken.None).ConfigureAwait(false);
            if (written is null or { Committed: true })
            {
                if (written is not null)
                {
                    Turns.Wrote(began);
                    services.Shares.Charge(maker?.Account, unit!, written);
                }

                Know(written is not null && changed ? kind.After(present, content, written) : present);
                if (written is not null)
                {
                    kind.Dependents?.Conclude(path, present.Content, content, written);
                }

                foreach (DocumentChange<T, TOutcome> change in applied)
                {
                    change.Settle(written);
                }

                continue;
            }

            if (written.Part is not null && Round.Find(change => change.Record == written.Part) is { } repeated)
            {
                // The change was carried out before, and its caller is answered from the record.
                repeated.Settle(null);
                continue;
            }

            if (++refusals % RefusalsBeforeAsking == 0 && kind.Dependents is { } dependents)
            {
                var asking = new AtomicWrite($"{path}?");
                dependents.AddTurnNotice(asking, path, TurnTaking.PauseFor(services.Clock.GetElapsedTime(began)));
                if (
                    await services.Lanes.CommitAsync(asking, deadline, CancellationToken.None).ConfigureAwait(false) is
                    { Committed: false } unheard
                )
                {
                    await dependents.LearnAsync(path, asking, unheard, content, deadline).ConfigureAwait(false);
                }
            }

            await RecoverAsync(unit!, written, present, content, deadline).ConfigureAwait(false);
        }
    }

    protected override bool IsUrgent(DocumentChange<T, TOutcome> change) => !change.IsPatient;

    protected override void Fail(Exception failure) => Round.ForEach(change => change.TrySetException(failure));

    /// <summary>Lets other instances have their turn before a write that is built on what this one knows: now and then, or when they ask, where they can.</summary>
    /// <returns>Whether one has asked, so that what was known is probably not so any more.</returns>
    internal async ValueTask<bool> GiveWayAsync()
    {
        if (kind.Dependents is not null)
        {
            return await Turns.GiveWayIfAskedAsync().ConfigureAwait(false);
        }

        await Turns.GiveWayAsync().ConfigureAwait(false);
        return false;
    }

    /// <summary>
    /// Takes what the last write left, for a round or a visitor, who tells in turn what their own write leaves (<see cref="Know"/>). If nobody tells, it is
    /// read again.
    /// </summary>
    /// <returns>Null if nothing is known, or not for certain any more.</returns>
    internal DocumentNode<T>? TakeKnown()
    {
        Knowledge? known = Interlocked.Exchange(ref _known, null);
        return known is not null && services.Clock.GetElapsedTime(known.At) < s_fresh ? known.Document : null;
    }

    /// <summary>Notes the document as it is behind a write.</summary>
    internal void Know(DocumentNode<T> document) =>
        Volatile.Write(
            ref _known,
            document.CanBeTrusted || (kind.Dependents is not null && document.Version is null)
                ? new(document, services.Clock.GetTimestamp())
                : null
        );

    /// <summary>Takes note of the document as somebody has read it meanwhile, unless a later state is known.</summary>
    internal void Learn(DocumentNode<T> document)
    {
        if (Volatile.Read(ref _known) is { } known && document.CanBeTrusted && known.Document.Zxid < document.Zxid)
        {
            Interlocked.CompareExchange(ref _known, new Knowledge(document, services.Clock.GetTimestamp()), known);
        }
    }

    /// <returns>Whether any caller still waits.</returns>
    private bool DropAnswered()
    {
        long now = services.Clock.GetTimestamp();
        foreach (DocumentChange<T, TOutcome> change in Round)
        {
            _ = now >= change.Deadline.Timestamp && change.TrySetException(StoreUnavailableException.Overtaken());
        }

        Round.RemoveAll(static change => change.Task.IsCompleted);
        return Round.Count > 0;
    }

    /// <returns>The changes that fit in one write, and the content after them.</returns>
    private (List<DocumentChange<T, TOutcome>> Applied, T Content) ApplyTo(DocumentNode<T> document)
    {
        var applied = new List<DocumentChange<T, TOutcome>>();
        if (kind.Dependents is { } dependents)
        {
            document = document with { Content = dependents.Refresh(document.Content) };
        }

        foreach (DocumentChange<T, TOutcome> change in Round)
        {
            document = change.ApplyTo(document);
            applied.Add(change);
            if (change.EndsWrite)
            {
                break;
            }
        }

        return (applied, kind.Dependents is null ? document.Content : kind.Dependents.Seal(document.Content));
    }

    /// <returns>Null if there is nothing to change.</returns>
    private AtomicWrite? UnitFor(DocumentNode<T> present, T content, List<DocumentChange<T, TOutcome>> applied)
    {
        var unit = new AtomicWrite(path)
        {
            Unclaimed = kind.Dependents is { } dependents ? late => dependents.Conclude(path, present.Content, content, late) : null,
        };
        if (applied.Exists(static change => change.IsEffective) && (present.Version is not null || kind.HasNode(content)))
        {
            kind.AddChangeTo(unit, path, present, content);
        }

        foreach (DocumentChange<T, TOutcome> change in applied)
        {
            if (change.HasCompanions)
            {
                change.AddCompanionsTo(unit, kind);
            }
        }

        return unit.Operations.Count == 0 ? null : unit;
    }

    private async Task RecoverAsync(AtomicWrite unit, CommitResult refusal, DocumentNode<T> present, T content, Deadline deadline)
    {
        if (
            kind.Dependents is { } dependents
            && unit.Operations[refusal.FailedIndex].Path != path
            && refusal.Error is ErrorCode.NoNode or ErrorCode.NodeExists or ErrorCode.BadVersion or ErrorCode.NotEmpty
        )
        {
            await dependents.LearnAsync(path, unit, refusal, content, deadline).ConfigureAwait(false);
            return;
        }

        guesses?.Note(refusal.Error == ErrorCode.NodeExists);
        switch (refusal.Error)
        {
            case ErrorCode.BadVersion or ErrorCode.NodeExists or ErrorCode.NotEmpty:
            case ErrorCode.NoNode when present.Version is not null:
                // Another client changed, created, removed or extended it: read it again.
                Turns.WasRefused();
                return;
            case ErrorCode.NoNode:
                await services.Store.ReadAsync(EnsureParentAsync, deadline).ConfigureAwait(false);
                return;
            default:
                throw new StoreUnavailableException($"ZooKeeper refuses to change the {kind.Name}: {refusal.Error}.");
        }
    }

    private Task<bool> EnsureParentAsync(ZooKeeperClient client, CancellationToken cancellation) =>
        kind.EnsureParentAsync(client, path, cancellation);

    /// <summary>
    /// Reads it. Behind a refusal no sync is needed: the server that told of it has what was the reason. It may not have the writes behind that one, though; an instance
    /// that cannot ask for its turn reads the latest, so as not to be refused again and again.
    /// </summary>
    private async Task<DocumentNode<T>> ReadAsync(bool latest, Deadline deadline) =>
        kind.Parse(
            await services
                .Store.ReadAsync((client, token) => services.Reads.GetDataAsync(client, kind.NodesOf(path), latest, token), deadline)
                .ConfigureAwait(false)
        );

    /// <param name="Document">The document as it was.</param>
    /// <param name="At">When, as a timestamp of the clock.</param>
    private sealed record Knowledge(DocumentNode<T> Document, long At);
}
