using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>A lease whose lock is to get another mode. Its node is written anew in the same transaction, which also renews it.</summary>
internal sealed class Conversion
{
    private readonly LeaseServices _services;
    private readonly LockMode _mode;

    internal Conversion(LeaseServices services, SeenLease seen, LockMode mode)
    {
        (_services, _mode, Lease) = (services, mode, seen.Lease);
        TakeIn(seen);
    }

    internal Lease Lease { get; }

    /// <summary>What becomes of the node; null if the lease has ended, or has been held as long as it may.</summary>
    internal Rewrite? Rewrite { get; private set; }

    /// <summary>Reads the lease once more: it was renewed meanwhile, or has aged.</summary>
    internal async Task LookAsync(Deadline deadline) =>
        TakeIn((await new LeaseReader(_services).FindAsync([Lease], deadline).ConfigureAwait(false))[0]);

    private void TakeIn(SeenLease? seen)
    {
        var renewal = new Renewal(_services, Lease, new RenewTerms(Ttl: null, MayShorten: false), record: null);
        Rewrite =
            seen is not null && renewal.Prolong(seen.Held.Record, seen.Version) is var (renewed, _)
                ? new Rewrite(seen.Version, renewed with { Mode = _mode, IsConverted = true })
                : null;
    }
}
