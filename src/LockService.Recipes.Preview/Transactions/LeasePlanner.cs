using LockService.Recipes.Elections;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Locks;
using LockService.Recipes.Preview.Groups;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Reads;

namespace LockService.Recipes.Preview.Transactions;

/// <summary>Adds the participants for leases, locks and elections to a transaction. Malformed lease ids get no participant.</summary>
internal sealed class LeasePlanner(
    LeaseTerminator terminator,
    MemberLeases members,
    LeaseStore leaseStore,
    LeaseReader leaseReader,
    StoreReader store,
    BatchedReads reads,
    CoordinationOptions options
)
{
    /// <summary>
    /// Adds the leases that the transaction releases, with the documents (lists of holders and waiters) of the resources that they hold.
    /// Call this before <see cref="AddLease"/>, which adds a lease without its documents.
    /// </summary>
    internal void AddReleases(TransactionParts parts, IEnumerable<string> leaseIds)
    {
        foreach (Lease lease in leaseIds.Select(id => Lease.Parse(options.Root, id)).OfType<Lease>())
        {
            parts.GetOrAdd(PartKind.Lease, lease.Path, () =>
            {
                if (lease.Resource.Kind == LeaseKind.Group)
                {
                    return members.Enlist(lease);
                }

                return terminator.Enlist(lease, AddDocument(lease.Resource));
            });
        }

        DocumentParticipant<LeaseDocument?, bool> AddDocument(LeaseResource resource) =>
            parts.GetOrAdd(PartKind.LeaseDocument, resource.Path, () => leaseStore.Of(resource.Kind).Documents.Enlist(resource.Name));
    }

    internal void AddLease(TransactionParts parts, string leaseId)
    {
        if (Lease.Parse(options.Root, leaseId) is { } lease)
        {
            parts.GetOrAdd(PartKind.Lease, lease.Path, () => terminator.Enlist(lease));
        }
    }

    internal void AddElection(TransactionParts parts, string name) =>
        parts.GetOrAdd(PartKind.Election, name, () => new TermParticipant(leaseStore.Of(LeaseKind.Election)[name]));

    internal void AddLock(TransactionParts parts, string name) =>
        parts.GetOrAdd(PartKind.Lock, name, () =>
            new LockParticipant(leaseStore, leaseReader, store, reads, leaseStore.Of(LeaseKind.Lock)[name])
        );
}
