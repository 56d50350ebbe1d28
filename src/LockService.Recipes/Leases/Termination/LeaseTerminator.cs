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
    /// <summary>Ends a lease on all its resources, and grants the next waiters in the same transaction.</summary>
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

        LeaseResource[] resources = record.Locks is { } locks
            ? [.. locks.Select(member => lease.Resource.Sibling(member.Name))]
            : [lease.Resource];
        bool hasDelay = end.Reason is not null && record.DelayMs > 0;
        LeaseEnd[] ends = Array.ConvertAll(resources, resource =>
            end with
            {
                Node = lease.Node,
                Version = resource == resources[0] ? end.Version : -1,
                IsSecondary = resource != resources[0],
                Delay = hasDelay ? DelayAfter(record) : null,
            }
        );
        (bool hasEnded, _) = await leaseStore.ChangeAsync(
            resources,
            documents =>
            {
                if (ends[0].IsRejected || documents[0].HolderOf(lease.Node) is null)
                {
                    return (false, documents);
                }

                IEnumerable<LeaseDocument> next = documents
                    .Select((document, i) => document.End(WithMinHold(document, ends[i]))).Advance());
                return (true, next.ToArray());
            },
            deadline,
            outcome
        );
        return hasEnded;
    }

    /// <summary>Builds the lock delay that follows an expired or revoked lease.</summary>
    internal Holder DelayAfter(LeaseRecord ended) => NewDelay(ended.Owner, ended.Account, ended.DelayMs);

    /// <summary>
    /// If a holder releases before its minimum hold time, returns the end with a delay that keeps the lock unavailable for the rest of
    /// that time. Otherwise returns the end unchanged.
    /// </summary>
    internal LeaseEnd WithMinHold(LeaseDocument document, LeaseEnd end)
    {
        if (end is not { Reason: null, Reopens: false } || document.HolderOf(end.Node) is not { MinHoldMs: > 0 } holder)
        {
            return end;
        }

        // If the shared time of the grant is unknown, the minimum hold counts from now, so the lock becomes available late but never early.
        long age = holder.HeldFrom > 0 ? Math.Max(0, sharedClock.Now - holder.HeldFrom) : 0;
        long opensAt = holder.HeldFrom switch
        {
            > 0 => holder.HeldFrom + holder.MinHoldMs,
            _ when sharedClock.IsKnown => sharedClock.Latest + holder.MinHoldMs,
            _ => 0,
        };
        return age < holder.MinHoldMs
            ? end with
            {
                Delay = NewDelay(holder.Owner, holder.Account, holder.MinHoldMs - age, opensAt) with { MinHoldMs = holder.MinHoldMs },
            }
            : end;
    }

    /// <summary>Creates the participant through which a transaction checks a lease, or releases it from the given queues.</summary>
    internal LeaseParticipant Enlist(Lease lease, IReadOnlyList<DocumentParticipant<LeaseDocument?, bool>> documents) =>
        new(findings, this, onUnqueuedEnded, bindings, lease, documents);

    private Holder NewDelay(string owner, string? account, long ms, long opensAt = 0) =>
        new(Holder.NewDelayNode(), owner, LockMode.Exclusive)
        {
            IsDelay = true,
            TtlMs = ms,
            Record = new LeaseRecord
            {
                Owner = owner,
                Account = account,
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
