using System.Diagnostics.CodeAnalysis;
using LockService.Store.Background;
using LockService.Store.Batching.Writes;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.Store.Turns;
using LockService.ZooKeeper;

namespace LockService.Store.Documents;

/// <summary>Applies this instance's changes to one document, in arrival order.</summary>
/// <remarks>
/// <para>
/// One write is in flight at a time. Changes that arrive meanwhile are folded into the next write, which makes a hot document fast and
/// conflicts between instances rare. Each write is conditional on the version that it is based on; after a conflict the document is read
/// again and the changes are applied again, until their deadlines pass.
/// </para>
/// <para>
/// Threading: the batching loop owns the current batch, unless a transaction has exclusive access. The cache is the only state that other
/// threads touch. Invariant: no change is rejected on cached state, because a rejection has no version check that would expose staleness.
/// </para>
/// <para><paramref name="optimisticCreate"/> is null if an uncached document must always be read first.</para>
/// </remarks>
internal sealed class DocumentWriter<T, TOutcome>(
    DocumentFormat<T, TOutcome> format,
    string path,
    DocumentReader reader,
    CommitPipelines pipelines,
    TurnTaking turns,
    BackgroundWork background,
    TimeProvider clock,
    OptimisticCreate? optimisticCreate
) : WriteBatcher<DocumentChange<T>>(background, MaxWaiting, clock), IEvictable
{
    /// <summary>The limit on queued changes, including cancelled ones that have not been removed yet.</summary>
    private const int MaxWaiting = 20_000;

    /// <summary>
    /// The maximum number of changes with an idempotency record in one write. Each record adds an operation, and the write should fit into
    /// one batch of the commit pipeline, which holds 400 operations.
    /// </summary>
    private const int MaxRecords = 150;

    /// <summary>
    /// How long a cached state may be used without a read. A write from stale state normally fails its version check. It could pass only if
    /// a client that bypasses the service had deleted and re-created the znode, which restarts the version. This lifetime bounds that risk.
    /// </summary>
    private static readonly TimeSpan s_cacheLifetime = TimeSpan.FromSeconds(10);

    /// <summary>The longest time that a change which only adds a waiter is delayed, so that it can be batched with a release.</summary>
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromMilliseconds(50);

    private readonly string[] _nodes = format.Policy.NodesOf(path);

    private CachedDocument? _cached = optimisticCreate is { IsEnabled: true }
        ? new(default, pipelines.Session, clock.GetTimestamp())
        : null;

    /// <summary>
    /// Until when new waiters may be delayed: <see cref="s_maxDelay"/> after the last write of a change that may not be delayed.
    /// </summary>
    private Deadline _busyUntil;

    /// <inheritdoc cref="CommitPipelines.Session"/>
    internal ZooKeeperClient Session => pipelines.Session;

    protected override int CountFitting(IEnumerable<DocumentChange<T>> waiting)
    {
        int count = 0;
        int records = 0;
        foreach (DocumentChange<T> change in waiting)
        {
            count++;
            if (change.Record is not null)
            {
                records++;
            }

            if (change.EndsWrite || count == format.Policy.MaxChangesPerWrite || records == MaxRecords)
            {
                break;
            }
        }

        return count;
    }

    /// <summary>Applies the current batch in as few writes as possible, and retries after version conflicts.</summary>
    protected override async Task WriteBatchAsync()
    {
        await DelayForReleaseAsync();
        using Turn turn = turns.Begin(path);
        AttemptEnd previous = AttemptEnd.Done;
        while (CurrentBatch.PruneToPending(Clock))
        {
            previous = await AttemptAsync(turn, previous, CurrentBatch.FirstDeadline());
        }
    }

    /// <summary>Reads, decides, writes, and resolves a conflict. Changes that the attempt does not complete stay in the batch.</summary>
    private async Task<AttemptEnd> AttemptAsync(Turn turn, AttemptEnd previous, Deadline deadline)
    {
        // The attempt's reads, turn and repairs use the holders' queues if it serves a holder.
        RequestContext.Current = ContextOf(CurrentBatch);

        // 1. Read. Changes may be cancelled or time out meanwhile.
        Basis basis = await TakeTurnAndLoadAsync(turn, previous, deadline);
        if (!CurrentBatch.PruneToPending(Clock))
        {
            return AttemptEnd.Done;
        }

        // 2. Decide.
        Proposal proposal = Decide(basis);
        if (basis.IsCached && !WritesZnode(proposal))
        {
            // Every change was rejected against cached state, or the changes cancel each other out. With nothing to write, no version check
            // would catch a stale cache, so re-read the znode and decide again.
            return AttemptEnd.Unconfirmed;
        }

        // 3. Write.
        Conflict? conflict = await WriteAsync(proposal, turn, deadline);
        if (conflict is null)
        {
            return AttemptEnd.Done;
        }

        // 4. Resolve the conflict.
        await ResolveConflictAsync(conflict, proposal, turn, deadline);
        return AttemptEnd.Conflict;
    }

    /// <summary>Step 1: waits for a turn if one is needed, and takes the state from the cache or from ZooKeeper.</summary>
    private async ValueTask<Basis> TakeTurnAndLoadAsync(Turn turn, AttemptEnd previous, Deadline deadline)
    {
        // The read that confirms a rejection needs no turn. If reads outlast a turn, each new turn would yield only cached state again, and
        // the rejection would never be confirmed (a livelock).
        bool isNewTurn = false;
        if (previous != AttemptEnd.Unconfirmed)
        {
            isNewTurn = await turn.WaitAsync(deadline);
        }

        ZooKeeperClient session = Session;
        DocumentNode<T>? cached = TakeCached();
        if (isNewTurn)
        {
            // This read is not linearizable, so its result counts as cached state.
            cached = await ReadAsync(Freshness.Session, deadline);

            // A turn is only one write, so include the changes that arrived while this writer waited for it.
            ExtendBatch();
        }

        if (cached is not null)
        {
            return new Basis(cached.Value, IsCached: true, session);
        }

        // A read that follows a failed write is linearizable by itself, because that write went through a quorum after the changes had
        // arrived.
        Freshness freshness = previous == AttemptEnd.Conflict ? Freshness.Session : Freshness.Quorum;
        DocumentNode<T> document = await ReadAsync(freshness, deadline);
        return new Basis(document, IsCached: false, session);
    }

    /// <summary>Step 2: applies the changes that fit into one write, in arrival order.</summary>
    private Proposal Decide(Basis basis)
    {
        var changes = new List<DocumentChange<T>>();
        DocumentNode<T> document = basis.Document with { Content = format.Policy.ApplyLocalState(basis.Document.Content) };
        foreach (DocumentChange<T> change in CurrentBatch)
        {
            if (change.IsIsolated && changes.Count > 0)
            {
                break;
            }

            document = change.ApplyTo(document);
            changes.Add(change);
            if (change.EndsWrite || change.IsIsolated)
            {
                break;
            }
        }

        return new Proposal(basis, changes, format.Policy.PrepareWrite(document.Content));
    }

    /// <summary>Step 3: commits the proposal, and completes its changes.</summary>
    /// <returns>The conflict if one of the write's operations has failed; otherwise null.</returns>
    private async Task<Conflict?> WriteAsync(Proposal proposal, Turn turn, Deadline deadline)
    {
        if (BuildWrite(proposal) is not { } write)
        {
            Cache(proposal.Before, proposal.Basis.Session);
            foreach (DocumentChange<T> change in proposal.Changes)
            {
                change.TrySetResult(null);
            }

            return null;
        }

        turn.AddEndTo(write);
        CommitResult result;
        try
        {
            result = await pipelines.CommitAsync(write, deadline, CancellationToken.None);
        }
        catch (CoordinationException e) when (e.IsOverLimit())
        {
            // If the write was built on cached state, the quota may have rejected the creation of a document that in fact exists. So act on
            // the rejection only if the state was read; otherwise the next attempt reads it and decides again.
            if (!proposal.Basis.IsCached)
            {
                proposal.Changes.FailOrIsolate(e);
            }

            return null;
        }

        if (!result.Committed)
        {
            // A write from an ended session was never sent. The next attempt reads the document in the new session.
            return result == CommitResult.SessionEnded ? null : new Conflict(write, result);
        }

        turn.OnCommitted();
        OnCommitted(proposal, result);
        return null;
    }

    /// <summary>Step 4: replays the requests that turned out to be retries, or prepares the next attempt.</summary>
    private async Task ResolveConflictAsync(Conflict conflict, Proposal proposal, Turn turn, Deadline deadline)
    {
        if (CurrentBatch.TryReplay(conflict.Rejection))
        {
            return;
        }

        if (HasLostRace(conflict))
        {
            turn.OnConflict(format.Policy.RequestsTurnEarly(proposal.After));
        }

        await RemoveCauseAsync(conflict, proposal, deadline);
        if (conflict.Rejection.Reread is { } nodes)
        {
            DocumentNode<T> current = await reader.LoadAsync(format, path, nodes, deadline);
            Cache(current, proposal.Basis.Session);
        }
    }

    /// <summary>Whether the changes create, rewrite or delete the document's znode, so that their write checks the state.</summary>
    /// <remarks>
    /// An expiry is written even if every change is rejected. The document may have been replaced between the read and its expiry, and a
    /// delayed write from before the expiry could still bring it back. The version check rules out both.
    /// </remarks>
    private bool WritesZnode(Proposal proposal) =>
        (proposal.IsEffective || proposal.HasExpired) && (proposal.Before.Version is not null || format.Policy.HasNode(proposal.After));

    /// <returns>Null if there is nothing to change.</returns>
    private AtomicWrite? BuildWrite(Proposal proposal)
    {
        // Choose whose quota the document is charged to: the account of the first effective change if the write creates the document, and
        // otherwise that of the last one.
        DocumentChange<T>? payer = proposal.Before.Version is null
            ? proposal.Changes.Find(static change => change.IsEffective)
            : proposal.Changes.FindLast(static change => change.IsEffective);
        var write = new AtomicWrite(path, payer?.Account)
        {
            Session = proposal.Basis.Session,
            Class = ContextOf(proposal.Changes).Class,
            IsExempt = proposal.Changes.TrueForAll(static change => change.IsExempt),
            OnLateCommit = late => format.Policy.OnCommitted(path, proposal.Before.Content, proposal.After, late),
            Reread = _nodes,
        };
        if (WritesZnode(proposal))
        {
            format.AddChangeTo(write, path, proposal.Before, proposal.After);
        }

        foreach (DocumentChange<T> change in proposal.Changes)
        {
            if (change.IsEffective)
            {
                change.AddExtraOperationsTo(write);
            }
        }

        return write.Operations.Count == 0 ? null : write;
    }

    private void OnCommitted(Proposal proposal, CommitResult written)
    {
        if (proposal.Changes.Exists(static change => change.IsEffective && !change.MayBeDelayed))
        {
            _busyUntil = Deadline.After(s_maxDelay, Clock);
        }

        Cache(format.After(proposal.Before, proposal.After, written), proposal.Basis.Session);
        format.Policy.OnCommitted(path, proposal.Before.Content, proposal.After, written);
        foreach (DocumentChange<T> change in proposal.Changes)
        {
            change.TrySetResult(written);
        }
    }

    /// <summary>
    /// Whether another writer has changed the document, or has deleted a child that the document lists. A turn would not help with any
    /// other failure, such as a lease that turns out to have bound keys, and would delay the retry by two round trips.
    /// </summary>
    private bool HasLostRace(Conflict conflict)
    {
        bool isChildMissing =
            conflict.Rejection.Error == ErrorCode.NoNode && conflict.FailedPath.StartsWith($"{path}/", StringComparison.Ordinal);
        return conflict.Write.IsConflict(conflict.Rejection) && (conflict.FailedPath == path || isChildMissing);
    }

    /// <summary>Reads or repairs what the next attempt needs besides the document, such as a missing directory.</summary>
    /// <exception cref="StoreUnavailableException">Another attempt would fail in the same way.</exception>
    private async Task RemoveCauseAsync(Conflict conflict, Proposal proposal, Deadline deadline)
    {
        (AtomicWrite write, CommitResult rejection) = conflict;
        reader.OnWriteFailed(path, conflict.FailedPath);
        if (rejection.Error is not (ErrorCode.NoNode or ErrorCode.NodeExists or ErrorCode.BadVersion or ErrorCode.NotEmpty))
        {
            throw new StoreUnavailableException($"ZooKeeper rejected a write to {format.Name}: {rejection.Error}.");
        }

        if (conflict.FailedPath != path)
        {
            bool isResolved = await format.Policy.TryResolveConflictAsync(
                path,
                write,
                rejection,
                proposal.Before.Content,
                proposal.After,
                deadline
            );
            if (isResolved)
            {
                return;
            }
        }

        optimisticCreate?.RecordConflict(rejection.Error == ErrorCode.NodeExists);
        if (rejection.Error == ErrorCode.NoNode && proposal.Before.Version is null)
        {
            await reader.EnsureDirectoryAsync(format, deadline);
        }
    }

    /// <summary>
    /// Waits briefly if the batch only adds waiters to a queue, and a release is expected soon. A write now would delay that release or
    /// conflict with it, so the changes are batched with the release instead.
    /// </summary>
    /// <remarks>
    /// A later request at another instance can overtake a delayed waiter. So waiters are delayed only just after a change such as a
    /// release (<see cref="_busyUntil"/>). Behind a holder that keeps the lock for long, the delay would cost fairness and save nothing.
    /// </remarks>
    private async ValueTask DelayForReleaseAsync()
    {
        CachedDocument? cached = Volatile.Read(ref _cached);
        if (!IsUsable(cached) || !CurrentBatch.TrueForAll(static change => change.MayBeDelayed))
        {
            return;
        }

        // If the lock has had only one holder, it is probably uncontended, and that holder has released it through another instance. A
        // write from the cached state would then fail, and delay the other writes in its batch. So check the state first.
        Deadline deadline = CurrentBatch.FirstDeadline();
        bool expectsRelease = format.Policy.IsAboutToChange(path, cached.Document.Content);
        bool isDoubtful = (expectsRelease || cached.Document.Version == 0) && !format.Policy.IsWatched(cached.Document.Content);
        bool delays = expectsRelease && !_busyUntil.HasPassed(Clock);
        Task collecting = Task.CompletedTask;
        if (delays)
        {
            collecting = CollectAsync(_busyUntil.Remaining(Clock), Clock);
        }

        Task checking = Task.CompletedTask;
        if (isDoubtful)
        {
            checking = StopDelayIfReleasedAsync(cached, deadline);
        }

        await collecting;
        if (CurrentBatch.TrueForAll(static change => change.MayBeDelayed))
        {
            await checking;
        }
    }

    /// <summary>Refreshes the cached state, and ends the delay if the expected release has already gone through another instance.</summary>
    private async Task StopDelayIfReleasedAsync(CachedDocument cached, Deadline deadline)
    {
        try
        {
            DocumentNode<T> current = await ReadAsync(Freshness.Session, deadline);
            bool isUnused = Interlocked.CompareExchange(ref _cached, EntryFor(current, cached.Session), cached) == cached;
            if (isUnused && !format.Policy.IsAboutToChange(path, current.Content))
            {
                StopCollecting();
            }
        }
        catch (CoordinationException)
        {
            // The delay ends by itself, and the write that follows it reports any lasting failure.
        }
    }

    protected override bool EndsCollecting(DocumentChange<T> change) => !change.MayBeDelayed;

    /// <summary>
    /// Removes and returns the cached state. The caller puts the new state back with <see cref="Cache"/> after its write; if it fails to,
    /// the next change reads the znode.
    /// </summary>
    /// <returns>Null if nothing is cached, or if the entry has expired or is from an earlier session.</returns>
    internal DocumentNode<T>? TakeCached()
    {
        CachedDocument? known = Interlocked.Exchange(ref _cached, null);
        return IsUsable(known) ? known.Document : null;
    }

    private bool IsUsable([NotNullWhen(true)] CachedDocument? known) =>
        known is not null
        && known.Session == Session
        && Clock.GetElapsedTime(known.At) < s_cacheLifetime
        && reader.CanInterpret(format, known.Document.Content);

    /// <summary>Caches the state of the document after a read or a write.</summary>
    /// <param name="session">The value of <see cref="Session"/> before the read that the state is based on.</param>
    internal void Cache(DocumentNode<T> document, ZooKeeperClient session) => Volatile.Write(ref _cached, EntryFor(document, session));

    /// <returns>Null if the state must not be cached.</returns>
    private CachedDocument? EntryFor(DocumentNode<T> document, ZooKeeperClient session)
    {
        bool mayBeCached = document.CanBeTrusted || (format.Policy.IsUsuallyAbsent && document.Version is null);
        return mayBeCached ? new(document, session, Clock.GetTimestamp()) : null;
    }

    /// <summary>Replaces the cached state with a newer state that was read elsewhere.</summary>
    internal void CacheIfNewer(DocumentNode<T> document)
    {
        if (Volatile.Read(ref _cached) is { } known && document.CanBeTrusted && known.Document.Zxid < document.Zxid)
        {
            Interlocked.CompareExchange(ref _cached, new CachedDocument(document, known.Session, Clock.GetTimestamp()), known);
        }
    }

    /// <summary>The context of the first change of a holder, such as a release; otherwise one without an account.</summary>
    /// <remarks>
    /// A batch of new work reads without an account. It would otherwise wait behind its client's other reads, and a release of another
    /// client behind it. The load shedder bounds the number of such batches.
    /// </remarks>
    private static RequestContext ContextOf(List<DocumentChange<T>> changes) =>
        changes.Find(static change => change.Context.IsHolder)?.Context ?? RequestContext.None;

    private async Task<DocumentNode<T>> ReadAsync(Freshness freshness, Deadline deadline)
    {
        NodeData?[] nodes = await reader.ReadNodesAsync(format, _nodes, freshness, deadline);
        return await reader.LoadAsync(format, path, nodes, deadline);
    }

    /// <summary>How an attempt ended, which determines how the next attempt reads the document.</summary>
    private enum AttemptEnd
    {
        /// <summary>The attempt leaves nothing for the next one to consider.</summary>
        Done,

        /// <summary>The decision rested on cached state, and had nothing to write.</summary>
        Unconfirmed,

        /// <summary>ZooKeeper rejected the write.</summary>
        Conflict,
    }

    /// <summary>The state on which an attempt decides.</summary>
    /// <param name="IsCached">Whether the state may be stale, so that only a write's version check can confirm a decision.</param>
    /// <param name="Session">The session from before the read.</param>
    private readonly record struct Basis(DocumentNode<T> Document, bool IsCached, ZooKeeperClient Session);

    /// <summary>The decided changes of one write, and the content after them.</summary>
    private sealed record Proposal(Basis Basis, List<DocumentChange<T>> Changes, T After)
    {
        internal DocumentNode<T> Before => Basis.Document;

        /// <summary>False if every change was rejected.</summary>
        internal bool IsEffective => Changes.Exists(static change => change.IsEffective);

        /// <summary>Whether the content has gone without a change, in <see cref="IDocumentPolicy{T}.ApplyLocalState"/>.</summary>
        internal bool HasExpired => Before.Content is not null && After is null && !IsEffective;
    }

    /// <summary>A write that ZooKeeper has rejected.</summary>
    private sealed record Conflict(AtomicWrite Write, CommitResult Rejection)
    {
        internal string FailedPath => Write.Operations[Rejection.FailedIndex].Path;
    }

    /// <param name="Document">The cached state.</param>
    /// <param name="Session">The only session in which the state may be used.</param>
    /// <param name="At">When it was cached, as a monotonic timestamp.</param>
    private sealed record CachedDocument(DocumentNode<T> Document, ZooKeeperClient Session, long At);
}
