using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Instances;

namespace LockService.Recipes.Leases.Termination;

/// <summary>
/// Ends the leases that a document lists, whether they are released, expire or are revoked. The same transaction starts a lock delay, or
/// else grants the next waiters.
/// </summary>
internal sealed class LeaseTerminator(
    LeaseStore leaseStore,
    LeaseBindingsReader bindings,
    NextAttemptHints hints,
    ZnodeStore store,
    InstanceLifetime lifetime
) : ILeaseTerminator
{
    public async Task<bool> EndAsync(LeaseId leaseId, HolderRemoval removal, Deadline deadline, IdempotencyRecord? record = null)
    {
        if (removal.HasChildren)
        {
            hints.SetBindings(leaseId.Path, await bindings.ReadAsync(leaseId.Path, deadline));
        }

        HolderRemoval last = removal;
        (bool hasEnded, LeaseChange change) = await leaseStore.ChangeAndGrantAsync(leaseId.Resource, Decide, deadline, record);
        if (removal.Reason == LeaseEventType.Expired && change.Before.HolderOf(leaseId.Node) is null)
        {
            // Usually another instance has ended the lease first. But a znode that its document does not list would expire again and again.
            var write = new AtomicWrite(leaseId.Resource.Path);
            LeaseBindings bound = await bindings.ReadAsync(leaseId.Path, deadline);
            bound.AddTo(write);
            write.Delete(leaseId.Path, removal.Version);
            await store.CommitAsync(write);
        }

        return hasEnded;

        (bool HasEnded, LeaseDocument Next) Decide(LeaseDocument document)
        {
            if (last.IsRejected || document.HolderOf(leaseId.Node) is null)
            {
                return (false, document);
            }

            last = WithDelay(document, removal);
            return (true, document.RemoveHolder(last));
        }
    }

    /// <summary>Adds the lock delay, if any, that follows a lease when it expires, or is revoked from a holder that has stopped.</summary>
    internal HolderRemoval WithDelay(LeaseDocument document, HolderRemoval removal)
    {
        if (removal.IsReleaseByHolder || document.HolderOf(removal.Node) is not { } holder)
        {
            return removal;
        }

        long delayMs = holder.IsDelay ? removal.KeptDelayMs : holder.DelayMs;
        return delayMs > 0 ? removal with { Delay = holder.ToDelay(delayMs, lifetime.Id) } : removal;
    }

    /// <summary>Creates the participant through which a transaction requires a lease of any kind to be held.</summary>
    internal LeaseParticipant Enlist(LeaseId leaseId) => new(bindings, leaseId);

    /// <summary>Creates the participant through which a transaction can release a lease from its document.</summary>
    internal LeaseParticipant Enlist(LeaseId leaseId, DocumentParticipant<LeaseDocument?, bool> resource) =>
        new HolderParticipant(hints, bindings, leaseId, resource);

    private sealed class HolderParticipant(
        NextAttemptHints hints,
        LeaseBindingsReader bindings,
        LeaseId leaseId,
        DocumentParticipant<LeaseDocument?, bool> resource
    ) : LeaseParticipant(bindings, leaseId)
    {
        protected override void Release()
        {
            hints.SetBindings(Lease.Path, Bound);
            resource.Apply(current =>
            {
                LeaseDocument document = current.Content ?? LeaseDocument.Empty;
                return new(true, document.RemoveHolder(new HolderRemoval(Lease.Node)).GrantToNextWaiters(), true);
            });
        }
    }
}
