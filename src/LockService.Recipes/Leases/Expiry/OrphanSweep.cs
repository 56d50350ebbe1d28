using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Instances;
using LockService.Store.Sweeping;

namespace LockService.Recipes.Leases.Expiry;

/// <summary>
/// Finds the leases and waiters that dead instances have left behind. It starts to track such leases, which would otherwise never expire,
/// and removes such waiters. Only the elected instance runs it.
/// </summary>
/// <remarks>
/// A full sweep reads every resource. Afterwards this instance tracks every lease, including those that it grants later. As long as no
/// other instance commits or disappears, a partial sweep is therefore enough: it reads only the resources without a tracked lease.
/// Otherwise a full sweep is needed, because another instance may have replaced a tracked lease with a new lease and then died. Partial
/// sweeps are only a safety net, so those of a large directory are spaced out (<see cref="SweepPace"/>).
/// </remarks>
internal sealed class OrphanSweep(
    LeaseExpiryTable expiryTable,
    ZnodeStore store,
    InstanceCount instanceCount,
    PeerCommitMonitor peers,
    CoordinationOptions options,
    ILeaseScanner scanner
)
{
    /// <summary>At least every 30th sweep (about every half hour) is a full one, in case the partial sweeps have missed a lease.</summary>
    private const int FullSweepPeriod = 30;

    private readonly string _parent = LeaseResource.DirectoryOf(options.Root, scanner.Kind);
    private readonly SweepPace _pace = new(options);

    /// <summary>
    /// How far the other instances had committed when the last sweep began; null if that sweep failed or could not read every resource.
    /// </summary>
    private PeerCommitState? _swept;

    private int _partial;

    /// <summary>The number of other instances at the last sweep.</summary>
    private int _instances;

    /// <summary>Runs one sweep. Must not be called concurrently.</summary>
    /// <returns>The resources that ZooKeeper did not allow this instance to read.</returns>
    internal async Task<SweepErrors> RunAsync(CancellationToken cancellationToken)
    {
        var errors = new SweepErrors();
        PeerCommitState? before = _swept;
        _swept = null;

        // Read the commit state first, so that a commit during this sweep makes the next sweep a full one.
        PeerCommitState others = await peers.ReadAsync(cancellationToken);
        int instances = instanceCount.Others;
        _partial = others == before && instances == _instances ? (_partial + 1) % FullSweepPeriod : 0;
        _instances = instances;
        bool isScanDue = _partial == 0;
        if (!isScanDue)
        {
            isScanDue = _pace.TryBeginScan();
        }

        if (isScanDue)
        {
            IReadOnlyList<string> nodes = await store.ScanNamesAsync(_parent, cancellationToken);
            IEnumerable<string> chosen = _partial == 0 ? nodes : expiryTable.WithoutTrackedLeases(_parent, nodes);
            await scanner.ScanAsync(chosen, errors, cancellationToken);
            _pace.OnScanned(nodes.Count);
        }

        _swept = errors.Count == 0 ? others : null;
        return errors;
    }
}
