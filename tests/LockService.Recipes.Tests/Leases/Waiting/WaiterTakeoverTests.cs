using LockService.Recipes.Leases;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>
/// Tests how a retry with an idempotency key takes over the queue position or the grant of an attempt at an instance that has stopped
/// responding.
/// </summary>
public sealed class WaiterTakeoverTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    /// <summary>The first instance's session expires after 10 s, and the instance returns after 20 s.</summary>
    [Theory]
    [InlineData(2, 1)]
    [InlineData(8, 40)]
    [InlineData(16, 1)]
    public Task Retry_takes_over_the_position_of_a_waiter_at_a_silent_instance(int retriesAfter, int thenWaits) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance silent, CoordinationInstance healthy) = (cluster.Start(network: network), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_bobWait, default));
            using var hangUp = new CancellationTokenSource();
            Task original = Record.ExceptionAsync(() => silent.Locks.AcquireAsync("a", Keyed(), hangUp.Token)).AsTask();
            await cluster.PassAsync(s_second);
            Task<AcquireResult> next = healthy.Locks.AcquireAsync("a", s_bobWait, default);
            network.Stall(20 * s_second);
            await cluster.PassAsync(retriesAfter * s_second);

            await hangUp.CancelAsync();
            Task<AcquireResult> retry = healthy.Locks.AcquireAsync("a", Keyed(), default);
            await cluster.PassAsync(thenWaits * s_second);
            await healthy.Locks.ReleaseAsync("a", held.LeaseId);
            await cluster.PassAsync(s_second);

            Assert.True(retry.IsCompleted);
            await cluster.PassAsync(40 * s_second);
            await original;
            Assert.True(await healthy.Locks.ReleaseAsync("a", (await TestInstances.GrantedAsync(retry)).LeaseId));
            await TestInstances.GrantedAsync(next);
        });

    [Fact]
    public Task Retry_takes_over_the_grant_of_a_silent_instance_and_keeps_it_when_that_instance_returns() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance silent, CoordinationInstance healthy) = (cluster.Start(network: network), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_holderTry, default));
            Task original = Record.ExceptionAsync(() => silent.Locks.AcquireAsync("a", Keyed(), default)).AsTask();
            await cluster.PassAsync(s_second);
            network.Stall(20 * s_second);
            await healthy.Locks.ReleaseAsync("a", held.LeaseId);

            TimeSpan retried = cluster.Now;
            LeaseGrant grant = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", Keyed(), default));

            Assert.InRange(cluster.Now - retried, TimeSpan.Zero, s_second);
            await cluster.PassAsync(40 * s_second);
            await original;
            Assert.True(await healthy.Locks.VerifyAsync("a", grant.FencingToken, default));
        });

    [Fact]
    public Task Abandoned_attempt_that_arrives_late_does_not_displace_its_retry() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance thawed, CoordinationInstance healthy) = (cluster.Start(), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_holderTry, default));
            Task<AcquireResult> retry = healthy.Locks.AcquireAsync("a", Keyed(), default);
            await cluster.PassAsync(s_second);
            using var hangUp = new CancellationTokenSource(s_second, cluster.Clock);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => thawed.Locks.AcquireAsync("a", Keyed(), hangUp.Token));
            await cluster.PassAsync(s_second);

            await healthy.Locks.ReleaseAsync("a", held.LeaseId);

            await TestInstances.GrantedAsync(retry);
        });

    [Fact]
    public Task Retry_that_times_out_also_withdraws_its_earlier_attempt_at_a_silent_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance silent, CoordinationInstance healthy) = (cluster.Start(network: network), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_holderTry, default));
            Task original = Record.ExceptionAsync(() => silent.Locks.AcquireAsync("a", Keyed(), default)).AsTask();
            await cluster.PassAsync(s_second);
            network.Stall(20 * s_second);

            Assert.IsType<AcquireResult.Held>(await healthy.Locks.AcquireAsync("a", Keyed() with { Wait = s_second }, default));
            await healthy.Locks.ReleaseAsync("a", held.LeaseId);

            await original;
            await cluster.PassAsync(20 * s_second);
            Assert.Empty((await healthy.Locks.GetAsync("a", default)).Holders);
        });

    [Fact]
    public Task Earlier_attempt_that_times_out_does_not_withdraw_its_retry() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(second.Locks.AcquireAsync("a", s_holderTry, default));
            Task<AcquireResult> original = first.Locks.AcquireAsync("a", Keyed() with { Wait = 2 * s_second }, default);
            await cluster.PassAsync(s_second);
            Task<AcquireResult> retry = second.Locks.AcquireAsync("a", Keyed(), default);

            Assert.IsType<AcquireResult.Held>(await original);
            Assert.True(await second.Locks.ReleaseAsync("a", held.LeaseId));

            await TestInstances.GrantedAsync(retry);
        });

    [Fact]
    public Task Different_request_that_reuses_the_key_does_not_withdraw_the_waiter() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(second.Locks.AcquireAsync("a", s_holderTry, default));
            Task<AcquireResult> waiting = first.Locks.AcquireAsync("a", Keyed(), default);
            await cluster.PassAsync(s_second);

            AcquireOptions different = s_try with { Key = TestKeys.Request("k", content: "different") };
            Assert.IsType<AcquireResult.Held>(await second.Locks.AcquireAsync("a", different, default));
            Assert.True(await second.Locks.ReleaseAsync("a", held.LeaseId));

            await TestInstances.GrantedAsync(waiting);
        });
}
