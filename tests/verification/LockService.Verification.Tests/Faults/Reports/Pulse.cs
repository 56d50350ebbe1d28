using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Reports;

/// <summary>Continuously increments a counter through each instance, to measure write availability during and after faults.</summary>
internal sealed class Pulse(FaultCluster cluster, TimeProvider clock, long start)
{
    /// <summary>The number of concurrent writers per instance, so that one hanging request does not hide a recovery.</summary>
    private const int AtOnce = 4;

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// If an instance acknowledges no write for longer than this, the gap is recorded as a stall. Normally a write starts every 20 ms and
    /// takes a few milliseconds.
    /// </summary>
    private static readonly TimeSpan s_stall = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan s_longestRecovery = TimeSpan.FromSeconds(20);
    private readonly long[] _last = new long[cluster.Instances.Count];
    private readonly ConcurrentQueue<TimeSpan>[] _written = [.. cluster.Instances.Select(_ => new ConcurrentQueue<TimeSpan>())];

    /// <summary>The number of acknowledged writes.</summary>
    internal long Written => _written.Sum(times => (long)times.Count);

    /// <summary>The number of writes that one instance has acknowledged.</summary>
    internal long WrittenBy(Instance instance) => _written[instance.Number].Count;

    /// <summary>Writes until cancelled.</summary>
    internal Task RunAsync(CancellationToken stop) =>
        Task.WhenAll(cluster.Instances.SelectMany(instance => Enumerable.Range(0, AtOnce).Select(_ => WriteAsync(instance, stop))));

    /// <summary>
    /// Waits until every instance has acknowledged a write after <paramref name="since"/>. It gives up after 20 s; the report then shows
    /// the slow recovery.
    /// </summary>
    internal async Task AllWriteAsync(TimeSpan since)
    {
        while (clock.GetElapsedTime(start) - since < s_longestRecovery && _last.Any(ticks => ticks < since.Ticks))
        {
            await Task.Delay(s_interval, clock);
        }
    }

    /// <summary>Returns the times of each instance's acknowledged writes, in ascending order.</summary>
    internal TimeSpan[][] Writes() => [.. _written.Select(times => times.ToArray().Order().ToArray())];

    /// <summary>Returns the intervals in which an instance acknowledged no write, for <see cref="FaultTimeline.Stalls"/>.</summary>
    internal IReadOnlyList<(TimeSpan From, TimeSpan To)> Stalls() =>
        [.. Writes().SelectMany(times => times.Zip(times.Skip(1))).Where(pair => pair.Second - pair.First > s_stall)];

    /// <summary>Computes each fault's effect on write availability.</summary>
    internal IReadOnlyList<Recovery> After(IEnumerable<Fault> faults)
    {
        TimeSpan[][] each = Writes();
        TimeSpan[] all = [.. each.SelectMany(times => times).Order()];
        return [.. faults.Select(fault => new Recovery(fault, Silence(all, fault), UntilAllWrite(each, fault)))];
    }

    private static TimeSpan? Silence(TimeSpan[] written, Fault fault)
    {
        TimeSpan last = fault.EndedService ? fault.Ended : fault.Began;
        TimeSpan longest = TimeSpan.Zero;
        for (int i = FirstAfter(written, last); last <= fault.Ended; i++)
        {
            if (i == written.Length)
            {
                return null;
            }

            longest = written[i] - last > longest ? written[i] - last : longest;
            last = written[i];
        }

        return longest;
    }

    private static TimeSpan? UntilAllWrite(TimeSpan[][] each, Fault fault)
    {
        TimeSpan[] firsts =
        [
            .. each.Select(times => (times, at: FirstAfter(times, fault.Ended)))
                .Where(f => f.at < f.times.Length)
                .Select(f => f.times[f.at]),
        ];
        return firsts.Length == each.Length ? firsts.Max() - fault.Ended : null;
    }

    private static int FirstAfter(TimeSpan[] sorted, TimeSpan moment)
    {
        int found = Array.BinarySearch(sorted, moment);
        return found < 0 ? ~found : found + 1;
    }

    private async Task WriteAsync(Instance instance, CancellationToken stop)
    {
        var path = new Uri($"/v1/counters/pulse-{instance.Number}/increment", UriKind.Relative);
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(s_interval * AtOnce, clock, CancellationToken.None);
            using var timeout = new CancellationTokenSource(s_timeout, clock);
            try
            {
                using HttpResponseMessage response = await instance.Http.PostAsync(path, null, timeout.Token);
                if (response.StatusCode == HttpStatusCode.OK)
                {
                    TimeSpan now = clock.GetElapsedTime(start);
                    _written[instance.Number].Enqueue(now);
                    Volatile.Write(ref _last[instance.Number], now.Ticks);
                }
            }
            catch (Exception e) when (e is HttpRequestException or SocketException or OperationCanceledException)
            {
                // The failure shows up as a gap in the acknowledged writes.
            }
        }
    }
}

/// <summary>A fault's effect on write availability.</summary>
/// <param name="Fault">The fault.</param>
/// <param name="Silence">
/// The write outage: the longest gap between two acknowledged writes, among the gaps that began during the fault. For a fault that stops
/// the whole service, the time from the fault's end to the first write. Null if no write followed.
/// </param>
/// <param name="UntilAllWrite">
/// The time from the fault's end until every instance had acknowledged a write, or null if one never did.
/// </param>
internal sealed record Recovery(Fault Fault, TimeSpan? Silence, TimeSpan? UntilAllWrite);
