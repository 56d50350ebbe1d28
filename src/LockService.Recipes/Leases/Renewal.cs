using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>
/// Renews a lease by writing its record again, on the version that this instance knows or has read. A renewal that another one has
/// overtaken is written on top of that; one that comes after the end finds nothing to write on. One that comes when the lease has been held as
/// long as it may is refused, and the lease just ends.
/// </summary>
internal sealed class Renewal(LeaseServices services, Lease lease, RenewTerms terms, OutcomeRecord? record)
{
    /// <summary>A shorter lease would be over before its holder hears of it.</summary>
    private static readonly TimeSpan s_least = TimeSpan.FromMilliseconds(100);

    private readonly string _path = lease.Path;
    private readonly long _arrived = services.Clock.GetTimestamp();

    /// <summary>The lease as it was read a moment ago; null if it was not.</summary>
    internal SeenLease? Seen { get; init; }

    /// <returns>Null if the lease has ended, has been held as long as it may, or the record was refused.</returns>
    internal async Task<LockGrant?> RunAsync(Deadline deadline, CancellationToken cancellation)
    {
        (int Version, HeldLease Held)? present =
            Seen is not null ? (Seen.Version, Seen.Held)
            : services.Leases.Known(_path) is (var version, HeldLease held) ? (version, held)
            : null;
        while (true)
        {
            present ??= await ReadAsync(deadline, cancellation).ConfigureAwait(false);
            if (present is not { } old)
            {
                return null;
            }

            if (Prolong(old.Held.Record, old.Version) is not var (renewed, told))
            {
                return null;
            }

            LockGrant grant = ToGrant(renewed, told, old.Held.Token);
            AtomicWrite unit = new AtomicWrite(lease.Resource.Path).SetData(_path, renewed.ToBytes(), old.Version);
            terms.Along?.Invoke(unit);
            record?.AddTo(unit, LeaseOutcome.Of(grant.LeaseId, (long)grant.Ttl.TotalMilliseconds));
            CommitResult result = await services.Lanes.CommitAsync(unit, deadline, cancellation).ConfigureAwait(false);
            if (result.Committed)
            {
                services.Leases.Observe(
                    _path,
                    old.Version + 1,
                    renewed.Lease,
                    services.Expiry,
                    old.Held with
                    {
                        Record = renewed,
                    },
                    renewed.Age
                );
                // The caller counts from its sending, and would hold an answer that is nearly over, or over.
                return services.Clock.GetElapsedTime(_arrived) > grant.Ttl / 2
                    ? throw new EffectUnknownException("The lease was renewed, but the answer took more than half of it.")
                    : grant;
            }

            if (result.Part is not null)
            {
                return null;
            }

            switch (result.Error)
            {
                case ErrorCode.BadVersion:
                    present = null;
                    break;
                case ErrorCode.NoNode:
                    services.Leases.Forget(_path);
                    return null;
                default:
                    throw new StoreUnavailableException($"ZooKeeper refuses to renew the lease: {result.Error}.");
            }
        }
    }

    /// <summary>
    /// Makes the lease last as long as wanted from now on, or as long as it may. Its age is measured without comparing clocks: every renewal writes
    /// the age that its writer knows, and an instance counts on from the age that it first saw. One that sees the lease for the first time may take
    /// it for younger than it is, by the time since the last renewal: less than that lease.
    /// </summary>
    /// <returns>The record to write, and what its holder is told; null if nothing is left.</returns>
    internal (LeaseRecord Record, TimeSpan Told)? Prolong(LeaseRecord before, int version)
    {
        TimeSpan wanted = terms.Ttl ?? TimeSpan.FromMilliseconds(before.TtlMs);
        // One who takes it again for longer counts on that, whatever asks for no other time.
        long ttlMs =
            terms.MayShorten ? (long)wanted.TotalMilliseconds
            : terms.IsTakenAgain ? Math.Max((long)wanted.TotalMilliseconds, before.TtlMs)
            : before.TtlMs;
        bool limited = before.MaxHoldMs > 0;
        TimeSpan age = limited ? Longer(before.Age, services.Leases.Age(_path) ?? TimeSpan.Zero) : TimeSpan.Zero;
        TimeSpan left = limited ? TimeSpan.FromMilliseconds(before.MaxHoldMs) - age : wanted;
        // Versions of a lease are compared to tell which is the later one. If they went on to negative numbers, no instance would ever end it.
        if ((limited && left < s_least) || version == int.MaxValue)
        {
            return null;
        }

        // Another instance may have taken the lease for younger, and promised more: that stays.
        TimeSpan promised =
            limited && services.Leases.Known(_path) is (var known, _) && known == version
                ? services.Leases.Remaining(_path) ?? before.Lease
                : before.Lease;
        TimeSpan told = wanted < left ? wanted : left;
        long lastingMs = (long)Math.Ceiling((terms.MayShorten && told == wanted ? told : Longer(told, promised)).TotalMilliseconds);
        return (before with { TtlMs = ttlMs, GraceMs = lastingMs - ttlMs, HeldMs = (long)Math.Ceiling(age.TotalMilliseconds) }, told);
    }

    private static TimeSpan Longer(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private async Task<(int Version, HeldLease Held)?> ReadAsync(Deadline deadline, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return (await new LeaseReader(services).FindAsync([lease], deadline).ConfigureAwait(false))[0] is { } found
            ? (found.Version, found.Held)
            : null;
    }

    /// <summary>What the holder is told of a lease that lasts so long from now on.</summary>
    private LockGrant ToGrant(LeaseRecord renewed, TimeSpan lasting, long token) =>
        lease.ToGrant(
            renewed,
            token,
            lasting,
            terms.Waited,
            services.Clock.GetUtcNow() + lasting - services.Clock.GetElapsedTime(_arrived)
        );
}

/// <summary>What a renewal is to make of a lease.</summary>
/// <param name="Ttl">How long it lasts from now on, if it may; null for its own TTL.</param>
/// <param name="MayShorten">
/// Whether that is the lease's TTL from now on, even if it was longer before. If not, the lease never gets shorter, since its holder counts on what
/// it was told before.
/// </param>
/// <param name="Waited">
/// How long the request that is answered had waited before that, perhaps for the grant to an earlier one under its key. The holder counts the lease from the sending
/// of their request and this time on.
/// </param>
internal readonly record struct RenewTerms(TimeSpan? Ttl, bool MayShorten, TimeSpan Waited = default)
{
    /// <summary>Whether its holder takes it once more: renewals that name no time make it last as long from then on, if that is longer.</summary>
    internal bool IsTakenAgain { get; init; }

    /// <summary>Adds what is to be changed together with the lease; null for nothing.</summary>
    internal Action<AtomicWrite>? Along { get; init; }
}
