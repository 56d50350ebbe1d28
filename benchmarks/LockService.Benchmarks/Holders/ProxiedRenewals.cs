using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using LockService.Benchmarks.Deployed;
using LockService.Benchmarks.Reporting;
using LockService.Testing;

namespace LockService.Benchmarks.Holders;

/// <summary>
/// Single renewals through the shipped HAProxy, which does not route <c>/v1/leases/</c>, so each reaches a random instance. Another client
/// increments a counter meanwhile, and its writes share their batches.
/// </summary>
internal sealed class ProxiedRenewals(ServiceDeployment service, ZooKeeperServer leader)
{
    /// <summary>800 renewals a second. Twice as many saturate two cores, and the durations then measure the driver's own queue.</summary>
    private const int Leases = 2_400;

    private const int TtlMs = 9_000;

    /// <summary>Fewer than the proxy accepts.</summary>
    private const int MaxConnections = 300;

    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(TtlMs / 3);

    private readonly ConcurrentQueue<double> _renewalsMs = new();
    private int _lost;

    internal static string[] Head { get; } =
    [
        "Behind HAProxy",
        "Renewals a second",
        "Median renewal (ms)",
        "Another client's increment (ms)",
        "ZooKeeper requests for each renewal",
        $"Leases lost, of {Leases:N0}",
    ];

    internal async Task<string[]> MeasureAsync(TimeSpan duration)
    {
        service.SetRoundTrips([1, 1, 1]);
        int[] ports = [.. Enumerable.Range(0, 3).Select(zone => service.AddressOf(zone).Port)];
        using ShippedProxy proxy = await ShippedProxy.StartAsync(ShippedProxy.HAProxy, ports);
        using var holders = new Tenant(proxy.Address, MaxConnections);
        using var other = new Tenant(proxy.Address, maxConnections: 1);
        using var stop = new CancellationTokenSource();
        Task holding = Task.WhenAll(Enumerable.Range(0, Leases).Select(number => HoldAsync(holders, number, stop.Token)));

        // The acquires take three periods. After two more, each instance has seen most leases.
        await Task.Delay(5 * s_period, TimeProvider.System);
        _renewalsMs.Clear();
        long requests = await CountRequestsAsync();
        long start = TimeProvider.System.GetTimestamp();
        List<double> incrementsMs = [];
        while (TimeProvider.System.GetElapsedTime(start) < duration)
        {
            long sentAt = TimeProvider.System.GetTimestamp();
            await other.PostAsync("counters/other/increment", "{}");
            incrementsMs.Add(TimeProvider.System.GetElapsedTime(sentAt).TotalMilliseconds);
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
        }

        double[] renewalsMs = [.. _renewalsMs];
        double seconds = TimeProvider.System.GetElapsedTime(start).TotalSeconds;
        requests = await CountRequestsAsync() - requests;
        await stop.CancelAsync();
        await holding;
        double[] figures =
        [
            renewalsMs.Length / seconds,
            Median(renewalsMs),
            Median([.. incrementsMs]),
            (double)requests / renewalsMs.Length,
        ];
        return [service.Name, .. figures.Select(Table.Number), $"{_lost:N0}"];
    }

    private static double Median(double[] samples) => samples.Order().ElementAt(samples.Length / 2);

    private async Task HoldAsync(Tenant tenant, int number, CancellationToken stop)
    {
        await Task.Delay(3 * s_period * number / Leases, TimeProvider.System, CancellationToken.None);
        JsonNode grant = await tenant.PostAsync($"locks/held-{number}/acquire", $$"""{"ttlMs":{{TtlMs}}}""");
        using var timer = new PeriodicTimer(s_period);
        while (await timer.WaitForNextTickAsync(CancellationToken.None) && !stop.IsCancellationRequested)
        {
            long sentAt = TimeProvider.System.GetTimestamp();
            JsonNode result = await tenant.PostAsync("leases/renew", $$"""{"leaseIds":["{{grant["leaseId"]}}"]}""");
            _renewalsMs.Enqueue(TimeProvider.System.GetElapsedTime(sentAt).TotalMilliseconds);
            if (result["lost"]!.AsArray().Count > 0)
            {
                Interlocked.Increment(ref _lost);
                return;
            }
        }
    }

    /// <summary>All instances are connected to the leader.</summary>
    private async Task<long> CountRequestsAsync()
    {
        const string prefix = "Received: ";
        string line = (await leader.AskAsync("srvr")).Split('\n').Single(line => line.StartsWith(prefix, StringComparison.Ordinal));
        return long.Parse(line[prefix.Length..], CultureInfo.InvariantCulture);
    }
}
