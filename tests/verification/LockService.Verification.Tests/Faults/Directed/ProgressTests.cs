using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.Verification.Tests.Faults.Reports;
using LockService.Verification.Tests.Faults.Workloads;
using Xunit;

namespace LockService.Verification.Tests.Faults.Directed;

/// <summary>Checks progress under faults that never end. Those of the short random run end before a waiter has to fail over.</summary>
[Trait("Category", "Integration")]
public sealed class ProgressTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Standbys_at_a_frozen_and_at_an_isolated_instance_get_their_locks_while_the_faults_last()
    {
        await using FaultCluster cluster = await FaultCluster.StartAsync(ServiceProcess.Executable, beginsCalm: true);
        (Instance frozen, Instance isolated, Instance healthy) = (cluster.Instances[0], cluster.Instances[1], cluster.Instances[2]);
        long start = TimeProvider.System.GetTimestamp();
        var pulse = new Pulse(cluster, TimeProvider.System, start);
        var standbys = new StandbyWorkload(cluster, start);
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(3), TimeProvider.System);
        Task probing = pulse.RunAsync(stop.Token);

        Task handovers = Task.WhenAll(
            standbys.HandOverAsync(frozen, healthy, FreezeAsync, stop.Token),
            standbys.HandOverAsync(isolated, healthy, IsolateAsync, stop.Token)
        );
        while (!handovers.IsCompleted && Check().Violations.Count < 2)
        {
            await ServiceCaller.PauseAsync(100, 200);
        }

        await stop.CancelAsync();
        await Task.WhenAll(handovers, probing);
        CheckReport report = Check();
        output.WriteLine(report.ToString());
        Assert.Empty(report.Violations);
        Assert.Empty(cluster.Bugs);
        Assert.Equal(2, report.Figures["handovers"]);

        CheckReport Check() => standbys.Check(new FaultTimeline { Writes = pulse.Writes() })[0];

        async Task FreezeAsync(string path)
        {
            await WaitUntilQueuedAsync(path);
            await frozen.Process!.FreezeAsync();
        }

        async Task IsolateAsync(string path)
        {
            await WaitUntilQueuedAsync(path);
            Array.ForEach([.. isolated.ToZooKeeper], link => link.Stall());
        }

        Task WaitUntilQueuedAsync(string path) =>
            Eventually.TrueAsync(
                "the standby waits",
                async () => (await new Requests(healthy).GetAsync(path)).Number("queueLength") > 0,
                TimeSpan.FromMinutes(2)
            );
    }
}
