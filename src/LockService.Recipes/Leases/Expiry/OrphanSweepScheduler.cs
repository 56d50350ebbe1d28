using LockService.Recipes.Leases.Model;
using LockService.Store.Sweeping;

namespace LockService.Recipes.Leases.Expiry;

/// <summary>
/// Registers the periodic sweep of each kind of lease. <see cref="RemainingTtlSaver"/> adopts and saves only the times of tracked leases,
/// and these sweeps start tracking them. So it runs whenever every kind has been swept.
/// </summary>
internal sealed class OrphanSweepScheduler(
    IEnumerable<ILeaseScanner> scanners,
    Func<ILeaseScanner, OrphanSweep> create,
    RemainingTtlSaver ttlSaver
)
{
    private readonly Lock _gate = new();

    /// <summary>The kinds that have been swept since <see cref="RemainingTtlSaver"/> last ran.</summary>
    private readonly HashSet<LeaseKind> _swept = [];

    private IEnumerable<LeaseKind> Kinds => scanners.Select(scanner => scanner.Kind);

    internal void AddTo(SweepRunner sweeps)
    {
        foreach (LeaseKind kind in Kinds)
        {
            OrphanSweep sweep = Create(kind);
            sweeps.Add($"the {kind.Folder}", cancellationToken => RunAsync(kind, sweep, cancellationToken));
        }
    }

    internal OrphanSweep Create(LeaseKind kind) => create(scanners.First(scanner => scanner.Kind == kind));

    private async Task<SweepErrors> RunAsync(LeaseKind kind, OrphanSweep sweep, CancellationToken cancellationToken)
    {
        var errors = new SweepErrors();
        await errors.TryAsync($"the {kind.Folder}", async () => errors.Add(await sweep.RunAsync(cancellationToken)));
        if (IsLastToFinish(kind))
        {
            await errors.TryAsync("the times of leases", () => ttlSaver.AdoptAndSaveAsync(cancellationToken));
        }

        return errors;
    }

    private bool IsLastToFinish(LeaseKind kind)
    {
        lock (_gate)
        {
            _swept.Add(kind);
            if (!_swept.SetEquals(Kinds))
            {
                return false;
            }

            _swept.Clear();
            return true;
        }
    }
}
