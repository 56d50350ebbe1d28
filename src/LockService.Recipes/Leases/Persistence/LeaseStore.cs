using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Idempotency;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>Holds the <see cref="LeaseRepository"/> of each kind, and reads and changes their documents. Thread-safe.</summary>
internal sealed class LeaseStore
{
    private readonly Dictionary<string, LeaseRepository> _byFolder = [];

    public LeaseStore(LeaseDocumentPolicy policy, DocumentRepositories repositories, CoordinationOptions options)
    {
        foreach (LeaseKind kind in LeaseKind.WithWaiters)
        {
            var documents = new DocumentFormat<LeaseDocument?, bool>(
                kind.Folder,
                data => LeaseDocument.Parse(data),
                document => document!.ToBytes(),
                LeaseRecordJson.Default.Boolean
            )
            {
                IsVacant = document => !policy.HasNode(document),
                Policy = policy,
                // Holders and waiters beyond a page of each are stored in pages.
                ExpectedBytes = 16 * 1024,
            };
            _byFolder.Add(kind.Folder, new LeaseRepository(options.Root, kind, repositories.GetOrAdd(documents), policy));
        }
    }

    /// <summary>Returns the repository of one of the <see cref="LeaseKind.WithWaiters"/> kinds.</summary>
    internal LeaseRepository Of(LeaseKind kind) => _byFolder[kind.Folder];

    /// <summary>Returns the repository of a kind; null if the kind has no <see cref="LeaseDocument"/>.</summary>
    internal LeaseRepository? Find(LeaseKind kind) => _byFolder.GetValueOrDefault(kind.Folder);

    /// <inheritdoc cref="LeaseRepository.ReadAsync"/>
    internal Task<LeaseDocument> ReadAsync(LeaseResource resource, CancellationToken cancellationToken) =>
        Of(resource.Kind).ReadAsync(resource.Name, cancellationToken);

    /// <summary>Changes a document, for a decision that has no outcome besides the next document.</summary>
    internal async Task<LeaseChange> ChangeAndGrantAsync(
        LeaseResource resource,
        Func<LeaseDocument, LeaseDocument> decide,
        Deadline deadline,
        CancellationToken withdrawal = default
    ) => (await ChangeAndGrantAsync<bool>(resource, document => (true, decide(document)), deadline, withdrawal: withdrawal)).Change;

    /// <summary>Changes a document, and grants the leases that the change has unblocked in the same write.</summary>
    /// <param name="decide">
    /// Maps the current document to an outcome and the next document, which is the same object if nothing changes. It runs again after
    /// every conflict, and only its last result is written.
    /// </param>
    /// <param name="record">The idempotency record to create if the document changes, or null.</param>
    /// <param name="endsWrite">
    /// If true, later changes are not batched into the same write. Callers that return the zxid as a version need this, so that the zxid
    /// identifies their change.
    /// </param>
    /// <param name="mayBeDelayed">
    /// Whether the write may wait up to 50 ms to be batched with a release instead of conflicting with it.
    /// </param>
    /// <param name="withdrawal">Cancels the change while it is still waiting for its write.</param>
    /// <returns>The last decision, which is the one that was committed.</returns>
    internal async Task<(TOutcome Outcome, LeaseChange Change)> ChangeAndGrantAsync<TOutcome>(
        LeaseResource resource,
        Func<LeaseDocument, (TOutcome Outcome, LeaseDocument Next)> decide,
        Deadline deadline,
        IdempotencyRecord? record = null,
        bool endsWrite = false,
        bool mayBeDelayed = false,
        CancellationToken withdrawal = default
    )
    {
        var change = new DocumentChange<LeaseDocument?, (TOutcome, LeaseDocument, LeaseDocument)>(Decide, endsWrite, deadline, record)
        {
            MayBeDelayed = mayBeDelayed,
            Withdrawal = withdrawal,
        };
        var written = await Of(resource.Kind).Documents.ChangeAsync(resource.Name, change, CancellationToken.None);
        (TOutcome outcome, LeaseDocument before, LeaseDocument after) = written.Outcome;
        return (outcome, new LeaseChange(before.AsCommitted(written.Zxid), after.AsCommitted(written.Zxid), written.Zxid));

        Decision<LeaseDocument?, (TOutcome, LeaseDocument, LeaseDocument)> Decide(DocumentNode<LeaseDocument?> current)
        {
            LeaseDocument seen = current.Content ?? LeaseDocument.Empty;
            (TOutcome decided, LeaseDocument next) = decide(seen);

            // Saving removals is not an effect of the request, so it must not create the request's idempotency record.
            bool isEffective = !ReferenceEquals(next, seen) || (seen.HasUnsavedRemovals && record is null);
            if (!isEffective)
            {
                return new(false, seen, (decided, seen, seen));
            }

            LeaseDocument withGrants = next.GrantToNextWaiters();
            return new(true, withGrants, (decided, seen, withGrants));
        }
    }
}
