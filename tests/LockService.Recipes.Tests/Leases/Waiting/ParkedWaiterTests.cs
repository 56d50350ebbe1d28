using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>Tests that <see cref="Acquisition"/> parks a waiter with an idempotency key when its instance shuts down.</summary>
/// <remarks>A parked waiter keeps its queue position for a short time, so that the client can retry at another instance.</remarks>
public sealed class ParkedWaiterTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly AcquireOptions s_long = new()
    {
        Owner = "holder",
        Ttl = TimeSpan.FromMinutes(5),
        Wait = TimeSpan.FromMinutes(1),
    };

    [Theory]
    [InlineData(0, "ann,bob")]
    [InlineData(9, "ann,bob")]
    [InlineData(12, "bob,ann")]
    public Task Queue_position_is_kept_for_ten_seconds_after_the_shutdown(int away, string order) =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance staying, _, _) = await ShutDownAsync(cluster);

            await cluster.PassAsync(away * s_second);
            _ = AskAsync(staying, "ann");
            await cluster.PassAsync(15 * s_second);

            Assert.Equal(order, await WaitersAsync(staying, "a"));
        });

    [Fact]
    public Task Waiter_that_does_not_retry_blocks_no_other_waiter_and_is_removed() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance staying, LeaseGrant held, Task<AcquireResult> behind) = await ShutDownAsync(cluster);

            await staying.Locks.ReleaseAsync("a", held.LeaseId);
            await TestInstances.GrantedAsync(behind);
            Assert.Equal("ann", await WaitersAsync(staying, "a"));
            await cluster.PassAsync(12 * s_second);

            Assert.Equal("", await WaitersAsync(staying, "a"));
        });

    private static async Task<(CoordinationInstance Staying, LeaseGrant Held, Task<AcquireResult> Behind)> ShutDownAsync(
        VirtualCluster cluster
    )
    {
        (CoordinationInstance going, CoordinationInstance staying) = (cluster.Start(), cluster.Start());
        LeaseGrant held = await TestInstances.GrantedAsync(staying.Locks.AcquireAsync("a", s_long, default));
        Task<AcquireResult> cut = AskAsync(going, "ann");
        await cluster.PassAsync(s_second);
        Task<AcquireResult> behind = AskAsync(staying, "bob");
        await cluster.PassAsync(s_second);
        going.Drain();
        await Assert.ThrowsAsync<DrainingException>(() => cut);
        // The load balancer has not noticed the shutdown yet, and sends the retry to the same instance.
        await Assert.ThrowsAsync<DrainingException>(() => AskAsync(going, "ann"));
        await going.DisposeAsync();
        return (staying, held, behind);
    }

    private static Task<AcquireResult> AskAsync(CoordinationInstance instance, string owner) =>
        instance.Locks.AcquireAsync("a", s_long with { Owner = owner, Key = TestKeys.Request(owner) }, default);

    private static async Task<string> WaitersAsync(CoordinationInstance instance, string name) =>
        string.Join(',', (await instance.Locks.GetAsync(name, default)).Waiters.Select(waiter => waiter.Owner));
}
