using System.Text.Json;
using LockService.Recipes.Counters;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Deliveries;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Requests;
using LockService.Store.Transactions;

namespace LockService.Recipes.Preview.Transactions;

/// <summary>
/// Conditional, atomic changes to several resources. For example, a consumer can acknowledge a message, increment a counter and store a
/// result together, and only while it still holds its lock.
/// </summary>
/// <remarks>
/// Transactions have no znodes of their own. They use the same documents as the standalone calls.
/// <list type="number">
/// <item>Create one <see cref="TransactionParticipant"/> per resource, take exclusive local access to the resources, and read them.</item>
/// <item>Evaluate the conditions and apply the operations of the selected branch in order, in memory.</item>
/// <item>Write one <c>multi</c> with a version check on every resource used. On a conflict, read and decide again.</item>
/// </list>
/// <para>A read-only transaction returns a consistent snapshot and writes nothing; only such a transaction can read locks. The if/then/else
/// form follows etcd's <c>Txn</c>.</para>
/// </remarks>
internal sealed class TransactionRecipe(
    TransactionPlanner planner,
    TransactionRunner transactions,
    IdempotentRequests idempotency,
    SharedClock sharedClock,
    CoordinationOptions options,
    TimeProvider clock
)
{
    /// <summary>The maximum number of conditions, and of operations in each branch.</summary>
    public const int MaxOperations = 100;

    /// <summary>
    /// The limit on the bytes that a transaction with an idempotency key writes and reads. Reads count because their results are stored, as
    /// base64, in the idempotency record. That record and all writes must fit in one ZooKeeper request of 1 MiB.
    /// </summary>
    public const int MaxBytes = 900 * 1024;

    /// <summary>How many attempts a transaction makes before it lets other local writers of its resources go first.</summary>
    private const int AttemptsPerRound = 3;

    /// <summary>
    /// The maximum random pause between rounds of attempts, so that a transaction that keeps conflicting does not saturate ZooKeeper.
    /// </summary>
    private static readonly TimeSpan s_maxPause = TimeSpan.FromMilliseconds(5);

    /// <summary>The maximum random pause before a read-only transaction retries a snapshot invalidated by a concurrent write.</summary>
    private static readonly TimeSpan s_maxSnapshotPause = TimeSpan.FromMilliseconds(40);

    /// <summary>
    /// Executes a transaction. It is applied at most once; after any exception other than <see cref="OutcomeUnknownException"/> it was not
    /// applied.
    /// </summary>
    /// <param name="conditions">The conditions that select the branch.</param>
    /// <param name="then">The operations to apply if all conditions hold.</param>
    /// <param name="otherwise">The operations to apply otherwise.</param>
    /// <param name="cancellationToken">Cancels the request until its first write.</param>
    /// <exception cref="QueueFullException">A queue is full. Nothing was changed.</exception>
    /// <inheritdoc cref="CounterRecipe.IncrementAsync" path="/exception"/>
    public async Task<TransactionAnswer> RunAsync(
        IReadOnlyList<TransactionCondition> conditions,
        IReadOnlyList<TransactionOperation> then,
        IReadOnlyList<TransactionOperation> otherwise,
        KeyedRequest? key,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(conditions);
        ArgumentNullException.ThrowIfNull(then);
        ArgumentNullException.ThrowIfNull(otherwise);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Math.Max(conditions.Count, Math.Max(then.Count, otherwise.Count)), MaxOperations);
        TransactionOperation[] all = [.. then, .. otherwise];
        if (Array.Exists(all, operation => operation.NeedsSharedClock))
        {
            await sharedClock.EnsureSynchronizedAsync(cancellationToken);
        }

        if (conditions.Count == 0 && Array.TrueForAll(all, operation => operation is TransactionOperation.Read))
        {
            return new TransactionAnswer.Done(true, await ReadAsync(then));
        }

        if (Array.Exists(all, operation => operation is TransactionOperation.Read { Kind: ReadKind.Lock }))
        {
            throw new ArgumentException("Locks can be read only in a transaction that contains nothing but reads.", nameof(then));
        }

        return await idempotency.RunAsync<TransactionAnswer>(
            key,
            (record, deadline) =>
            {
                ParticipantMap participants = planner.Plan(conditions, all);
                Task<TransactionAnswer> commit = CommitAsync(
                    participants,
                    conditions,
                    then,
                    otherwise,
                    record,
                    deadline,
                    cancellationToken
                );
                foreach (AckParticipant acks in participants.All.OfType<AckParticipant>())
                {
                    acks.DelayExpiriesUntil(commit);
                }

                return commit;
            },
            outcome =>
            {
                StoredTransaction stored = JsonSerializer.Deserialize(outcome.Json.Span, StoredTransactionJson.Default.StoredTransaction)!;
                return new TransactionAnswer.Done(
                    stored.Succeeded,
                    [.. stored.Results.Select(result => result.At(outcome.Stat.CreatedZxid, outcome.Stat.CreatedAt))]
                );
            }
        );
    }

    /// <summary>
    /// Runs the transaction in rounds of a few attempts. During a round, this instance's other writes to the same resources wait. They run
    /// between the rounds, so that a transaction that keeps getting version conflicts from other instances does not starve them.
    /// </summary>
    private async Task<TransactionAnswer> CommitAsync(
        ParticipantMap participants,
        IReadOnlyList<TransactionCondition> conditions,
        IReadOnlyList<TransactionOperation> then,
        IReadOnlyList<TransactionOperation> otherwise,
        IdempotencyRecord? record,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        int attempts;
        while (true)
        {
            attempts = 0;
            (TransactionAnswer? last, CommitResult? written) = await transactions.RunAsync(
                participants.All,
                Decide,
                AddRecord,
                deadline,
                CancellationToken.None
            );
            if (last is TransactionAnswer.Done done)
            {
                return done with
                {
                    Results = [.. done.Results.Select(result => result.At(written?.Zxid ?? 0, written?.CommittedAtMs ?? 0))],
                };
            }

            if (last is not null)
            {
                return last;
            }

            await Task.Delay(s_maxPause * RandomSource.NextDouble(), clock, CancellationToken.None);
        }

        // A null outcome ends the round.
        (bool Commits, TransactionAnswer? Outcome) Decide()
        {
            cancellationToken.ThrowIfCancellationRequested();
            attempts++;
            if (attempts > AttemptsPerRound)
            {
                return (false, null);
            }

            // Evaluate every condition, even after one has failed, so that the write checks the versions of all their resources.
            bool succeeded = conditions.Count(participants.Holds) == conditions.Count;
            TransactionAnswer outcome = Apply(participants, succeeded, succeeded ? then : otherwise, isRecorded: record is not null);

            // If no resource was used, there is nothing to write or to check.
            return (outcome is TransactionAnswer.Done && participants.All.Any(part => part.IsUsed), outcome);
        }

        void AddRecord(AtomicWrite write, TransactionAnswer? outcome)
        {
            if (record is not null && outcome is TransactionAnswer.Done(var succeeded, var results))
            {
                var stored = new StoredTransaction(succeeded, results);
                record.AddTo(write, JsonSerializer.SerializeToUtf8Bytes(stored, StoredTransactionJson.Default.StoredTransaction));
            }
        }
    }

    /// <summary>Applies the operations of the selected branch in memory, and stops at the first rejection.</summary>
    private static TransactionAnswer Apply(
        ParticipantMap participants,
        bool succeeded,
        IReadOnlyList<TransactionOperation> branch,
        bool isRecorded
    )
    {
        var results = new List<OperationResult>();
        long bytes = 0;
        foreach (TransactionOperation operation in branch)
        {
            OperationResult result = participants.Apply(operation);
            bytes += operation.Bytes + ((result.Body?.Length ?? 0) * 4L / 3);
            if (isRecorded && bytes > MaxBytes)
            {
                result = new OperationResult { Rejection = OperationRejection.TooLarge };
            }

            if (result.Rejection != OperationRejection.None)
            {
                return new TransactionAnswer.Rejected(results.Count, operation, result);
            }

            results.Add(result);
        }

        return new TransactionAnswer.Done(succeeded, results);
    }

    /// <summary>Reads a consistent snapshot of the resources.</summary>
    private async Task<IReadOnlyList<OperationResult>> ReadAsync(IReadOnlyList<TransactionOperation> reads)
    {
        var deadline = Deadline.After(options.StoreDeadline, clock);
        while (!deadline.HasPassed(clock))
        {
            ParticipantMap participants = planner.Plan([], reads);
            (OperationResult[] results, _) = await transactions.RunAsync(
                participants.All,
                () => (Commits: false, reads.Select(participants.Apply).ToArray()),
                (_, _) => { },
                deadline
            );
            if (!Array.Exists(results, result => result.IsOutdated))
            {
                return results;
            }

            await Task.Delay(s_maxSnapshotPause * RandomSource.NextDouble(), clock, CancellationToken.None);
        }

        throw new StoreUnavailableException("The resources kept changing, so no consistent snapshot could be read in time.");
    }
}
