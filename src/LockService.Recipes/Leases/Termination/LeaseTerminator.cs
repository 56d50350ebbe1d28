using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Instances;

namespace LockService.Recipes.Leases.Termination;

/// <summary>Ends leases, whether they are released, expire or are revoked, and applies lock delays and minimum hold times.</summary>
internal sealed class LeaseTerminator(
    LeaseStore leaseStore,
    EndUnqueuedLease endUnqueued,
    UnqueuedLeaseEnded onUnqueuedEnded,
    LeaseBindingsReader bindings,
    ConflictFindings findings,
    SharedClock sharedClock,
    InstanceLifetime lifetime,
    TimeProvider clock
)
{
    /// <summary>Ends a lease, and grants the next waiters in the same transaction.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="record">The content of its znode.</param>
    /// <param name="end">The reason and the expected version. Its <see cref="LeaseEnd.Node"/> is ignored.</param>
    /// <param name="deadline">The deadline for the commit.</param>
    /// <param name="outcome">The idempotency record to create, or null.</param>
    /// <returns>False if the lease has already ended, or if its znode was renewed.</returns>
    internal async Task<bool> EndAsync(
        Lease lease,
        LeaseRecord record,
        LeaseEnd end,
        Deadline deadline,
        IdempotencyRecord? outcome = null
    )
    {
        if (!lease.Resource.Kind.HasQueue)
        {
            return await endUnqueued(lease, record, end, outcome, deadline);
        }

        LeaseEnd last = end with { Node = lease.Node };
        return (await leaseStore.ChangeAsync(lease.Resource, Decide, deadline, outcome)).Outcome;

        (bool HasEnded, LeaseDocument Next) Decide(LeaseDocument document)
        {
            if (last.IsRejected || document.HolderOf(lease.Node) is null)
            {
                return (false, document);
            }

            last = WithDelay(document, last with { Delay = null });
            return (true, document.End(last));
        }
    }

    /// <summary>
    /// Adds the delay that follows a lease, if any: its lock delay after an expiry or a revocation, or the rest of its minimum hold time
    /// after a release.
    /// </summary>
    internal LeaseEnd WithDelay(LeaseDocument document, LeaseEnd end) =>
        (end, document.HolderOf(end.Node)) switch
        {
            ({ Reason: not null }, { DelayMs: > 0 } holder) => end with { Delay = NewDelay(holder, holder.DelayMs) },
            ({ Reason: null, Reopens: false }, { MinHoldMs: > 0 } holder) => end with { Delay = RestOfMinHold(holder) },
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

    /// <summary>Creates the participant through which a transaction checks a lease, or releases it from the given queue.</summary>
    internal LeaseParticipant Enlist(Lease lease, DocumentParticipant<LeaseDocument?, bool>? queue) =>
        new(findings, this, onUnqueuedEnded, bindings, lease, queue);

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
}

/// <summary>Ends a lease of a kind that has no queue (<see cref="LeaseKind.HasQueue"/>).</summary>
/// <returns>False if nothing was changed, because the lease has already ended or has another version.</returns>
internal delegate Task<bool> EndUnqueuedLease(Lease lease, LeaseRecord record, LeaseEnd end, IdempotencyRecord? outcome, Deadline deadline);

/// <summary>Reports that a transaction of several resources has deleted the znodes of a lease whose kind has no queue.</summary>
internal delegate void UnqueuedLeaseEnded(Lease lease, LeaseEnd end);
