using LockService.Recipes.Leases.Model;
using LockService.Store.Sweeping;

namespace LockService.Recipes.Leases.Expiry;

/// <summary>Finds the leases of one kind for the <see cref="OrphanSweep"/>.</summary>
internal interface ILeaseScanner
{
    LeaseKind Kind { get; }

    /// <summary>Starts to track the leases of the resources with the given znode names.</summary>
    Task ScanAsync(IEnumerable<string> nodes, SweepErrors errors, CancellationToken cancellationToken);
}
