using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;
using static LockService.Recipes.Tests.Leases.NetworkFaults;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>
/// Tests what <see cref="Acquisition"/> returns and cleans up when a request is cancelled, or ZooKeeper is slow or unavailable.
/// </summary>
public sealed class AcquisitionTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    /// <summary>Options for an instance whose session outlasts the faults in these tests.</summary>
    private static readonly Func<CoordinationOptions, CoordinationOptions> s_lasting = options =>
        options with
        {
            SessionTimeout = TimeSpan.FromSeconds(60),
        };

    /// <summary>Long enough for an instance to finish all work that needs no timer.</summary>
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(100);

    /// <summary>How long replies are stalled.</summary>
    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Reported_wait_never_exceeds_the_time_from_request_to_grant()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        long sent = TimeProvider.System.GetTimestamp();
        Task<AcquireResult> waiting = locks.AcquireAsync("report", s_wait, default);
        long waits = TimeProvider.System.GetTimestamp();
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);
        TimeSpan waitedAtLeast = TimeProvider.System.GetElapsedTime(waits);

        await locks.ReleaseAsync("report", held.LeaseId);
        LeaseGrant grant = await TestInstances.GrantedAsync(waiting);

        // The reported wait covers at least the time until the release, and at most the time until the response.
        Assert.InRange(grant.Waited, waitedAtLeast, TimeProvider.System.GetElapsedTime(sent));
    }

    [Fact]
    public Task Reply_latency_is_not_counted_as_waiting_time() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            LockRecipe locks = cluster.Start(network: network).Locks;
            LeaseGrant before = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            await locks.ReleaseAsync("report", before.LeaseId);
            network.Stall(TimeSpan.FromSeconds(1), ProxyDirections.ToClient);

            LeaseGrant grant = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));

            // A client takes send time + Waited + TTL as the end of its lease. The lease starts before the stalled reply arrives, so
            // counting the stall in Waited would make the client overestimate its lease.
            Assert.InRange(grant.Waited, TimeSpan.Zero, TimeSpan.FromMilliseconds(5));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Waiting_acquire_during_an_outage_fails_at_the_store_deadline(bool noticed) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            network.Stall(TimeSpan.FromMinutes(1));
            if (noticed)
            {
                network.Refuse(TimeSpan.FromMinutes(1));
                network.Cut();
                await Eventually.TrueAsync("the loss is noticed", () => !instance.Status.Connected);
            }

            TimeSpan called = cluster.Now;

            await Assert.ThrowsAsync<StoreUnavailableException>(() => instance.Locks.AcquireAsync("report", s_wait, default));

            cluster.AssertTook(called, TimeSpan.FromSeconds(2.5));
        });

    [Fact]
    public Task Waiter_that_times_out_while_ZooKeeper_is_slow_still_gets_a_held_result() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(
                o => o with { StoreDeadline = TimeSpan.FromSeconds(4), SessionTimeout = TimeSpan.FromSeconds(60) },
                network
            );
            await TestInstances.GrantedAsync(cluster.Start().Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_try with { Wait = TimeSpan.FromSeconds(4) }, default);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 2);
            // ZooKeeper replies in order, so once this read returns, the instance has also received the reply to the write that queued the
            // waiter.
            await instance.Locks.GetAsync("report", default);
            TimeSpan stalled = cluster.Now;
            network.Stall(TimeSpan.FromSeconds(5));

            Assert.IsType<AcquireResult.Held>(await waiting);

            cluster.AssertTook(stalled, TimeSpan.FromSeconds(5));
        });

    [Fact]
    public Task Handover_to_a_cancelled_waiter_is_released() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            using var hangUp = new CancellationTokenSource();
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, hangUp.Token);
            await cluster.PassAsync(s_moment);
            network.StallAtNext(RequestKind.Multi, s_stall);
            Task<bool> releasing = instance.Locks.ReleaseAsync("report", held.LeaseId);
            await cluster.PassAsync(s_moment);
            Stat handedOver = await cluster.Observer.HolderAsync("report");
            Assert.True(handedOver.CreatedZxid > held.FencingToken);

            await hangUp.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);

            Assert.False(releasing.IsCompleted);
            Assert.True(await releasing);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 0);
        });

    [Fact]
    public Task Waiter_cancelled_during_an_outage_is_removed_after_the_reconnect() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(s_lasting, network);
            await TestInstances.GrantedAsync(cluster.Start().Locks.AcquireAsync("report", s_try, default));
            using var hangUp = new CancellationTokenSource();
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, hangUp.Token);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 2);
            network.Refuse(s_stall);
            network.Cut();

            await hangUp.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            Assert.Equal(2, (await cluster.Observer.ReadHoldersAndWaitersAsync("report")).Count);

            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 1);
        });

    [Fact]
    public Task Waiter_cancelled_before_the_reply_to_its_queueing_write_is_removed() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(s_lasting, network);
            await TestInstances.GrantedAsync(cluster.Start().Locks.AcquireAsync("report", s_try, default));
            using var hangUp = new CancellationTokenSource();
            network.StallAtNext(RequestKind.Multi, s_stall);
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, hangUp.Token);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 2);

            await hangUp.CancelAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 1);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Waiter_without_a_key_that_cannot_leave_the_queue_reports_an_unknown_outcome(bool drains) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance cutOff, CoordinationInstance healthy) = (cluster.Start(network: network), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_holderTry, default));
            Task<AcquireResult> waiting = cutOff.Locks.AcquireAsync("a", s_bobWait with { Wait = 2 * s_second }, default);
            await cluster.PassAsync(s_second);
            Disconnect(network, 8 * s_second);
            await healthy.Locks.ReleaseAsync("a", held.LeaseId);
            if (drains)
            {
                cutOff.Drain();
            }

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => waiting);
            Assert.Equal("bob", Assert.Single((await healthy.Locks.GetAsync("a", default)).Holders).Owner);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("a", 0);
        });

    [Fact]
    public Task Keyed_wait_that_ends_just_before_the_store_deadline_is_rejected_as_held() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.StartDistant(1, latencyMs: 10)[0];
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_bobWait, default));
            for (int ms = 2_200; ms < 2_500; ms += 15)
            {
                AcquireOptions options = Keyed() with { Wait = TimeSpan.FromMilliseconds(ms) };
                Assert.IsType<AcquireResult.Held>(await instance.Locks.AcquireAsync("a", options, default));
            }
        });

    [Fact]
    public Task Grant_that_is_revoked_before_it_is_returned_is_not_reported_as_not_applied() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance slow, CoordinationInstance other) = (await StartSlowAsync(cluster, network), cluster.Start());
            Task<AcquireResult> asking = slow.Locks.AcquireAsync("l", s_tenMinuteTry, default);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("l", 1);

            network.Stall(1.2 * s_second, ProxyDirections.ToClient);
            await other.Locks.ForceReleaseAsync("l", new ForceReleaseOptions { Caller = "admin" });

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => asking);
        });

    [Fact]
    public Task Cancelled_waiter_is_forgotten_although_its_cleanup_is_abandoned() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_hourTry, default));
            using var leaving = new CancellationTokenSource();
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("l", s_hourWait, leaving.Token);
            await cluster.PassAsync(s_moment);
            Assert.Single(instance.Get<WaiterMailboxes>().All);

            // No retry can remove a waiter from a document that cannot be parsed, so the cleanup is abandoned at once.
            await cluster.Observer.SetDataAsync("/lockservice/locks/l", "garbage"u8.ToArray(), -1);
            await leaving.CancelAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            await cluster.PassAsync(s_second);
            Assert.Empty(instance.Get<WaiterMailboxes>().All);
        });

    [Fact]
    public Task Short_lease_whose_reply_took_more_than_a_quarter_of_its_ttl_is_renewed_before_it_is_returned() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("other", s_try, default));
            network.StallAtNext(RequestKind.Multi, 0.6 * s_second);
            TimeSpan sent = cluster.Now;

            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_try with { Ttl = s_second }, default));

            Assert.InRange(sent + grant.Waited + grant.Ttl - cluster.Now, 0.9 * s_second, s_second);
        });

    [Fact]
    public Task Lease_of_a_request_without_a_key_is_released_after_an_unknown_outcome() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(s_lasting, network);
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("other", s_try, default));
            network.DropNextReply(RequestKind.Multi);
            network.Refuse(4 * s_second);

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => instance.Locks.AcquireAsync("l", s_hourTry, default));

            Assert.Single(await cluster.Observer.ReadHoldersAndWaitersAsync("l"));
            await cluster.Observer.WaitForHoldersAndWaitersAsync("l", 0);
        });

    [Fact]
    public Task Acquire_that_times_out_behind_other_writers_is_not_retried_after_its_wait_has_elapsed() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("other", s_wait, default));

            Task<AcquireResult> asking;
            using (instance.Get<LeaseStore>().Of(LeaseKind.Lock).Documents.Enlist("l").RequestExclusiveAccess())
            {
                asking = instance.Locks.AcquireAsync("l", s_try with { Wait = s_second }, default);
                await cluster.PassAsync(3 * s_second);
            }

            await Assert.ThrowsAsync<StoreUnavailableException>(() => asking);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Other_instances_skip_a_waiter_whose_client_is_suspected(bool isSuspectedOnArrival) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance serving = cluster.StartWithoutSweeps();
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            LeaseGrant held = await TestInstances.GrantedAsync(other.Locks.AcquireAsync("l", s_try, default));
            var liveness = new CallerLiveness { IsSuspected = isSuspectedOnArrival };
            Task<AcquireResult> waiting = serving.Locks.AcquireAsync("l", s_wait with { Liveness = liveness }, default);
            await cluster.PassAsync(s_moment);
            liveness.IsSuspected = true;
            await cluster.PassAsync(s_moment);

            Assert.True(await other.Locks.ReleaseAsync("l", held.LeaseId));

            Assert.Empty((await other.Locks.GetAsync("l", default)).Holders);
            liveness.IsSuspected = false;
            await TestInstances.GrantedAsync(waiting);
        });
}
