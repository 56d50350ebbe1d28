using LockService.Store.Batching;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.Store.Turns;
using LockService.ZooKeeper;

namespace LockService.Store.Transactions;

/// <summary>Runs the read-decide-write loop of a request that changes one or more resources atomically.</summary>
/// <remarks>
/// <list type="number">
/// <item>Take this instance's exclusive access to each resource. Taking them in path order prevents deadlocks between transactions.</item>
/// <item>Load the participants, one per resource: from the cache on the first attempt if all are cached, and otherwise with one consistent
/// read.</item>
/// <item>Decide in memory. A rejection writes nothing, so no version check would catch a stale cache. If the request is rejected against
/// cached state, read the znodes and decide again.</item>
/// <item>Commit one write that checks the version of everything that the decision depends on. After a conflict, go back to step 2.</item>
/// </list>
/// <para>
/// The commit pipeline resolves lost connections and expired sessions. The class has no state and is thread-safe; a participant belongs
/// to one transaction at a time.
/// </para>
/// </remarks>
internal sealed class TransactionRunner(ZnodeStore store, TurnTaking turns, TimeProvider clock)
{
    private const int ConflictsBeforeBackoff = 4;

    /// <summary>Runs one transaction.</summary>
    /// <param name="participants">The resources that it reads or changes.</param>
    /// <param name="decide">
    /// Stages the changes in the participants. Returns whether to commit them, and an outcome for the caller. Runs once per attempt.
    /// </param>
    /// <param name="addOperations">Adds further operations to the write, such as the idempotency record.</param>
    /// <param name="deadline">Bounds all attempts together.</param>
    /// <param name="cancellationToken">Withdraws a write that has not been sent, and stops waiting for one that has.</param>
    /// <returns>
    /// The outcome of the last decision, and the commit. The commit is null if the decision was not to commit, or a
    /// <see cref="WriteAttachment"/> was rejected.
    /// </returns>
    internal async Task<(T Outcome, CommitResult? Written)> RunAsync<T>(
        IEnumerable<TransactionParticipant> participants,
        Func<(bool Commits, T Outcome)> decide,
        Action<AtomicWrite, T> addOperations,
        Deadline deadline,
        CancellationToken cancellationToken = default
    )
    {
        TransactionParticipant[] ordered = [.. participants.OrderBy(participant => participant.Resource, StringComparer.Ordinal)];
        var accesses = new List<ExclusiveAccess>();
        try
        {
            await TakeExclusiveAccessAsync(ordered, accesses, deadline);
            return await AttemptUntilDoneAsync(ordered, decide, addOperations, deadline, cancellationToken);
        }
        finally
        {
            foreach (ExclusiveAccess access in accesses)
            {
                access.Dispose();
            }
        }
    }

    /// <summary>Runs a transaction that only decides whether to commit. See <see cref="RunAsync{T}"/>.</summary>
    internal async Task<CommitResult?> RunAsync(
        IEnumerable<TransactionParticipant> participants,
        Func<bool> decide,
        Action<AtomicWrite> addOperations,
        Deadline deadline,
        CancellationToken cancellationToken = default
    ) => (await RunAsync(participants, () => (decide(), true), (write, _) => addOperations(write), deadline, cancellationToken)).Written;

    /// <summary>
    /// Takes this instance's exclusive access to each resource, in the given order (step 1 in the class remarks). Adds each access to
    /// <paramref name="accesses"/> before waiting for it, so that the caller can dispose it even after a timeout.
    /// </summary>
    private async Task TakeExclusiveAccessAsync(TransactionParticipant[] participants, List<ExclusiveAccess> accesses, Deadline deadline)
    {
        try
        {
            foreach (TransactionParticipant participant in participants)
            {
                if (participant.RequestExclusiveAccess() is { } access)
                {
                    accesses.Add(access);
                    await access.Granted.WaitAsync(deadline.Remaining(clock), clock);
                }
            }
        }
        catch (TimeoutException e)
        {
            throw StoreUnavailableException.Overtaken(e);
        }
    }

    /// <summary>Loads the participants, decides and commits, and repeats that after each conflict until the deadline (steps 2 to 4).</summary>
    private async Task<(T Outcome, CommitResult? Written)> AttemptUntilDoneAsync<T>(
        TransactionParticipant[] participants,
        Func<(bool Commits, T Outcome)> decide,
        Action<AtomicWrite, T> addOperations,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        string[] turnResources = [.. participants.Where(participant => participant.TakesTurns).Select(participant => participant.Resource)];
        bool mayBackOff = turnResources.Length == 0 && Array.TrueForAll(participants, participant => participant.MayBackOff);
        string[] paths = [.. participants.SelectMany(participant => participant.Nodes)];
        using Turn turn = turns.Begin(turnResources);
        ZooKeeperClient session = store.Session;
        IReadOnlyList<NodeData?>? reread = null;
        int conflicts = 0;
        for (bool isFirst = true; !deadline.HasPassed(clock); isFirst = false)
        {
            bool hasWaited = await turn.WaitAsync(deadline);
            bool isCached = false;
            if (!hasWaited)
            {
                isCached = await TryLoadWithoutReadAsync(participants, isFirst, reread, deadline);
            }

            if (!isCached)
            {
                session = store.Session;
                NodeData?[] nodes = await ReadAsync(paths, participants.Sum(participant => participant.ExpectedBytes), deadline);
                await LoadAsync(participants, nodes, deadline);
            }

            reread = null;
            (bool commits, T outcome) = decide();
            if (!commits)
            {
                if (MustConfirmRejection(participants, isCached))
                {
                    continue;
                }

                return (outcome, null);
            }

            TransactionParticipant[] used = Array.FindAll(participants, participant => participant.IsUsed);
            AtomicWrite write = BuildWrite(participants, used, paths, session);
            addOperations(write, outcome);
            Invariant.Check(write.Operations.Count > 0, "A decision to write must add at least one operation.");
            turn.AddEndTo(write);
            CommitResult result = await store.CommitAsync(write, deadline, cancellationToken);
            if (result.Committed)
            {
                turn.OnCommitted();
                foreach (TransactionParticipant participant in used)
                {
                    participant.OnCommitted(result);
                }

                return (outcome, result);
            }

            if (result == CommitResult.SessionEnded)
            {
                continue;
            }

            if (result.Attachment is not null)
            {
                return (outcome, null);
            }

            await RecoverAsync(used, write, result, deadline);
            if (write.IsConflict(result))
            {
                turn.OnConflict();
            }

            conflicts++;
            if (mayBackOff && conflicts >= ConflictsBeforeBackoff)
            {
                await ConflictBackoff.WaitAsync(clock);
            }
            else
            {
                reread = result.Reread;
            }
        }

        throw StoreUnavailableException.Overtaken();
    }

