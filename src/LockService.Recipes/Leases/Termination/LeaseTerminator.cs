using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Instances;

namespace LockService.Recipes.Leases.Termination;

/// <summary>
/// Ends the leases that a queue lists, whether they are released, expire or are revoked. The same transaction starts a lock delay or the
/// rest of a minimum hold time, or else grants the next waiters.
/// </summary>
internal sealed class LeaseTerminator(
    LeaseStore leaseStore,
    LeaseBindingsReader bindings,
    ConflictFindings findings,
    CommitPipelines pipelines,
    SharedClock sharedClock,
    InstanceLifetime lifetime,
    TimeProvider clock
) : ILeaseTerminator
{
    public async Task<bool> EndAsync(Lease lease, LeaseEnd end, Deadline deadline, IdempotencyRecord? record = null)
    {
        LeaseEnd last = end;
        (bool hasEnded, LeaseChange change) = await leaseStore.ChangeAsync(lease.Resource, Decide, deadline, record);
        if (end.Reason == LockEventType.Expired && change.Before.HolderOf(lease.Node) is null)
        {
            // Usually another instance has ended the lease first. But a znode that its queue does not list would expire again and again.
            var write = new AtomicWrite(lease.Resource.Path);
            (await bindings.ReadAsync(lease.Path, deadline)).AddTo(write);
            await pipelines.CommitAsync(write.Delete(lease.Path, end.Version), CancellationToken.None);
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

    /// <summary>
    /// Adds the delay that follows a lease, if any: its lock delay after an expiry or a revocation, or the rest of its minimum hold time
    /// after a release. Such a release also completes a run.
    /// </summary>
    internal LeaseEnd WithDelay(LeaseDocument document, LeaseEnd end) =>
        (end, document.HolderOf(end.Node)) switch
        {
            ({ Reason: not null }, { DelayMs: > 0 } holder) => end with { Delay = NewDelay(holder, holder.DelayMs) },
            ({ Reason: null, Reopens: false }, { MinHoldMs: > 0 } holder) => end with
            {
                Delay = RestOfMinHold(holder),
                CompletesRun = true,
            },
            _ => end,
        };

    /// <returns>Null if the minimum hold time has elapsed.</returns>
    private Holder? RestOfMinHold(Holder holder)
    {
        // If the shared time of the grant is unknown, the minimum hold counts from now, so the lock becomes available late but never early.
        long age = holder.HeldFrom > 0 ? Math.Max(0, sharedClock.Now - holder.HeldFrom) : 0;
        long opensAt = holder.HeldFrom switch
        {
            > 0 => holder.HeldFrom + holder.MinHoldMs,
            _ when sharedClock.IsKnown => sharedClock.Latest + holder.MinHoldMs,
            _ => 0,
        };
        return age < holder.MinHoldMs ? NewDelay(holder, holder.MinHoldMs - age, opensAt) with { MinHoldMs = holder.MinHoldMs } : null;
    }

    /// <summary>Creates the participant through which a transaction requires a lease of any kind to be held.</summary>
    internal LeaseParticipant Enlist(Lease lease) => new(bindings, lease);

    /// <summary>Creates the participant through which a transaction can release a lease from its queue.</summary>
    internal LeaseParticipant Enlist(Lease lease, DocumentParticipant<LeaseDocument?, bool> queue) =>
        new QueuedLease(this, findings, bindings, lease, queue);

    private Holder NewDelay(Holder ended, long ms, long opensAt = 0) =>
        new(Holder.NewDelayNode(), ended.Owner, LockMode.Exclusive)
        {
            IsDelay = true,
            TtlMs = ms,
            Record = new LeaseRecord
            {
                Owner = ended.Owner,
                Account = ended.Account,
                TtlMs = ms,
                OpensAt = opensAt,
                Since = clock.GetUtcNow(),
                Instance = lifetime.Id,
            },
        };

    private sealed class QueuedLease(
        LeaseTerminator terminator,
        ConflictFindings findings,
        LeaseBindingsReader bindings,
        Lease lease,
        DocumentParticipant<LeaseDocument?, bool> queue
    ) : LeaseParticipant(bindings, lease)
    {
        protected override void Release()
        {
            findings.SetBindings(Lease.Path, Bound);
            queue.Apply(current =>
            {
                LeaseDocument document = current.Content ?? LeaseDocument.Empty;
                return new(true, document.End(terminator.WithDelay(document, new LeaseEnd(Lease.Node))).Advance(), true);
            });
        }
    }
}
