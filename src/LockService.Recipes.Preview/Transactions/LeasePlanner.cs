using LockService.Recipes.Elections;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Locks;
using LockService.Recipes.Preview.Groups;
using LockService.Store;
using LockService.Store.Documents;

namespace LockService.Recipes.Preview.Transactions;

/// <summary>Adds the participants for leases, locks and elections to a transaction. Malformed lease ids get no participant.</summary>
internal sealed class LeasePlanner(
    LeaseTerminator terminator,
    MemberLeaseTerminator members,
    LeaseStore leaseStore,
    LeaseReader leaseReader,
    ZnodeStore store,
    CoordinationOptions options
)
{
    /// <summary>
    /// Adds the leases that the transaction releases, with the documents (lists of holders and waiters) of the resources that they hold.
    /// Call this before <see cref="AddLease"/>, which adds a lease without its documents.
    /// </summary>
    internal void AddReleases(ParticipantMap participants, IEnumerable<string> leaseIds)
    {
        foreach (LeaseId leaseId in leaseIds.Select(id => LeaseId.Parse(options.Root, id)).OfType<LeaseId>())
        {
            participants.GetOrAdd(ParticipantKind.Lease, leaseId.Path, () =>
            {
                if (leaseId.Resource.Kind == LeaseKind.Group)
                {
                    return members.Enlist(leaseId);
                }

                return terminator.Enlist(leaseId, AddDocument(leaseId.Resource));
            });
        }

        DocumentParticipant<LeaseDocument?, bool> AddDocument(LeaseResource resource) =>
            participants.GetOrAdd(ParticipantKind.LeaseDocument, resource.Path, () =>
                leaseStore.Of(resource.Kind).Documents.Enlist(resource.Name)
            );
    }

    internal void AddLease(ParticipantMap participants, string leaseId)
    {
        if (LeaseId.Parse(options.Root, leaseId) is { } parsedId)
        {
            participants.GetOrAdd(ParticipantKind.Lease, parsedId.Path, () => terminator.Enlist(parsedId));
        }
    }

    internal void AddElection(ParticipantMap participants, string name) =>
        participants.GetOrAdd(ParticipantKind.Election, name, () => new TermParticipant(leaseStore.Of(LeaseKind.Election)[name]));

    internal void AddLock(ParticipantMap participants, string name) =>
        participants.GetOrAdd(ParticipantKind.Lock, name, () =>
            new LockParticipant(leaseStore, leaseReader, store, leaseStore.Of(LeaseKind.Lock)[name])
        );
}
