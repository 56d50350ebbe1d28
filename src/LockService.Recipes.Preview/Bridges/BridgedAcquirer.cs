using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Leases.Waiting;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Requests;

namespace LockService.Recipes.Preview.Bridges;

/// <summary>
/// Acquires a bridged lock, which is a lock that Curator or kazoo clients also take directly on ZooKeeper. The request first gets the
/// service's lease, and then waits for those clients.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>
/// Create a <em>contender</em> (a sequential znode in the bridged lock's queue, see <see cref="BridgedLock"/>), and wait until no earlier
/// contender blocks it.
/// </item>
/// <item>
/// While waiting, renew the lease, whose TTL is at most one ZooKeeper session timeout. If this instance dies, its contender then blocks other
/// clients no longer than the ephemeral znode of a dead bridged client would.
/// </item>
/// <item>
/// Raise the lease to its full TTL, and write the idempotency record. A retry that arrives before this step finds no record, and is
/// treated as a new request.
/// </item>
/// </list>
/// On a timeout or failure the lease is released, which also deletes its contender.
/// </remarks>
internal sealed class BridgedAcquirer(
    Acquirer acquirer,
    BridgedLocks locks,
    ContenderWaits waits,
    BridgedGrants grants,
    LeaseReader leaseReader,
    BackgroundCleanups cleanups,
    CoordinationOptions options,
    TimeProvider clock
)
{
    /// <inheritdoc cref="AcquireOverride"/>
    internal AcquireHandler? Override(LeaseResource resource) => locks.Find(resource) is null ? null : AcquireAsync;

    private async Task<AcquireResult> AcquireAsync(LeaseRequest request, CancellationToken cancellationToken)
    {
        IdempotencyRecord? record = request.IdempotencyRecord;
        request = request.AsProvisional(options.SessionTimeout);
        AcquireResult result = await acquirer.AcquireAsync(request, cancellationToken);
        if (result is not AcquireResult.Granted(var grant))
        {
            return result;
        }

        return await ContendAsync(request, grant, record, cancellationToken);
    }

    /// <summary>Waits until the granted lease is also first in the bridged lock. Releases the lease on a timeout or failure.</summary>
    private async Task<AcquireResult> ContendAsync(
        LeaseRequest request,
        LeaseGrant grant,
        IdempotencyRecord? record,
        CancellationToken cancellationToken
    )
    {
        long grantedAt = clock.GetTimestamp();
        int releasableVersion = -1;
        bool mustRelease = true;
        try
        {
            (bool isFirst, bool hasWaited) = await waits.WaitAsync(request, cancellationToken);
            if (!isFirst)
            {
                await grants.ReleaseAsync(request, releasableVersion);
                mustRelease = false;
                return new AcquireResult.Held(await leaseReader.ReadAsync(request.Resource, cancellationToken));
            }

            cancellationToken.ThrowIfCancellationRequested();
            if (hasWaited || grant.Ttl < request.Options.Ttl || record is not null || clock.GetElapsedTime(grantedAt) > grant.Ttl / 4)
            {
                var terms = new RenewTerms(request.Options.Ttl, clock.GetElapsedTime(request.ArrivedAt));
                releasableVersion = record is null ? -1 : grants.VersionOf(request);
                if (await grants.RenewAsync(request, terms, record) is not { } renewed)
                {
                    // If the idempotency record already exists, a duplicate of this request has succeeded. The caller then replays that
                    // record instead of returning this result.
                    if (record is { Collided: true })
                    {
                        return new AcquireResult.Ended();
                    }

                    throw BridgedGrants.Lost();
                }

                grant = renewed;
            }

            mustRelease = false;
            return new AcquireResult.Granted(grant);
        }
        catch (CoordinationException e) when (mustRelease && e is not OutcomeUnknownException)
        {
            // The exception says that nothing was applied, which is true only once the lease is gone again.
            Task release = grants.ReleaseAsync(request, releasableVersion);
            await release.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!release.IsCompletedSuccessfully)
            {
                throw new OutcomeUnknownException("The lease was granted, and could not be released again.", e);
            }

            mustRelease = false;
            throw;
        }
        finally
        {
            if (mustRelease)
            {
                cleanups.Run(() => grants.ReleaseAsync(request, releasableVersion));
            }
        }
    }
}

