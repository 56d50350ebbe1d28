using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Requests;
using LockService.Store.Transactions;

namespace LockService.Recipes.Preview.Groups;

/// <summary>Commits a <see cref="JoinTransaction"/> within the group's member limit, and returns its lease. Thread-safe.</summary>
internal sealed class JoinRunner(
    TransactionRunner transactions,
    JoinTracker tracker,
    ZnodeStore store,
    LeaseBindingsReader boundKeys,
    InstanceLifetime lifetime,
    TimeProvider clock
)
{
    private readonly JoinLimiter _joinLimiter = new();

    /// <returns>Null if the idempotency record could not be created.</returns>
    /// <exception cref="GroupFullException">The group has reached its limit of members.</exception>
    /// <exception cref="NameTakenException">The name belongs to a member that the caller may not replace.</exception>
    internal async Task<LeaseGrant?> RunAsync(
        LeaseResource group,
        JoinOptions options,
        IdempotencyRecord? record,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        LeaseRecord leaseRecord = new()
        {
            Owner = options.Member,
            Principal = options.Principal,
            Account = RequestContext.Current.AccountId,
            TtlMs = (long)options.Ttl.TotalMilliseconds,
            MemberNode = MemberRecord.NodeOf(options.Member),
            Since = clock.GetUtcNow(),
            Instance = lifetime.Id,
        };
        var join = new JoinTransaction(store, boundKeys, tracker, clock, group, options, leaseRecord);
        CommitResult? written = null;
        _joinLimiter.Begin(group.Path);
        try
        {
            written = await transactions.RunAsync(
                [join],
                Decide,
                write => record?.AddTo(write, LeaseId.ToOutcome(join.Lease.Text)),
                deadline,
                cancellationToken
            );
        }
        finally
        {
            _joinLimiter.End(group.Path, join.HasReserved, written?.Zxid);
        }

        if (written is null)
        {
            return null;
        }

        // The lease's TTL may have been running since the write was sent. After a slow commit, a successful response would give the client
        // a lease that has nearly expired, so report an error instead.
        TimeSpan age = clock.GetElapsedTime(join.SentAt);
        if (age > options.Ttl / 2)
        {
            throw new OutcomeUnknownException("The member joined, but the request took more than half of the lease's TTL.");
        }

        TimeSpan waited = clock.GetElapsedTime(join.ArrivedAt, join.SentAt);
        return join.Lease.ToGrant(leaseRecord, written.Zxid, options.Ttl, waited, clock.GetUtcNow() + options.Ttl - age);

        bool Decide()
        {
            cancellationToken.ThrowIfCancellationRequested();
            join.Admit(_joinLimiter);
            return true;
        }
    }
}

/// <summary>Reports committed joins to the expiry tracking and the metrics.</summary>
internal sealed class JoinTracker(LeaseExpiryTable expiryTable, LeaseMetrics metrics, TimeProvider clock)
{
    internal void OnCommitted(JoinTransaction join, CommitResult written)
    {
        if (join.OldLease is { } oldLease)
        {
            metrics.RecordEnd(join.Resource, new HolderRemoval("", LeaseEventType.Revoked), expiryTable.Forget(oldLease));
        }

        if (join.Delay is var (path, delay))
        {
            expiryTable.Track(path, 0, new RecordWithToken(delay, written.Zxid));
        }

        var held = new RecordWithToken(join.Record, written.Zxid);
        expiryTable.TrackVersion(
            join.Lease.Path,
            0,
            join.Record.Duration,
            ExpiryCategory.Resource,
            held,
            clock.GetElapsedTime(join.SentAt)
        );
        metrics.RecordGrant(join.Resource, clock.GetElapsedTime(join.ArrivedAt));
    }
}
