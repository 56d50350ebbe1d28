using System.Collections.Concurrent;
using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.Verification.Tests.Faults.Workloads;
using LockService.ZooKeeper;

namespace LockService.Verification.Tests.Faults.Reports;

/// <summary>
/// Continuously writes directly to ZooKeeper, bypassing the service and the links. This distinguishes stalls of ZooKeeper or the machine
/// from stalls of the service. See <see cref="FaultTimeline.Silences"/>.
/// </summary>
internal sealed class StorePulse(FaultCluster cluster, TimeProvider clock, long start)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// The timeout of one write. After a timeout a new client is created, because the current client may be connected to the faulty server.
    /// </summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// If ZooKeeper acknowledges no write for longer than this, the gap is recorded as an outage (a "silence"). A write normally takes a
    /// few milliseconds. Even short outages matter: the service has only one second to expire a lease and grant the next one, and that
    /// takes two writes and some reads. The lease checker adds the recorded outages to that second.
    /// </summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentQueue<TimeSpan> _written = new();

    /// <summary>Writes until cancelled.</summary>
    internal async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await using ZooKeeperClient client = cluster.Client();
            try
            {
                await WriteAsync(client, stop);
            }
            catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
            {
                // The failure shows up as a gap in the acknowledged writes.
            }
        }
    }

    /// <summary>The intervals in which no write was acknowledged.</summary>
    internal IReadOnlyList<(TimeSpan From, TimeSpan To)> Silences() =>
        [.. _written.Zip(_written.Skip(1)).Where(pair => pair.Second - pair.First > s_silence)];

    /// <summary>
    /// Returns the total time within an interval during which ZooKeeper acknowledged no write. It first waits for a write after the
    /// interval, because a gap is recorded only when it ends.
    /// </summary>
    internal async Task<TimeSpan> SilentAsync(long begin, TimeSpan length)
    {
        TimeSpan from = clock.GetElapsedTime(start, begin);
        await Eventually.TrueAsync(
            "ZooKeeper acknowledges a write",
            () => _written.LastOrDefault() >= from + length,
            TimeSpan.FromMinutes(3)
        );
        return LeaseAllowance.Silent(Silences(), from, from + length);
    }

    private async Task WriteAsync(ZooKeeperClient client, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(s_interval, clock, CancellationToken.None);
            using var timeout = new CancellationTokenSource(s_timeout, clock);
            await client.SetDataAsync("/", default, -1, timeout.Token);
            _written.Enqueue(clock.GetElapsedTime(start));
        }
    }
}