/// <summary>Creates the contender of a granted lease, and keeps the lease alive until no other contender blocks it.</summary>
internal sealed class ContenderWaits(
    BridgedLocks locks,
    BridgedGrants grants,
    WaiterMailboxes mailboxes,
    InstanceLifetime lifetime,
    TimeProvider clock
)
{
    /// <returns>Whether the contender became first before the wait timed out, and whether it was ever blocked.</returns>
    internal async Task<(bool IsFirst, bool HasWaited)> WaitAsync(LeaseRequest request, CancellationToken cancellationToken)
    {
        bool mayWait = request.RemainingWait(clock) > TimeSpan.Zero;
        using LimiterSlot? reservation = ReserveWaiterCapacity(mayWait);
        BridgedLock bridged = locks.Find(request.Resource)!;
        string contender = bridged.ContenderOf(request.Node, request.Options.Mode);
        if (!await bridged.EnterAsync(request.LeaseId.Path, contender, request.Options.Owner))
        {
            throw BridgedGrants.Lost();
        }

        bool hasWaited = false;
        while (await bridged.FindBlockerAsync(contender) is { } blocker)
        {
            if (request.RemainingWait(clock) <= TimeSpan.Zero)
            {
                return (false, hasWaited);
            }

            hasWaited = true;
            await RenewAndWaitAsync(request, bridged, blocker, cancellationToken);
        }

        return (true, hasWaited);
    }

    private LimiterSlot? ReserveWaiterCapacity(bool mayWait)
    {
        if (!mayWait)
        {
            return null;
        }

        return mailboxes.Reserve();
    }

    private async Task RenewAndWaitAsync(LeaseRequest request, BridgedLock bridged, Contender blocker, CancellationToken cancellationToken)
    {
        TimeSpan ttl = request.Template.Duration;
        if (await grants.RenewAsync(request, new RenewTerms(ttl), record: null) is null)
        {
            throw BridgedGrants.Lost();
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lifetime.Draining);
        var timeout = TimeSpan.FromTicks(Math.Clamp(request.RemainingWait(clock).Ticks, 0, ttl.Ticks / 3));
        RequestContext.Current.ReleaseWorkSlot();
        await bridged.WaitAsync(blocker, timeout, stop.Token);
        cancellationToken.ThrowIfCancellationRequested();
        if (lifetime.Draining.IsCancellationRequested)
        {
            throw new DrainingException();
        }
    }
}

/// <summary>Renews and releases a lease on a bridged lock that has not been returned to its client yet.</summary>
internal sealed class BridgedGrants(Renewer renewer, LeaseTerminator terminator, LeaseExpiryTable expiryTable, ZnodeStore store)
{
    internal static StoreUnavailableException Lost() => new("The request lost its position in the queue of waiters.");

    internal int VersionOf(LeaseRequest request) => expiryTable.VersionOf(request.LeaseId.Path) ?? 0;

    internal Task<LeaseGrant?> RenewAsync(LeaseRequest request, RenewTerms terms, IdempotencyRecord? record) =>
        renewer.RenewAsync(request.LeaseId, terms.WithRecord(record, request.LeaseId), store.NewDeadline(), CancellationToken.None);

    /// <summary>
    /// Releases the lease, unless its idempotency record was written: a retry may then have returned the lease to the client. The record is
    /// written together with a renewal, which changes the version of the lease's znode. This release requires the version from before that
    /// renewal, so it fails if the record was written.
    /// </summary>
    internal Task ReleaseAsync(LeaseRequest request, int version) =>
        terminator.EndAsync(request.LeaseId, new HolderRemoval(request.Node, Version: version), store.NewDeadline());
}
