using LockService.Recipes;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Store.Requests;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests <see cref="CommitPipelines.IsCongestedByCurrentAccount"/>, on which the load shedder admits fewer requests.</summary>
public sealed class CongestionTests
{
    [Theory]
    [InlineData(150, true, true)]
    [InlineData(150, false, false)]
    [InlineData(4, true, false)]
    public Task Writes_are_congested_only_if_they_are_slow_and_conflict(int roundTripMs, bool conflict, bool isCongested) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = await StartAsync(cluster, roundTripMs);

            await WriteAsync(instance, conflict);

            Assert.Equal(isCongested, instance.IsCongestedByCurrentAccount);
        });

    [Fact]
    public Task Congestion_applies_only_to_the_account_whose_writes_conflict() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = await StartAsync(cluster, roundTripMs: 150);
            StoreAccount.Current = "routed";
            await WriteAsync(instance, conflict: false);

            StoreAccount.Current = "unrouted";
            await WriteAsync(instance, conflict: true);

            Assert.True(instance.IsCongestedByCurrentAccount);
            StoreAccount.Current = "routed";
            Assert.False(instance.IsCongestedByCurrentAccount);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Congestion_ends_with_a_batch_that_has_no_conflict_or_when_writes_stop(bool writesStop) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = await StartAsync(cluster, roundTripMs: 150);
            await WriteAsync(instance, conflict: true);
            Assert.True(instance.IsCongestedByCurrentAccount);

            await (writesStop ? cluster.PassAsync(TimeSpan.FromSeconds(2.5)) : WriteAsync(instance, conflict: false));

            Assert.False(instance.IsCongestedByCurrentAccount);
        });

    private static async Task<CoordinationInstance> StartAsync(VirtualCluster cluster, int roundTripMs)
    {
        VirtualNetwork network = cluster.NewNetwork();
        CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
        instance.Get<CommitPipelines>().SimulateHeavyLoad();
        await WriteAsync(instance, conflict: false);
        network.Latency = TimeSpan.FromMilliseconds(roundTripMs) / 2;
        return instance;
    }

    /// <summary>Writes three resources in turn. With <paramref name="conflict"/>, each write expects a wrong version.</summary>
    private static async Task WriteAsync(CoordinationInstance instance, bool conflict)
    {
        for (int i = 0; i < 3; i++)
        {
            AtomicWrite write = new AtomicWrite($"/{i}").Check("/", conflict ? 17 : -1);
            Assert.Equal(!conflict, (await instance.Get<CommitPipelines>().CommitAsync(write, default)).Committed);
        }
    }
}
