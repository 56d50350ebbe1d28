using System.Globalization;
using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.Verification.Tests.Faults.Reports;
using LockService.Verification.Tests.Faults.Upgrades;
using LockService.Verification.Tests.Faults.Workloads;

namespace LockService.Verification.Tests.Faults;

/// <summary>
/// One run of the fault suite. It starts a cluster, runs the workloads while nemeses (fault injectors) disrupt it, and heals the cluster.
/// It then checks that the service has recovered and that no response violated a guarantee.
/// </summary>
internal sealed class FaultRun(FaultRunOptions options)
{
    /// <summary>How long the clients get to finish. They may retry for two minutes after they are asked to stop.</summary>
    private static readonly TimeSpan s_clientsEnd = TimeSpan.FromMinutes(4);

    private readonly TimeProvider _clock = TimeProvider.System;
    private readonly long _start = TimeProvider.System.GetTimestamp();

    /// <summary>Performs the run.</summary>
    /// <exception cref="Exception">The suite itself failed. Violations by the service are returned in the report instead.</exception>
    internal async Task<FaultReport> RunAsync()
    {
        string executable = options.UpgradeFrom ?? options.Executable;
        await using FaultCluster cluster = await (
            options.IsEmbedded
                ? FaultCluster.StartEmbeddedAsync(executable)
                : FaultCluster.StartAsync(executable, beginsCalm: true, hasShippedTimeouts: true)
        );
        await cluster.StartIdleAsync();
        Replicas? replicas = options.IsEmbedded ? null : new Replicas(cluster);
        IReadOnlyList<IWorkload> workloads = options.Workloads(cluster, options.Seed, _start);
        var pulse = new Pulse(cluster, _clock, _start);
        var store = new StorePulse(cluster, _clock, _start);
        RollingUpgrade? upgrade = options.UpgradeFrom is null ? null : new(cluster, pulse, options.UpgradeFrom, options.Executable);
        var scheduler = new FaultScheduler(cluster, options.Nemeses, pulse.AllWriteAsync, options.Seed, _clock, _start);
        using var clientsStop = new CancellationTokenSource();
        using var pulseStops = new CancellationTokenSource();
        Task clients = Task.WhenAll(workloads.Select(workload => workload.RunAsync(clientsStop.Token)));
        Task beating = Task.WhenAll(
            pulse.RunAsync(pulseStops.Token),
            store.RunAsync(pulseStops.Token),
            replicas?.WatchAsync(pulseStops.Token) ?? Task.CompletedTask
        );
        await Task.Delay(options.WarmUp, _clock);
        scheduler.Timeline.WarmedUp = _clock.GetElapsedTime(_start);
        await Task.Delay(options.Calm, _clock);
        Footprint[] before = [.. cluster.Instances.Select(Footprint.Of)];

        TimeSpan faultsBegan = _clock.GetElapsedTime(_start);
        using var faultsStop = new CancellationTokenSource(options.Duration, _clock);
        Task enough = StopWhenEnoughAsync(cluster, workloads, faultsStop);
        await Eventually.CompletesAsync(
            "the faults end",
            scheduler.RunAsync(options.Opening, upgrade?.Plan(faultsBegan, options.Duration) ?? [], faultsStop.Token),
            options.Duration + TimeSpan.FromMinutes(upgrade is null ? 5 : 20)
        );
        await enough;
        TimeSpan faultsEnded = _clock.GetElapsedTime(_start);
        var convergence = new Convergence(cluster, _clock);
        try
        {
            await convergence.RepairAsync();
            await convergence.ServeAgainAsync(store);
        }
        catch (TimeoutException)
        {
            await KeepAsync(cluster, scheduler.Timeline);
            throw;
        }

        await clientsStop.CancelAsync();
        await Eventually.CompletesAsync("all clients end", clients, s_clientsEnd);
        await convergence.SettleAsync(workloads);
        await pulseStops.CancelAsync();
        await beating;
        if (options.Calm == TimeSpan.Zero)
        {
            // A short run ends while JIT compilation still slows the processes down, so leases can expire late without any fault. To avoid
            // false violations, count the whole run as warm-up, during which the lease checker allows the same delay as after a fault. The
            // strict limit on late expiry is checked by the simulation instead.
            scheduler.Timeline.WarmedUp = _clock.GetElapsedTime(_start);
        }

        scheduler.Timeline.Writes = pulse.Writes();
        scheduler.Timeline.Stalls = pulse.Stalls();
        scheduler.Timeline.Silences = store.Silences();
        await convergence.LeaveNothingAsync(before);
        await (replicas?.CompareAsync() ?? Task.CompletedTask);

        var report = new FaultReport
        {
            Seed = options.Seed,
            Store = cluster.Ensemble is { } ensemble ? $"ZooKeeper {await ensemble.Servers[0].VersionAsync()}" : "the embedded store",
            Faulty = faultsEnded - faultsBegan,
            Kills = KillsOf(cluster),
            Silences = [.. scheduler.Timeline.UnexplainedSilences],
            Operations = workloads.ToDictionary(workload => workload.Name, workload => workload.Operations),
            Pulses = pulse.Written,
            Unknown = workloads.ToDictionary(workload => workload.Name, workload => workload.Unknown),
            Recoveries = pulse.After(scheduler.Timeline.Faults),
            Reports =
            [
                .. workloads.SelectMany(workload => workload.Check(scheduler.Timeline)),
                convergence.Report(),
                .. replicas is null ? [] : new[] { replicas.Report() },
                .. upgrade is null ? [] : new[] { upgrade.Report() },
            ],
        };
        if (report.Violations.Count > 0)
        {
            await KeepAsync(cluster, scheduler.Timeline);
        }

        return report;
    }