    /// <summary>Whether a rejection may rest on a torn read or on a stale cache (step 3).</summary>
    private static bool MustConfirmRejection(TransactionParticipant[] participants, bool isCached) =>
        Array.Exists(participants, participant => participant.IsNewerThanSnapshot)
        || (isCached && Array.Exists(participants, participant => participant.MayBeStale));

    /// <summary>Collects the changes and version checks of the participants that the decision has used (step 4).</summary>
    private static AtomicWrite BuildWrite(
        TransactionParticipant[] all,
        TransactionParticipant[] used,
        string[] paths,
        ZooKeeperClient session
    )
    {
        var write = new AtomicWrite(all[0].Resource)
        {
            Session = session,
            // A read behind the write is not a snapshot, so it suits only a single resource whose state may be cached.
            Reread = all is [{ MayBeStale: true }] && paths.Length <= 2 ? paths : [],
            OnLateCommit = late =>
            {
                foreach (TransactionParticipant participant in used)
                {
                    participant.OnLateCommit(late);
                }
            },
        };
        foreach (TransactionParticipant participant in used)
        {
            participant.AddTo(write);
        }

        return write;
    }

    /// <summary>Loads all participants from the cache in the first attempt, and later from the read behind a failed write (step 2).</summary>
    /// <returns>False if any participant must be read.</returns>
    private static async Task<bool> TryLoadWithoutReadAsync(
        TransactionParticipant[] participants,
        bool isFirst,
        IReadOnlyList<NodeData?>? reread,
        Deadline deadline
    )
    {
        if (reread is not null)
        {
            await LoadAsync(participants, [.. reread], deadline);
            return true;
        }

        if (!isFirst)
        {
            return false;
        }

        foreach (TransactionParticipant participant in participants.Where(participant => participant.Nodes.Count > 0))
        {
            if (!participant.TryLoadCached())
            {
                return false;
            }
        }

        await LoadAsync(Array.FindAll(participants, participant => participant.Nodes.Count == 0), [], deadline);
        return true;
    }

    private Task<NodeData?[]> ReadAsync(string[] paths, int expectedBytes, Deadline deadline)
    {
        int bytesEach = expectedBytes / Math.Max(1, paths.Length);
        return store.InSessionAsync((session, token) => session.GetDataAsync(paths, Freshness.Latest, token, bytesEach), deadline);
    }

    /// <summary>
    /// Gives each participant its share of the znodes. Some participants make further reads, so all are loaded concurrently; otherwise a
    /// transaction would need a round trip for each of its resources.
    /// </summary>
    private static Task LoadAsync(TransactionParticipant[] participants, NodeData?[] nodes, Deadline deadline)
    {
        int offset = 0;
        List<Task> loads = [];
        foreach (TransactionParticipant participant in participants)
        {
            NodeData?[] own = nodes[offset..(offset + participant.Nodes.Count)];
            offset += own.Length;
            loads.Add(LoadOneAsync(participant, own));
        }

        return Task.WhenAll(loads);

        // A participant that throws synchronously must fail only its own task, so that the other loads are still awaited.
        async Task LoadOneAsync(TransactionParticipant participant, NodeData?[] own) => await participant.LoadAsync(own, deadline);
    }

    /// <summary>
    /// Lets the participants repair a cause of the failed write that would persist after a new read, such as a missing parent znode.
    /// </summary>
    private static async Task RecoverAsync(TransactionParticipant[] used, AtomicWrite write, CommitResult failure, Deadline deadline)
    {
        if (failure.Error is not (ErrorCode.BadVersion or ErrorCode.NodeExists or ErrorCode.NotEmpty or ErrorCode.NoNode))
        {
            throw new StoreUnavailableException($"ZooKeeper rejected the write: {failure.Error}.");
        }

        string failedPath = write.Operations[failure.FailedIndex].Path;
        if (failure.Error == ErrorCode.BadVersion && Array.Exists(used, participant => participant.Resource == failedPath))
        {
            return;
        }

        // If the version conflict was on a child znode, only the participant that owns the child recovers: it must refresh the child's
        // version, because the next attempt does not read children. Any other failure is passed to all participants in the write.
        TransactionParticipant[] owners =
            failure.Error == ErrorCode.BadVersion
                ? Array.FindAll(used, participant => failedPath.StartsWith($"{participant.Resource}/", StringComparison.Ordinal))
                : [];
        await Task.WhenAll((owners.Length > 0 ? owners : used).Select(participant => participant.RecoverAsync(write, failure, deadline)));
    }
}
