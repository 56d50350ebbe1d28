using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Each step of the lock recipe takes effect exactly once when its request or reply is lost.</summary>
public sealed class LockFaultTests
{
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(1) };

    /// <summary>Options for an instance whose session expires well before its requests time out.</summary>
    private static readonly Func<CoordinationOptions, CoordinationOptions> s_patient = options =>
        options with
        {
            SessionTimeout = TimeSpan.FromSeconds(2),
            StoreDeadline = TimeSpan.FromSeconds(20),
        };

    /// <summary>An outage that expires the session of an instance started with <see cref="s_patient"/>, but does not make it drain.</summary>
    private static readonly TimeSpan s_expired = TimeSpan.FromSeconds(3);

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

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead, RequestKind.Create2, RequestKind.Multi } })]
    public Task Free_lock_is_granted_once_despite_a_lost_request_or_reply(string fault, RequestKind kind) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            await site.PassAsync(s_moment);
            network.Strike(fault, kind);

            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));

            Assert.False(network.IsFaultWaiting);
            await HeldOnlyByAsync(site, grant);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead, RequestKind.Multi } })]
    public Task Waiter_is_queued_once_despite_a_lost_request_or_reply(string fault, RequestKind kind) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            LockRecipe other = site.Start().Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            network.Strike(fault, kind);
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await Eventually.TrueAsync("the fault struck", () => !network.IsFaultWaiting);
            await site.Observer.QueueIsAsync("report", 2);

            await other.ReleaseAsync("report", held.LeaseId);

            LeaseGrant grant = await TestInstances.GrantedAsync(waiting);
            Assert.True(grant.FencingToken > held.FencingToken);
            await HeldOnlyByAsync(site, grant);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead } })]
    public Task Waiter_receives_its_grant_despite_a_lost_read(string fault, RequestKind kind) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            LockRecipe other = site.Start().Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await site.PassAsync(s_moment);
            network.Strike(fault, kind);

            await other.ReleaseAsync("report", held.LeaseId);

            LeaseGrant grant = await TestInstances.GrantedAsync(waiting);
            Assert.False(network.IsFaultWaiting);
            Assert.True(grant.FencingToken > held.FencingToken);
            await HeldOnlyByAsync(site, grant);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.Multi } })]
    public Task Release_with_a_lost_reply_hands_the_lock_over_once(string fault, RequestKind kind) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await site.PassAsync(s_moment);
            network.Strike(fault, kind);

            Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));

            Assert.False(network.IsFaultWaiting);
            LeaseGrant grant = await TestInstances.GrantedAsync(waiting);
            Assert.True(grant.FencingToken > held.FencingToken);
            await HeldOnlyByAsync(site, grant);
            Assert.True(await instance.Locks.ReleaseAsync("report", grant.LeaseId));
        });

    [Fact]
    public Task Release_resent_after_a_session_expiry_grants_the_next_waiter() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(s_patient, network);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await site.PassAsync(s_moment);
            network.CutBeforeForwarding(RequestKind.Multi);
            network.Refuse(s_expired);

            Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));

            // The instance's session has expired, which would allow other instances to remove its waiter. There is no other instance here,
            // so the waiter is still queued and receives the lock.
            LeaseGrant next = await TestInstances.GrantedAsync(waiting);
            Assert.Equal(next.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
        });

    [Fact]
    public Task Acquire_continues_on_a_new_session_after_an_expiry_during_its_first_read() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(s_patient, network);
            await site.PassAsync(s_moment);
            network.CutBeforeForwarding(RequestKind.MultiRead);
            network.Refuse(s_expired);
            TimeSpan came = site.Now;

            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));

            Assert.False(network.IsFaultWaiting);
            Assert.True(site.Now - came > s_expired);
            Assert.Equal(grant.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
        });

    [Fact]
    public Task Handover_committed_before_the_session_expired_is_delivered() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(s_patient, network);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await site.PassAsync(s_moment);
            network.DropNextReply(RequestKind.Multi);
            network.Refuse(s_expired);

            Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));

            LeaseGrant grant = await TestInstances.GrantedAsync(waiting);
            Assert.Equal(grant.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
            Assert.True(grant.FencingToken > held.FencingToken);
        });

    [Fact]
    public Task Handover_to_a_cancelled_waiter_is_released() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            using var hangUp = new CancellationTokenSource();
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, hangUp.Token);
            await site.PassAsync(s_moment);
            network.StallAtNext(RequestKind.Multi, s_stall);
            Task<bool> releasing = instance.Locks.ReleaseAsync("report", held.LeaseId);
            await site.PassAsync(s_moment);
            Stat handedOver = await site.Observer.HolderAsync("report");
            Assert.True(handedOver.CreatedZxid > held.FencingToken);

            await hangUp.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);

            Assert.False(releasing.IsCompleted);
            Assert.True(await releasing);
            await site.Observer.QueueIsAsync("report", 0);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.Multi } })]
    public Task Release_with_a_lost_reply_reports_success_and_is_applied_once(string fault, RequestKind kind) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            network.Strike(fault, kind);

            Assert.True(await instance.Locks.ReleaseAsync("report", grant.LeaseId));

            Assert.False(network.IsFaultWaiting);
            Assert.Empty(await site.Observer.ContendersAsync("report"));
            Assert.False(await instance.Locks.ReleaseAsync("report", grant.LeaseId));
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead, RequestKind.Multi } })]
    public Task Renewal_is_written_once_despite_a_lost_request_or_reply(string fault, RequestKind kind) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            LeaseGrant grant = await TestInstances.GrantedAsync(site.Start().Locks.AcquireAsync("report", s_try, default));
            network.Strike(fault, kind);

            Assert.NotNull(await instance.Locks.RenewAsync("report", grant.LeaseId, null, default));

            Assert.False(network.IsFaultWaiting);
            Assert.Equal(1, (await site.Observer.HolderAsync("report")).Version);
        });

    [Fact]
    public Task Waiter_removed_after_its_session_expired_fails_and_is_never_granted() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(s_patient, network);
            LockRecipe other = site.Start().Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await site.Observer.QueueIsAsync("report", 2);
            network.Stall(s_expired);

            await site.Observer.QueueIsAsync("report", 1);
            await other.ReleaseAsync("report", held.LeaseId);
            LeaseGrant next = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_try, default));

            await Assert.ThrowsAsync<StoreUnavailableException>(() => waiting);
            Assert.Equal(next.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("another", s_try, default));
        });

    [Fact]
    public Task Waiter_cancelled_during_an_outage_is_removed_after_the_reconnect() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(s_lasting, network);
            await TestInstances.GrantedAsync(site.Start().Locks.AcquireAsync("report", s_try, default));
            using var hangUp = new CancellationTokenSource();
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, hangUp.Token);
            await site.Observer.QueueIsAsync("report", 2);
            network.Refuse(s_stall);
            network.Cut();

            await hangUp.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            Assert.Equal(2, (await site.Observer.ContendersAsync("report")).Count);

            await site.Observer.QueueIsAsync("report", 1);
        });

    [Fact]
    public Task Waiter_cancelled_before_the_reply_to_its_queueing_write_is_removed() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(s_lasting, network);
            await TestInstances.GrantedAsync(site.Start().Locks.AcquireAsync("report", s_try, default));
            using var hangUp = new CancellationTokenSource();
            network.StallAtNext(RequestKind.Multi, s_stall);
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, hangUp.Token);
            await site.Observer.QueueIsAsync("report", 2);

            await hangUp.CancelAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            await site.Observer.QueueIsAsync("report", 1);
        });

    [Fact]
    public Task Outage_longer_than_the_ttl_does_not_expire_the_lease() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(o => o with { SessionTimeout = TimeSpan.FromSeconds(60) }, network);
            var ttl = TimeSpan.FromSeconds(6);
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));
            network.Refuse(ttl * 2);
            network.Cut();
            await site.PassAsync(ttl * 2);
            await Eventually.TrueAsync("the instance is back", () => instance.Status.Connected);

            await site.PassAsync(ttl * 0.95);

            Assert.NotNull(await instance.Locks.RenewAsync("report", grant.LeaseId, null, default));
            Assert.Equal(grant.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
        });

    [Fact]
    public Task Calls_during_an_outage_fail_at_the_deadline_and_change_nothing() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(network: network);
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
                TimeSpan called = site.Now;
                await Assert.ThrowsAsync<StoreUnavailableException>(call);
                site.AssertTook(called, deadline);
            }

            await Eventually.TrueAsync("the instance is back", () => instance.Status.Connected);
            Assert.Equal(grant.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
            Assert.Empty(await site.Observer.ContendersAsync("other"));
        });

    private static async Task HeldOnlyByAsync(VirtualSite site, LeaseGrant grant) =>
        Assert.Equal(grant.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
}
