using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Transactions;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>Holds the <see cref="LeaseDirectory"/> of each kind, and changes the queues of one or several resources. Thread-safe.</summary>
internal sealed class LeaseStore
{
    private readonly TransactionRunner _transactions;
    private readonly Dictionary<string, LeaseDirectory> _byFolder = [];

    public LeaseStore(LeasePolicy policy, DocumentDirectories directories, TransactionRunner transactions, CoordinationOptions options)
    {
        _transactions = transactions;
        foreach (LeaseKind kind in LeaseKind.Queued)
        {
            var documents = new DocumentKind<LeaseDocument?, bool>(
                kind.Folder,
                data => LeaseDocument.Parse(data),
                document => document!.ToBytes(),
                LeaseRecordJson.Default.Boolean
            )
            {
                IsVacant = document => !policy.HasNode(document),
                Policy = policy,
                ReadAtOnce = 100,
            };
            _byFolder.Add(kind.Folder, new LeaseDirectory(options.Root, kind, directories.GetOrAdd(documents), policy));
        }
    }

    /// <summary>Returns the directory of one of the <see cref="LeaseKind.Queued"/> kinds.</summary>
    internal LeaseDirectory Of(LeaseKind kind) => _byFolder[kind.Folder];

    /// <summary>Reads the queues of several resources. The reads are not one snapshot.</summary>
    internal Task<LeaseDocument[]> ReadAsync(IReadOnlyList<LeaseResource> resources, CancellationToken cancellationToken) =>
        Task.WhenAll(resources.Select(resource => Of(resource.Kind).ReadAsync(resource.Name, cancellationToken)));

    /// <summary>Changes queues atomically, for a decision that has no outcome besides the next queues.</summary>
    internal async Task<LeaseChange> ChangeAsync(
        IReadOnlyList<LeaseResource> resources,
        Func<LeaseDocument[], LeaseDocument[]> decide,
        Deadline deadline
    ) => (await ChangeAsync<bool>(resources, documents => (true, decide(documents)), deadline)).Change;

    /// <summary>Changes the queues of one or several resources atomically.</summary>
    /// <param name="resources">The resources, sorted by name.</param>
    /// <param name="decide">
    /// Maps the current queues to an outcome and the next queues, with the same object for a queue that does not change. It runs again
    /// after every conflict, and only its last result is written.
    /// </param>
    /// <param name="deadline">The deadline for the commit.</param>
    /// <param name="record">The idempotency record to create if a queue changes, or null.</param>
    /// <param name="mayBeDelayed">
    /// Whether the write may wait up to 50 ms to be batched with a release instead of conflicting with it.
    /// </param>
    /// <param name="withdrawal">Cancels the change, unless its write has been sent.</param>
    /// <returns>The last decision, which is the one that was committed.</returns>
    /// <exception cref="StoreUnavailableException">The change was not applied.</exception>
    /// <exception cref="OutcomeUnknownException">The change may have been applied.</exception>
    internal async Task<LeaseDecision<TOutcome>> ChangeAsync<TOutcome>(
        IReadOnlyList<LeaseResource> resources,
        Func<LeaseDocument[], (TOutcome Outcome, LeaseDocument[] Next)> decide,
        Deadline deadline,
        IdempotencyRecord? record = null,
        bool mayBeDelayed = false,
        CancellationToken withdrawal = default
    )
    {
        if (resources.Count > 1)
        {
            return await ChangeSeveralAsync(resources, decide, deadline, record, withdrawal);
        }

        LeaseResource resource = resources[0];
        var change = new DocumentChange<LeaseDocument?, LeaseDecision<TOutcome>>(Decide, endsWrite: false, deadline, record)
        {
            MayBeDelayed = mayBeDelayed,
            Withdrawal = withdrawal,
        };
        return (await Of(resource.Kind).Documents.ChangeAsync(resource.Name, change, CancellationToken.None)).Outcome;

        Decision<LeaseDocument?, LeaseDecision<TOutcome>> Decide(DocumentNode<LeaseDocument?> current)
        {
            LeaseDocument[] before = [current.Content ?? LeaseDocument.Empty];
            (TOutcome outcome, LeaseDocument[] after) = decide(before);
            var decision = new LeaseDecision<TOutcome>(outcome, new LeaseChange(before, after));
            return Replace(current, after[0], record, decision);
        }
    }