    private async Task StopWhenEnoughAsync(FaultCluster cluster, IReadOnlyList<IWorkload> workloads, CancellationTokenSource faults)
    {
        // Count only the operations since the faults began. On the embedded store, the warm-up alone can reach 200,000 operations, which
        // could use up the operation limit before any fault is injected.
        long before = workloads.Sum(workload => workload.Operations);
        while (
            !faults.IsCancellationRequested
            && KillsOf(cluster) < options.Kills
            && workloads.Sum(workload => workload.Operations) - before < options.Operations
        )
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), _clock, faults.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await faults.CancelAsync();
    }

    private static int KillsOf(FaultCluster cluster) => cluster.Instances.Sum(instance => instance.Kills);

    /// <summary>
    /// Saves the evidence that would be deleted with the cluster: the fault timeline, the servers' logs and transactions, and the
    /// instances' logs.
    /// </summary>
    private static async Task KeepAsync(FaultCluster cluster, FaultTimeline timeline)
    {
        string directory = Repository.File("artifacts/test-results/evidence");
        Directory.CreateDirectory(directory);
        await File.WriteAllLinesAsync(
            Path.Combine(directory, "faults.txt"),
            timeline.Faults.Select(fault =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{fault.Began.TotalSeconds:F3} to {fault.Ended.TotalSeconds:F3} s: {fault.Kind}{(fault.Alone ? ", alone" : "")}"
                )
            )
        );
        await File.WriteAllLinesAsync(
            Path.Combine(directory, "stalls.txt"),
            timeline.Stalls.Select(stall =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{stall.From.TotalSeconds:F3} to {stall.To.TotalSeconds:F3} s: an instance acknowledged no write"
                )
            )
        );
        await File.WriteAllLinesAsync(
            Path.Combine(directory, "silences.txt"),
            timeline.Silences.Select(silence =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{silence.From.TotalSeconds:F3} to {silence.To.TotalSeconds:F3} s: ZooKeeper acknowledged no write"
                )
            )
        );
        foreach (ZooKeeperServer server in cluster.Ensemble?.Servers ?? [])
        {
            await File.WriteAllLinesAsync(Path.Combine(directory, $"zookeeper-{server.Port}.log"), server.Log);
            foreach (string file in server.TransactionLogs())
            {
                File.Copy(file, Path.Combine(directory, $"zookeeper-{server.Port}-{Path.GetFileName(file)}"), overwrite: true);
            }
        }

        foreach (Instance instance in cluster.AllInstances)
        {
            await File.WriteAllTextAsync(Path.Combine(directory, $"instance-{instance.Number}.log"), instance.Process?.LogTail() ?? "");
        }
    }
}
