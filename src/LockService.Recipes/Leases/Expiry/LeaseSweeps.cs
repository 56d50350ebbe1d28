using LockService.Recipes.Leases.Model;
using LockService.Store.Sweeping;

namespace LockService.Recipes.Leases.Expiry;

/// <summary>
/// Registers the periodic sweep of each kind of lease. <see cref="LeaseTimes"/> adopts and saves only the times of tracked leases, and these
/// sweeps start tracking them. So it runs whenever every kind has been swept.
/// </summary>
internal sealed class LeaseSweeps(IEnumerable<ILeaseScanner> scanners, Func<ILeaseScanner, LeaseSweep> create, LeaseTimes times)
{
    private readonly Lock _gate = new();

    /// <summary>The kinds that have been swept since <see cref="LeaseTimes"/> last ran.</summary>
    private readonly HashSet<LeaseKind> _swept = [];

    private IEnumerable<LeaseKind> Kinds => scanners.Select(scanner => scanner.Kind);

    internal void AddTo(Sweeps sweeps)
    {
        foreach (LeaseKind kind in Kinds)
        {
            LeaseSweep sweep = Create(kind);
            sweeps.Add($"the {kind.Folder}", cancellationToken => RunAsync(kind, sweep, cancellationToken));
        }
    }

    internal LeaseSweep Create(LeaseKind kind) => create(scanners.First(scanner => scanner.Kind == kind));

    private async Task<SweepErrors> RunAsync(LeaseKind kind, LeaseSweep sweep, CancellationToken cancellationToken)
    {
        var errors = new SweepErrors();
        await errors.TryAsync($"the {kind.Folder}", async () => errors.Add(await sweep.RunAsync(cancellationToken)));
        if (IsLastToFinish(kind))
        {
            await errors.TryAsync("the times of leases", () => times.SweepAsync(cancellationToken));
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
