using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>
/// Tests <see cref="Acquisition"/> with waiters that have an idempotency key, whose connections drop and whose retries race with a grant or
/// a shutdown.
/// </summary>
public sealed class KeyedWaiterTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly AcquireOptions s_wait = new()
    {
        Owner = "holder",
        Ttl = TimeSpan.FromHours(1),
        Wait = TimeSpan.FromMinutes(10),
    };

    [Fact]
    public Task Grant_that_races_with_a_disconnect_blocks_the_lock_for_only_one_ttl() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance near, CoordinationInstance far) = (cluster.Start(), cluster.StartDistant(1, latencyMs: 20)[0]);
            LeaseGrant held = await TestInstances.GrantedAsync(near.Locks.AcquireAsync("a", s_wait, default));
            using var connection = new CancellationTokenSource();
            Task<AcquireResult> broken = far.Locks.AcquireAsync("a", Keyed("ann") with { Ttl = s_second }, connection.Token);
            await cluster.PassAsync(s_second);
            Task<AcquireResult> behind = near.Locks.AcquireAsync("a", s_wait, default);
            await cluster.PassAsync(2 * s_second);

            await near.Locks.ReleaseAsync("a", held.LeaseId);
            TimeSpan granted = cluster.Now;
            await connection.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => broken);
            await behind;

            Assert.InRange(cluster.Now - granted, s_second, 2 * s_second);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Retry_batched_with_the_grant_to_the_first_attempt_receives_that_lease(bool isBeforeRelease) =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(second.Locks.AcquireAsync("a", s_wait, default));
            _ = first.Locks.AcquireAsync("a", Keyed("ann"), default);
            await cluster.PassAsync(s_second);
            _ = second.Locks.AcquireAsync("a", s_wait with { Owner = "bob" }, default);
            await cluster.PassAsync(s_second);

            // Hold back this instance's writes to the lock, so that the release and the retry are batched into one write.
            Task<AcquireResult> again;
            using (second.Get<LeaseStore>().Of(LeaseKind.Lock).Documents.Enlist("a").RequestExclusiveAccess())
            {
                _ = isBeforeRelease ? null : second.Locks.ReleaseAsync("a", held.LeaseId);
                again = second.Locks.AcquireAsync("a", Keyed("ann"), default);
                await cluster.PassAsync(s_second / 10);
                _ = isBeforeRelease ? second.Locks.ReleaseAsync("a", held.LeaseId) : null;
            }

            await cluster.PassAsync(30 * s_second);

            Assert.Equal("ann", Assert.Single((await second.Locks.GetAsync("a", default)).Holders).Owner);
            Assert.True(again.IsCompleted);
            Assert.IsType<AcquireResult.Granted>(await again);
        });

    [Fact]
    public Task Retry_keeps_its_position_while_the_first_attempt_is_still_waiting() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(second.Locks.AcquireAsync("b", s_wait, default));
            using var connection = new CancellationTokenSource();
            _ = first.Locks.AcquireAsync("b", Keyed("ann"), connection.Token);
            await cluster.PassAsync(s_second);
            Task<AcquireResult> behind = second.Locks.AcquireAsync("b", s_wait with { Owner = "bob" }, default);
            await cluster.PassAsync(s_second);
            Task<AcquireResult> again = second.Locks.AcquireAsync("b", Keyed("ann"), default);
            await cluster.PassAsync(s_second);
            await connection.CancelAsync();
            await cluster.PassAsync(15 * s_second);

            await second.Locks.ReleaseAsync("b", held.LeaseId);
            await cluster.PassAsync(120 * s_second);

            Assert.Equal((true, false), (again.IsCompleted, behind.IsCompleted));
            Assert.IsType<AcquireResult.Granted>(await again);
        });

    [Fact]
    public Task Concurrent_requests_with_one_key_receive_the_same_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(second.Locks.AcquireAsync("b", s_wait, default));
            Task<AcquireResult> one = first.Locks.AcquireAsync("b", Keyed("ann"), default);
            await cluster.PassAsync(s_second);
            Task<AcquireResult> other = second.Locks.AcquireAsync("b", Keyed("ann"), default);
            await cluster.PassAsync(s_second);

            await second.Locks.ReleaseAsync("b", held.LeaseId);
            await cluster.PassAsync(s_second);

            Assert.True(one.IsCompleted && other.IsCompleted);
            Assert.Equal((await TestInstances.GrantedAsync(one)).LeaseId, (await TestInstances.GrantedAsync(other)).LeaseId);
        });

    [Fact]
    public Task Waiter_whose_idempotency_key_was_reused_for_another_lock_fails_when_its_turn_comes() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(second.Locks.AcquireAsync("a", s_wait, default));
            Task<AcquireResult> waiting = first.Locks.AcquireAsync("a", Keyed("ann"), default);
            await cluster.PassAsync(s_second);
            await TestInstances.GrantedAsync(second.Locks.AcquireAsync("b", Keyed("ann", body: 1), default));

            await second.Locks.ReleaseAsync("a", held.LeaseId);
            await cluster.PassAsync(30 * s_second);

            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("a"));
            Assert.True(waiting.IsCompleted);
            await Assert.ThrowsAsync<IdempotencyMismatchException>(() => waiting);
        });

    [Theory]
    [InlineData(0.2)]
    [InlineData(3)]
    public Task Grant_that_races_with_a_shutdown_is_returned_or_reported_as_unknown(double stalled) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance going, CoordinationInstance staying) = (cluster.Start(network: network), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(staying.Locks.AcquireAsync("a", s_wait, default));
            Task<AcquireResult> waiting = going.Locks.AcquireAsync("a", Keyed("ann"), default);
            await cluster.PassAsync(2 * s_second);
            network.Stall(stalled * s_second);
            await staying.Locks.ReleaseAsync("a", held.LeaseId);

            going.Drain();

            await (stalled < 1 ? TestInstances.GrantedAsync(waiting) : (Task)Assert.ThrowsAsync<OutcomeUnknownException>(() => waiting));
            AcquireOptions retry = Keyed("ann");
            await TestInstances.GrantedAsync(staying.Locks.AcquireAsync("a", retry, default));
            Assert.True(retry.Key!.Replayed);
        });

    [Fact]
    public Task Acquire_whose_write_outlasts_the_shutdown_reports_an_unknown_outcome() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance going, CoordinationInstance staying) = (cluster.Start(network: network), cluster.Start());
            await TestInstances.GrantedAsync(going.Locks.AcquireAsync("b", s_wait, default));
            await cluster.PassAsync(1.3 * s_second);
            network.StallAtNext(RequestKind.Multi, 2 * s_second);
            Task<AcquireResult> asking = going.Locks.AcquireAsync("a", Keyed("ann"), default);
            await cluster.PassAsync(0.2 * s_second);

            going.Drain();
            await cluster.PassAsync(5 * s_second);

            Assert.Equal("ann", Assert.Single((await staying.Locks.GetAsync("a", default)).Holders).Owner);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => asking);
        });

    [Fact]
    public Task Waiter_granted_while_its_instance_is_partitioned_reports_an_unknown_outcome() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance away, CoordinationInstance staying) = (cluster.Start(network: network), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(staying.Locks.AcquireAsync("a", s_wait, default));
            Task<AcquireResult> waiting = away.Locks.AcquireAsync("a", Keyed("ann") with { Wait = 3 * s_second }, default);
            await cluster.PassAsync(2 * s_second);
            network.Refuse(5 * s_second);
            network.Cut();

            await staying.Locks.ReleaseAsync("a", held.LeaseId);
            await cluster.PassAsync(15 * s_second);

            Assert.Equal("ann", Assert.Single((await staying.Locks.GetAsync("a", default)).Holders).Owner);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => waiting);
        });

    [Fact]
    public Task Acquire_that_a_shutdown_ends_before_its_write_is_sent_does_not_take_the_lock() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance going = cluster.StartWithoutSweeps();
            await TestInstances.GrantedAsync(going.Locks.AcquireAsync("b", s_wait, default));

            using (going.Get<LeaseStore>().Of(LeaseKind.Lock).Documents.Enlist("a").RequestExclusiveAccess())
            {
                Task<AcquireResult> asking = going.Locks.AcquireAsync("a", Keyed("ann"), default);
                await cluster.PassAsync(s_second / 10);
                going.Drain();
                await Assert.ThrowsAsync<OutcomeUnknownException>(() => asking);
                await cluster.PassAsync(s_second / 10);
            }

            await cluster.PassAsync(s_second);
            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("a"));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Waiter_is_granted_although_the_parent_znode_of_its_idempotency_record_was_deleted(bool isReleasedElsewhere) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_wait, default));
            AcquireOptions keyed = Keyed("ann");
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("a", keyed, default);
            await cluster.PassAsync(s_second);
            await cluster.Observer.DeleteAsync($"/lockservice/idempotency/{keyed.Key!.Shard}");

            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            Assert.True(await (isReleasedElsewhere ? other : instance).Locks.ReleaseAsync("a", held.LeaseId));

            await TestInstances.GrantedAsync(waiting);
        });

    private static AcquireOptions Keyed(string owner, byte body = 0) =>
        s_wait with
        {
            Owner = owner,
            Key = new KeyedRequest("test", owner, Enumerable.Repeat(body, 32).ToArray()),
        };
}
