using System.Text.Json;
using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes;

/// <summary>
/// Changes of several resources in one transaction, on conditions: all of them or none. So a consumer acknowledges its message, counts it and stores its
/// result at once, and only while it still holds its lock.
/// </summary>
/// <remarks>
/// A transaction is made of the parts that the single changes use (<see cref="TransactionParticipant"/>), and mixes with them: at each counter, key, fence and queue it
/// stands in the same line. <see cref="MultiDocumentTransaction"/> tells the steps. Operations act in order, each on what those before it left.
/// <para>One that only reads shows one moment, and writes nothing; only such a one can read locks.</para>
/// </remarks>
public sealed class Transactions
{
    /// <summary>The most operations and conditions of one transaction, each.</summary>
    public const int MaxOperations = 100;

    /// <summary>
    /// The most bytes that a transaction under a key writes and reads. What it reads is recorded for repetitions, as text that is longer by a third, and all of it
    /// travels to ZooKeeper in one request, which may have 1 MiB.
    /// </summary>
    public const int MaxBytes = 900 * 1024;

    private static readonly Dictionary<string, IReadOnlyList<LockMember>> s_noLocks = [];

    /// <summary>How often a transaction is tried before others of this instance have their turn.</summary>
    private const int AttemptsInTurn = 3;

    /// <summary>Between two turns, so that ZooKeeper has time for others if the transaction can never succeed.</summary>
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMilliseconds(5);

    private readonly LeaseServices _services;
    private readonly Counters _counters;
    private readonly Fences _fences;
    private readonly Configuration _configuration;
    private readonly Queues _queues;

    internal Transactions(LeaseServices services, Counters counters, Fences fences, Configuration configuration, Queues queues) =>
        (_services, _counters, _fences, _configuration, _queues) = (services, counters, fences, configuration, queues);

    /// <summary>Carries out a transaction. Happens exactly once or, if an exception other than <see cref="EffectUnknownException"/> is thrown, not at all.</summary>
    /// <param name="conditions">If all of them hold, <paramref name="then"/> is done.</param>
    /// <param name="then">What to do then.</param>
    /// <param name="otherwise">What to do if not.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Gives up before anything is done.</param>
    /// <exception cref="QueueFullException">A queue has no room. Nothing was done.</exception>
    /// <inheritdoc cref="Counters.IncrementAsync" path="/exception"/>
    public async Task<TransactionAnswer> RunAsync(
        IReadOnlyList<TransactionCondition> conditions,
        IReadOnlyList<TransactionOperation> then,
        IReadOnlyList<TransactionOperation> otherwise,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        ArgumentNullException.ThrowIfNull(conditions);
        ArgumentNullException.ThrowIfNull(then);
        ArgumentNullException.ThrowIfNull(otherwise);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Math.Max(conditions.Count, Math.Max(then.Count, otherwise.Count)), MaxOperations);
        TransactionOperation[] all = [.. then, .. otherwise];
        if (Array.Exists(all, operation => operation is TransactionOperation.Enqueue))
        {
            await _services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        }

        if (conditions.Count == 0 && Array.TrueForAll(all, operation => operation is TransactionOperation.Read))
        {
            return new TransactionAnswer.Done(true, await ReadAsync(then).ConfigureAwait(false));
        }

        if (Array.Exists(all, operation => operation is TransactionOperation.Read { Kind: ReadKind.Lock }))
        {
            throw new ArgumentException("Locks can be read only by a transaction of nothing but reads.", nameof(then));
        }