    /// <summary>Changes the queue of one resource.</summary>
    /// <param name="resource">The resource.</param>
    /// <param name="decide">Maps the current queue to the next one, or to null for no change.</param>
    /// <param name="deadline">The deadline for the commit.</param>
    /// <param name="record">The idempotency record to create if the queue changes, or null.</param>
    /// <param name="endsWrite">
    /// If true, later changes are not batched into the same write. Callers that return the zxid as a version need this, so that the zxid
    /// identifies their change.
    /// </param>
    /// <param name="cancellationToken">Stops waiting for the result.</param>
    /// <returns>The queue that the last decision saw, the queue that it produced or null, and the zxid of the write.</returns>
    internal async Task<(LeaseDocument Before, LeaseDocument? After, long Zxid)> ChangeOneAsync(
        LeaseResource resource,
        Func<LeaseDocument, LeaseDocument?> decide,
        Deadline deadline,
        IdempotencyRecord? record = null,
        bool endsWrite = false,
        CancellationToken cancellationToken = default
    )
    {
        var change = new DocumentChange<LeaseDocument?, (LeaseDocument Before, LeaseDocument? After)>(Decide, endsWrite, deadline, record);
        var written = await Of(resource.Kind).Documents.ChangeAsync(resource.Name, change, cancellationToken);
        return (written.Outcome.Before, written.Outcome.After, written.Zxid);

        Decision<LeaseDocument?, (LeaseDocument, LeaseDocument?)> Decide(DocumentNode<LeaseDocument?> current)
        {
            LeaseDocument before = current.Content ?? LeaseDocument.Empty;
            LeaseDocument? after = decide(before);
            return new(after is not null, after, (before, after));
        }
    }

    private async Task<LeaseDecision<TOutcome>> ChangeSeveralAsync<TOutcome>(
        IReadOnlyList<LeaseResource> resources,
        Func<LeaseDocument[], (TOutcome Outcome, LeaseDocument[] Next)> decide,
        Deadline deadline,
        IdempotencyRecord? record,
        CancellationToken withdrawal
    )
    {
        DocumentParticipant<LeaseDocument?, bool>[] parts =
        [
            .. resources.Select(resource => Of(resource.Kind).Documents.Enlist(resource.Name)),
        ];
        return (await _transactions.RunAsync(parts, Decide, (write, _) => Complete(write), deadline, CancellationToken.None)).Outcome;

        void Complete(AtomicWrite write)
        {
            record?.AddTo(write, "true"u8);
        }

        (bool Commits, LeaseDecision<TOutcome> Decision) Decide()
        {
            withdrawal.ThrowIfCancellationRequested();
            LeaseDocument[] before = [.. parts.Select(part => part.Current.Content ?? LeaseDocument.Empty)];
            (TOutcome outcome, LeaseDocument[] after) = decide(before);
            bool isChanged = false;
            for (int i = 0; i < parts.Length; i++)
            {
                isChanged |= parts[i].Apply(current => Replace(current, after[i], record, outcome: true)).IsEffective;
            }

            return (isChanged, new LeaseDecision<TOutcome>(outcome, new LeaseChange(before, after)));
        }
    }

    private static Decision<LeaseDocument?, TOutcome> Replace<TOutcome>(
        DocumentNode<LeaseDocument?> current,
        LeaseDocument next,
        IdempotencyRecord? record,
        TOutcome outcome
    )
    {
        // Saving removals is not an effect of the request, so it must not create the request's idempotency record.
        return next.HasUnsavedRemovals && record is null
            ? new(true, next.Advance(), outcome)
            : new(!ReferenceEquals(next, current.Content ?? LeaseDocument.Empty), next, outcome);
    }
}

/// <summary>The outcome that a decision returned to its caller, and the decision's change to the queues.</summary>
internal sealed record LeaseDecision<TOutcome>(TOutcome Outcome, LeaseChange Change);

/// <summary>A committed decision about the queues of one or several resources.</summary>
/// <param name="Before">The queues that the decision saw.</param>
/// <param name="After">The queues that the decision produced. A later change in the same write may have changed them again.</param>
internal readonly record struct LeaseChange(LeaseDocument[] Before, LeaseDocument[] After);
