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
    ConflictFindings findings,
    CommitPipelines pipelines,
    InstanceLifetime lifetime
) : ILeaseTerminator
{
    public async Task<bool> EndAsync(Lease lease, LeaseEnd end, Deadline deadline, IdempotencyRecord? record = null)
    {
        LeaseEnd last = end;
        (bool hasEnded, LeaseChange change) = await leaseStore.ChangeAsync(lease.Resource, Decide, deadline, record);
        if (end.Reason == LeaseEventType.Expired && change.Before.HolderOf(lease.Node) is null)
        {
            // Usually another instance has ended the lease first. But a znode that its document does not list would expire again and again.
            var write = new AtomicWrite(lease.Resource.Path);
            LeaseBindings bound = await bindings.ReadAsync(lease.Path, deadline);
            bound.AddTo(write);
            write.Delete(lease.Path, end.Version);
            await pipelines.CommitAsync(write, CancellationToken.None);
        }

        return hasEnded;

        (bool HasEnded, LeaseDocument Next) Decide(LeaseDocument document)
        {
            if (last.IsRejected || document.HolderOf(lease.Node) is null)
            {
                return (false, document);
            }

            last = WithDelay(document, end);
            return (true, document.End(last));
        }
    }

    /// <summary>Adds the lock delay, if any, that follows a lease when it expires or is revoked.</summary>
    internal LeaseEnd WithDelay(LeaseDocument document, LeaseEnd end)
    {
        if (end.Reason is null || document.HolderOf(end.Node) is not { DelayMs: > 0 } holder)
        {
            return end;
        }

        return end with
        {
            Delay = holder.ToDelay(holder.DelayMs, lifetime.Id),
        };
    }

    /// <summary>Creates the participant through which a transaction requires a lease of any kind to be held.</summary>
    internal LeaseParticipant Enlist(Lease lease) => new(bindings, lease);

    /// <summary>Creates the participant through which a transaction can release a lease from its document.</summary>
    internal LeaseParticipant Enlist(Lease lease, DocumentParticipant<LeaseDocument?, bool> resource) =>
        new ListedLease(findings, bindings, lease, resource);

    private sealed class ListedLease(
        ConflictFindings findings,
        LeaseBindingsReader bindings,
        Lease lease,
        DocumentParticipant<LeaseDocument?, bool> resource
    ) : LeaseParticipant(bindings, lease)
    {
        protected override void Release()
        {
            findings.SetBindings(Lease.Path, Bound);
            resource.Apply(current =>
            {
                LeaseDocument document = current.Content ?? LeaseDocument.Empty;
                return new(true, document.End(new LeaseEnd(Lease.Node)).Advance(), true);
            });
        }
    }
}
