using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;
using static LockService.Recipes.Tests.Leases.NetworkFaults;

namespace LockService.Recipes.Tests.Locks;

/// <summary>
/// Tests that each step of <see cref="LockRecipe"/> takes effect at most once, and is reported correctly, when its request, reply or
/// session is lost.
/// </summary>
public sealed class LockConnectionLossTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    /// <summary>Long enough for an instance to finish all work that needs no timer.</summary>
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long a test waits for a call to complete: far longer than a response takes, but well below the acquire's one-minute wait.
    /// </summary>
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(30);

    private TestInstances _instances = null!;
    private ZooKeeperProxy _proxy = null!;

    public static TheoryData<string, RequestKind> Faults(params RequestKind[] kinds)
    {
        var faults = new TheoryData<string, RequestKind>();
        foreach (RequestKind kind in kinds)
        {
            faults.Add(nameof(ZooKeeperProxy.DropNextReply), kind);
            faults.Add(nameof(ZooKeeperProxy.CutBeforeForwarding), kind);
            faults.Add(nameof(ZooKeeperProxy.ResetInMidReply), kind);
        }

        return faults;
    }

    public async ValueTask InitializeAsync()
    {
        _instances = await TestInstances.OnAsync(zooKeeper);
        _proxy = new ZooKeeperProxy(zooKeeper.Server.Port);
    }

    public async ValueTask DisposeAsync()
    {
        await _instances.DisposeAsync();
        _proxy.Dispose();
    }

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead, RequestKind.Create2, RequestKind.Multi } })]
    public Task Free_lock_is_granted_once_despite_a_lost_request_or_reply(string fault, RequestKind kind) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await cluster.PassAsync(s_moment);
            network.Strike(fault, kind);

            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));

            Assert.False(network.IsFaultWaiting);
            await HeldOnlyByAsync(cluster, grant);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead, RequestKind.Multi } })]
    public Task Waiter_is_queued_once_despite_a_lost_request_or_reply(string fault, RequestKind kind) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            LockRecipe other = cluster.Start().Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            network.Strike(fault, kind);
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await Eventually.TrueAsync("the fault struck", () => !network.IsFaultWaiting);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 2);

            await other.ReleaseAsync("report", held.LeaseId);

            LeaseGrant grant = await TestInstances.GrantedAsync(waiting);
            Assert.True(grant.FencingToken > held.FencingToken);
            await HeldOnlyByAsync(cluster, grant);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead } })]
    public Task Waiter_receives_its_grant_despite_a_lost_read(string fault, RequestKind kind) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            LockRecipe other = cluster.Start().Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await cluster.PassAsync(s_moment);
            network.Strike(fault, kind);

            await other.ReleaseAsync("report", held.LeaseId);

            LeaseGrant grant = await TestInstances.GrantedAsync(waiting);
            Assert.False(network.IsFaultWaiting);
            Assert.True(grant.FencingToken > held.FencingToken);
            await HeldOnlyByAsync(cluster, grant);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.Multi } })]
    public Task Release_with_a_lost_reply_hands_the_lock_over_once(string fault, RequestKind kind) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await cluster.PassAsync(s_moment);
            network.Strike(fault, kind);

            Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));

            Assert.False(network.IsFaultWaiting);
            LeaseGrant grant = await TestInstances.GrantedAsync(waiting);
            Assert.True(grant.FencingToken > held.FencingToken);
            await HeldOnlyByAsync(cluster, grant);
            Assert.True(await instance.Locks.ReleaseAsync("report", grant.LeaseId));
        });

    [Fact]
    public Task Release_resent_after_a_session_expiry_grants_the_next_waiter() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(s_patient, network);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await cluster.PassAsync(s_moment);
            network.CutBeforeForwarding(RequestKind.Multi);
            network.Refuse(s_expired);

            Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));

            // The instance's session has expired, which would allow other instances to remove its waiter. There is no other instance here,
            // so the waiter is still queued and receives the lock.
            LeaseGrant next = await TestInstances.GrantedAsync(waiting);
            Assert.Equal(next.FencingToken, (await cluster.Observer.HolderAsync("report")).CreatedZxid);
        });

    [Fact]
    public Task Acquire_continues_on_a_new_session_after_an_expiry_during_its_first_read() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(s_patient, network);
            await cluster.PassAsync(s_moment);
            network.CutBeforeForwarding(RequestKind.MultiRead);
            network.Refuse(s_expired);
            TimeSpan came = cluster.Now;

            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));

            Assert.False(network.IsFaultWaiting);
            Assert.True(cluster.Now - came > s_expired);
            Assert.Equal(grant.FencingToken, (await cluster.Observer.HolderAsync("report")).CreatedZxid);
        });

    [Fact]
    public Task Handover_committed_before_the_session_expired_is_delivered() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(s_patient, network);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await cluster.PassAsync(s_moment);
            network.DropNextReply(RequestKind.Multi);
            network.Refuse(s_expired);

            Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));

            LeaseGrant grant = await TestInstances.GrantedAsync(waiting);
            Assert.Equal(grant.FencingToken, (await cluster.Observer.HolderAsync("report")).CreatedZxid);
            Assert.True(grant.FencingToken > held.FencingToken);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.Multi } })]
    public Task Release_with_a_lost_reply_reports_success_and_is_applied_once(string fault, RequestKind kind) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            network.Strike(fault, kind);

            Assert.True(await instance.Locks.ReleaseAsync("report", grant.LeaseId));

            Assert.False(network.IsFaultWaiting);
            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("report"));
            Assert.False(await instance.Locks.ReleaseAsync("report", grant.LeaseId));
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead, RequestKind.Multi } })]
    public Task Renewal_is_written_once_despite_a_lost_request_or_reply(string fault, RequestKind kind) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            LeaseGrant grant = await TestInstances.GrantedAsync(cluster.Start().Locks.AcquireAsync("report", s_try, default));
            network.Strike(fault, kind);

            Assert.NotNull(await instance.Locks.RenewAsync("report", grant.LeaseId, null, default));

            Assert.False(network.IsFaultWaiting);
            Assert.Equal(1, (await cluster.Observer.HolderAsync("report")).Version);
        });

    [Fact]
    public Task Calls_during_an_outage_fail_at_the_deadline_and_change_nothing() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            var deadline = TimeSpan.FromSeconds(2.5);
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            network.Refuse(deadline * 5);
            network.Cut();
            await Eventually.TrueAsync("the loss is noticed", () => !instance.Status.Connected);

            foreach (
                Func<Task> call in new Func<Task>[]
                {
                    () => instance.Locks.AcquireAsync("other", s_try, default),
                    () => instance.Locks.GetAsync("report", default),
                    () => instance.Locks.RenewAsync("report", grant.LeaseId, null, default),
                    () => instance.Locks.ReleaseAsync("report", grant.LeaseId),
                }
            )
            {
                TimeSpan called = cluster.Now;
                await Assert.ThrowsAsync<StoreUnavailableException>(call);
                cluster.AssertTook(called, deadline);
            }

            await Eventually.TrueAsync("the instance is back", () => instance.Status.Connected);
            Assert.Equal(grant.FencingToken, (await cluster.Observer.HolderAsync("report")).CreatedZxid);
            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("other"));
        });

    [Fact]
    public async Task Draining_fails_a_waiter_that_is_retrying_a_read_during_an_outage()
    {
        CoordinationInstance instance = await StartBehindProxyAsync();
        await TestInstances.GrantedAsync(_instances.Start().Locks.AcquireAsync("report", s_try, default));
        _proxy.Refuse();
        Task struck = _proxy.CutBeforeForwarding(RequestKind.MultiRead);
        Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
        await Eventually.CompletesAsync("the connection is lost", struck);

        instance.Drain();

        // The abandoned write could still commit once the connection is back.
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => Eventually.CompletesAsync("the waiter completes", waiting, s_soon));
    }

    [Theory]
    [InlineData(RequestKind.Multi)]
    [InlineData(RequestKind.MultiRead)]
    public async Task Rejection_is_returned_despite_a_lost_reply(RequestKind kind)
    {
        CoordinationInstance instance = await StartBehindProxyAsync();
        await TestInstances.GrantedAsync(_instances.Start().Locks.AcquireAsync("report", s_try, default));
        Task struck = _proxy.DropNextReply(kind);

        AcquireResult result = await Eventually.CompletesAsync(
            "the caller completes",
            instance.Locks.AcquireAsync("report", s_try, default),
            s_soon
        );

        await Eventually.CompletesAsync("the fault struck", struck);
        Assert.Single(Assert.IsType<AcquireResult.Held>(result).State.Holders);
    }

    private static async Task HeldOnlyByAsync(VirtualCluster cluster, LeaseGrant grant) =>
        Assert.Equal(grant.FencingToken, (await cluster.Observer.HolderAsync("report")).CreatedZxid);

    private async Task<CoordinationInstance> StartBehindProxyAsync()
    {
        CoordinationInstance instance = _instances.Start(_proxy.ConnectString);
        // Wait for the registration, so that the injected faults hit the recipe's requests.
        await Eventually.TrueAsync("the instance is registered", async () => await _instances.IsRegisteredAsync(instance));
        return instance;
    }
}
