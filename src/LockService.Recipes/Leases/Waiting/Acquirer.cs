using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Instances;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>Executes acquire requests, each with an <see cref="Acquisition"/> of its own. Thread-safe.</summary>
internal sealed class Acquirer(
    LeaseStore leaseStore,
    WaiterMailboxes mailboxes,
    BlockerTracker blockers,
    RemoteGrantWatcher grantWatcher,
    RejectionBuilder rejectionBuilder,
    Renewer renewer,
    LeaseExpiryTable expiryTable,
    ZnodeStore store,
    InstanceLiveness instanceLiveness,
    BackgroundCleanups cleanups,
    InstanceLifetime lifetime,
    OverdueLeaseExpirer overdue,
    TimeProvider clock
)
{
    /// <inheritdoc cref="Acquisition.RunAsync"/>
    internal async Task<AcquireResult> AcquireAsync(LeaseRequest request, CancellationToken cancellationToken)
    {
        Acquisition acquisition = NewAcquisition(request);
        AcquireResult result = await acquisition.RunAsync(cancellationToken);

        // A request must not be rejected on arrival because of a lease whose expiry is overdue.
        bool isRejectedAtOnce = result is AcquireResult.Held && !acquisition.HasQueued;
        if (!isRejectedAtOnce)
        {
            return result;
        }

        await blockers.TrackAfterRejectionAsync(request.Resource, acquisition.Blockers, cancellationToken);
        bool expiredAny = await overdue.TryExpireAsync(acquisition.Blockers, cancellationToken);
        if (!expiredAny)
        {
            return result;
        }

        return await NewAcquisition(request).RunAsync(cancellationToken);
    }

    private Acquisition NewAcquisition(LeaseRequest request) =>
        new(
            request,
            leaseStore,
            mailboxes,
            blockers,
            grantWatcher,
            rejectionBuilder,
            renewer,
            expiryTable,
            store,
            instanceLiveness,
            cleanups,
            lifetime,
            clock
        );
}