        return await _services
            .Keyed.RunAsync<TransactionAnswer>(
                key,
                (record, deadline) =>
                    _configuration.Pieces.RunAsync(all.OfType<TransactionOperation.PutConfig>().Select(put => put.Value), deadline, until =>
                        RunAsync(conditions, then, otherwise, record, until)
                    ),
                outcome =>
                {
                    StoredTransaction stored = JsonSerializer.Deserialize(
                        outcome.Json.Span,
                        StoredTransactionJson.Default.StoredTransaction
                    )!;
                    return new TransactionAnswer.Done(
                        stored.Succeeded,
                        [.. stored.Results.Select(one => one.At(outcome.Stat.CreatedZxid, outcome.Stat.CreatedAt))]
                    );
                }
            )
            .ConfigureAwait(false);
    }

    private async Task<TransactionAnswer> RunAsync(
        IReadOnlyList<TransactionCondition> conditions,
        IReadOnlyList<TransactionOperation> then,
        IReadOnlyList<TransactionOperation> otherwise,
        OutcomeRecord? record,
        Deadline deadline
    )
    {
        TransactionOperation[] operations = [.. then, .. otherwise];
        var parts = new TransactionParts(
            _services,
            _counters,
            _fences,
            _configuration,
            _queues,
            operations,
            await FindLocksAsync(operations.OfType<TransactionOperation.Release>(), deadline).ConfigureAwait(false)
        );
        foreach (TransactionCondition condition in conditions)
        {
            parts.Prepare(condition);
        }

        bool succeeded = false;
        TransactionAnswer? refusal = null;
        IReadOnlyList<OperationResult> results = [];
        CommitResult? written = await ChangeAsync(
                parts.All,
                () =>
                {
                    succeeded = conditions.Aggregate(true, (holds, condition) => parts.Holds(condition) && holds);
                    var done = new List<OperationResult>();
                    refusal = null;
                    long bytes = 0;
                    foreach (TransactionOperation operation in succeeded ? then : otherwise)
                    {
                        OperationResult result = parts.Apply(operation);
                        bytes += operation.Bytes + ((result.Body?.Length ?? 0) * 4L / 3);
                        if (record is not null && bytes > MaxBytes)
                        {
                            result = new OperationResult { Refusal = OperationRefusal.TooLarge };
                        }

                        if (result.Refusal != OperationRefusal.None)
                        {
                            refusal = new TransactionAnswer.Refused(done.Count, operation, result);
                            return false;
                        }

                        done.Add(result);
                    }

                    results = done;
                    // What only looks, or does nothing, needs no transaction.
                    return parts.All.Any(part => part.IsUsed);
                },
                unit =>
                    record?.AddTo(
                        unit,
                        JsonSerializer.SerializeToUtf8Bytes(
                            new StoredTransaction(succeeded, [.. results.Select(one => one.Settled())]),
                            StoredTransactionJson.Default.StoredTransaction
                        )
                    ),
                deadline
            )
            .ConfigureAwait(false);
        return refusal
            ?? new TransactionAnswer.Done(
                succeeded,
                [.. results.Select(one => one.Settled().At(written?.Zxid ?? 0, written?.CommittedAtMs ?? 0))]
            );
    }

    /// <summary>
    /// Carries out a <see cref="MultiDocumentTransaction"/>. While other instances are faster, it leaves its places now and then: who stands behind it there has a simpler
    /// change to make, and succeeds where it does not.
    /// </summary>
    private async Task<CommitResult?> ChangeAsync(
        IReadOnlyCollection<TransactionParticipant> parts,
        Func<bool> decide,
        Action<AtomicWrite> addOthers,
        Deadline deadline
    )
    {
        while (true)
        {
            int attempts = 0;
            CommitResult? written = await new MultiDocumentTransaction(_services, parts)
                .RunAsync(() => ++attempts <= AttemptsInTurn && decide(), addOthers, deadline)
                .ConfigureAwait(false);
            if (attempts <= AttemptsInTurn)
            {
                return written;
            }

            await Task.Delay(s_longestPause * Chance.Share(), _services.Clock, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Reads everything as it is at one moment.</summary>
    private async Task<IReadOnlyList<OperationResult>> ReadAsync(IReadOnlyList<TransactionOperation> reads)
    {
        var deadline = Deadline.After(_services.Options.StoreDeadline, _services.Clock);
        while (!deadline.HasPassed(_services.Clock))
        {
            var parts = new TransactionParts(_services, _counters, _fences, _configuration, _queues, reads, s_noLocks);
            OperationResult[] results = [];
            await new MultiDocumentTransaction(_services, parts.All)
                .RunAsync(
                    () =>
                    {
                        results = [.. reads.Select(parts.Apply)];
                        return false;
                    },
                    _ => { },
                    deadline
                )
                .ConfigureAwait(false);
            if (!Array.Exists(results, result => result.IsOutdated))
            {
                return results;
            }
        }

        throw new StoreUnavailableException("What was to be read kept changing.");
    }

    /// <summary>Which locks those leases are on that are on several.</summary>
    private async Task<IReadOnlyDictionary<string, IReadOnlyList<LockMember>>> FindLocksAsync(
        IEnumerable<TransactionOperation.Release> releases,
        Deadline deadline
    )
    {
        Lease[] leases =
        [
            .. releases
                .Select(one => Lease.Parse(_services.Options.Root, one.LeaseId))
                .OfType<Lease>()
                .Where(one => one.IsOfSeveralLocks)
                .Distinct(),
        ];
        return leases.Length == 0
            ? s_noLocks
            : (await new LeaseReader(_services).FindAsync(leases, deadline).ConfigureAwait(false))
                .OfType<SeenLease>()
                .ToDictionary(one => one.Lease.Id, one => one.Held.Record.Locks!);
    }
}
