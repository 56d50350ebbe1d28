using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>Computes the permitted overshoot of a lease: how long after the lease's expiry the next waiter may receive its grant.</summary>
/// <remarks>
/// The limit is normally one second, plus any time in which ZooKeeper was unresponsive. A lease that overlapped a fault gets more. An
/// instance suspends every countdown while it is unready, and a crash loses its countdowns, so such a lease may last up to one full TTL
/// beyond the recovery.
/// </remarks>
internal static class LeaseAllowance
{
    private static readonly TimeSpan s_calm = TimeSpan.FromSeconds(1);

    internal static Func<RunOutLease, OvershootLimit> For(FaultTimeline timeline) =>
        lease =>
        {
            TimeSpan[] ends = [.. timeline.BrokenUntil(lease.End - lease.Ttl, lease.Granted)];
            TimeSpan silent = Silent(timeline.Silences, lease.End, lease.Granted);
            TimeSpan most = s_calm + silent;
            TimeSpan onceMore = ends.Length == 0 ? TimeSpan.Zero : ends.Max() + FaultTimeline.Reconnecting + lease.Ttl + s_calm - lease.End;
            return new OvershootLimit(onceMore > most ? onceMore : most, AllowsForFaults: ends.Length > 0 || silent > TimeSpan.Zero);
        };

    /// <summary>
    /// Returns how much of the interval is covered by <paramref name="silences"/>, the periods in which ZooKeeper acknowledged no write.
    /// </summary>
    internal static TimeSpan Silent(IEnumerable<(TimeSpan From, TimeSpan To)> silences, TimeSpan from, TimeSpan to) =>
        new(
            silences
                .Select(silence => (From: Math.Max(silence.From.Ticks, from.Ticks), To: Math.Min(silence.To.Ticks, to.Ticks)))
                .Sum(shared => Math.Max(0, shared.To - shared.From))
        );
}
