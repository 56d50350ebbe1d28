using LockService.FaultTests.Nemeses;
using LockService.Testing.Histories;

namespace LockService.FaultTests.Workloads;

/// <summary>Computes how late a lease may expire (its overshoot).</summary>
/// <remarks>
/// The limit is one second, plus any time in which ZooKeeper was unresponsive. After an outage instances restart the TTL, so a lease that
/// overlapped a fault may also last one full TTL beyond the recovery.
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

    /// <summary>Returns the total time within the interval that is covered by the silences, which are ZooKeeper's write outages.</summary>
    internal static TimeSpan Silent(IEnumerable<(TimeSpan From, TimeSpan To)> silences, TimeSpan from, TimeSpan to) =>
        new(
            silences
                .Select(silence => (From: Math.Max(silence.From.Ticks, from.Ticks), To: Math.Min(silence.To.Ticks, to.Ticks)))
                .Sum(shared => Math.Max(0, shared.To - shared.From))
        );
}
