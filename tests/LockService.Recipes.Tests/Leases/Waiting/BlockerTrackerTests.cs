using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>
/// Tests that <see cref="BlockerTracker"/> finds the leases of a stopped instance behind many live holders. No instance sweeps, so nothing
/// else would expire those leases.
/// </summary>
public sealed class BlockerTrackerTests
{
    private static readonly TimeSpan s_shortTtl = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_longTtl = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(10, 0)]
    [InlineData(250, 0)]
    [InlineData(250, 3_000)]
    public Task Client_gets_the_permit_of_a_dead_holder_behind_live_ones_after_its_TTL(int liveHolders, int waitMs) =>
        Scenario.RunAsync(async cluster =>
        {
            var live = new PermitOptions
            {
                Owner = "live",
                Limit = liveHolders + 1,
                Ttl = s_longTtl,
            };
            await using (CoordinationInstance stopped = cluster.StartWithoutSweeps())
            {
                PermitResult[] results = await Task.WhenAll(
                    Enumerable.Range(0, liveHolders).Select(_ => stopped.Semaphores.AcquireAsync("s", live, default))
                );
                Assert.All(results, result => Assert.IsType<PermitResult.Granted>(result));
                Assert.IsType<PermitResult.Granted>(await stopped.Semaphores.AcquireAsync("s", live with { Ttl = s_shortTtl }, default));
            }

            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            PermitOptions request = live with { Wait = TimeSpan.FromMilliseconds(waitMs) };
            TimeSpan start = cluster.Now;

            while (await other.Semaphores.AcquireAsync("s", request, default) is not PermitResult.Granted)
            {
                Assert.InRange(cluster.Now - start, TimeSpan.Zero, s_shortTtl + TimeSpan.FromSeconds(1));
                await cluster.PassAsync(TimeSpan.FromMilliseconds(200));
            }
        });

    [Fact]
    public Task Each_rejection_tracks_at_most_100_more_shared_holders_of_a_lock() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance granting = cluster.StartWithoutSweeps();
            await using CoordinationInstance rejecting = cluster.StartWithoutSweeps();
            await GrantSharedAsync(granting, holders: 250);

            // The first rejection also tracks the 10 holders that it lists.
            int[] trackedAfterEach = [110, 210, 250];
            foreach (int tracked in trackedAfterEach)
            {
                Assert.IsType<AcquireResult.Held>(await rejecting.Locks.AcquireAsync("l", new() { Owner = "writer" }, default));
                Assert.Equal(tracked, rejecting.Get<LeaseExpiryTable>().Count);
            }
        });

    [Fact]
    public Task Concurrent_rejections_do_not_each_read_the_untracked_holders() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance granting = cluster.StartWithoutSweeps();
            await using CoordinationInstance rejecting = cluster.StartWithoutSweeps(network: network);
            await GrantSharedAsync(granting, holders: 250);
            network.Latency = TimeSpan.FromMilliseconds(10);
            TimeSpan start = cluster.Now;

            AcquireResult[] results = await Task.WhenAll(
                Enumerable.Range(0, 100).Select(_ => rejecting.Locks.AcquireAsync("l", new() { Owner = "writer" }, default))
            );

            // With 100 reads for each rejection, they would take over 50 round trips.
            Assert.All(results, result => Assert.IsType<AcquireResult.Held>(result));
            Assert.InRange((cluster.Now - start) / (2 * network.Latency), 1, 15);
        });

    [Fact]
    public Task Successive_short_waits_do_not_each_read_the_untracked_holders() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance granting = cluster.StartWithoutSweeps();
            await GrantSharedAsync(granting, holders: 1_500);

            long oneWait = await BytesReadAsync(waits: 1);
            long threeWaits = await BytesReadAsync(waits: 3);

            Assert.InRange(threeWaits, oneWait, 1.5 * oneWait);

            async Task<long> BytesReadAsync(int waits)
            {
                VirtualNetwork network = cluster.NewNetwork();
                await using CoordinationInstance waiting = cluster.StartWithoutSweeps(network: network);
                await waiting.Counters.IncrementAsync("warm-up", new(), default);
                network.Latency = TimeSpan.FromMilliseconds(10);
                for (int i = 0; i < waits; i++)
                {
                    await waiting.Locks.AcquireAsync("l", new() { Owner = "writer", Wait = TimeSpan.FromMilliseconds(50) }, default);
                }

                await cluster.PassAsync(TimeSpan.FromSeconds(2));
                Assert.Equal(1_500, waiting.Get<LeaseExpiryTable>().Count);
                return network.BytesReceived;
            }
        });

    private static async Task GrantSharedAsync(CoordinationInstance instance, int holders)
    {
        var shared = new AcquireOptions
        {
            Owner = "reader",
            Mode = LockMode.Shared,
            Ttl = s_longTtl,
            Metadata = new Dictionary<string, string> { ["padding"] = new('x', 1_000) },
        };
        await Task.WhenAll(
            Enumerable.Range(0, holders).Select(_ => TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", shared, default)))
        );
    }
}
