using LockService.Simulation.Scenarios;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Every step of the lock recipe with its answer lost, or cut off before it was sent: the effect is there exactly once.</summary>
public sealed class LockFaultTests
{
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(1) };

    /// <summary>An instance that loses its session soon, and does not give up before.</summary>
    private static readonly Func<CoordinationOptions, CoordinationOptions> s_patient = options =>
        options with
        {
            SessionTimeout = TimeSpan.FromSeconds(4),
            StoreDeadline = TimeSpan.FromSeconds(20),
        };

    /// <summary>After this the session of such an instance is over.</summary>
    private static readonly TimeSpan s_expired = TimeSpan.FromSeconds(6);

    /// <summary>An instance whose session outlives what happens here.</summary>
    private static readonly Func<CoordinationOptions, CoordinationOptions> s_lasting = options =>
        options with
        {
            SessionTimeout = TimeSpan.FromSeconds(60),
        };

    /// <summary>Enough for all that an instance does at once.</summary>
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(100);

    /// <summary>Answers are away for so long.</summary>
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
    public Task A_free_lock_is_granted_once_whatever_answer_is_lost(string fault, RequestKind kind) =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            await site.PassAsync(s_moment);
            network.Strike(fault, kind);

            LockGrant grant = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));

            Assert.False(network.IsFaultWaiting);
            await HeldOnlyByAsync(site, grant);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead, RequestKind.Multi } })]
    public Task A_waiter_enters_the_queue_once_whatever_answer_is_lost(string fault, RequestKind kind) =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            Locks other = site.Start().Locks;
            LockGrant held = await Instances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            network.Strike(fault, kind);
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await Eventually.TrueAsync("the fault struck", () => !network.IsFaultWaiting);
            await site.Observer.QueueIsAsync("report", 2);

            await other.ReleaseAsync("report", held.LeaseId);

            LockGrant grant = await Instances.GrantedAsync(waiting);
            Assert.True(grant.FencingToken > held.FencingToken);
            await HeldOnlyByAsync(site, grant);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead } })]
    public Task A4_a_waiter_hears_of_its_grant_once_whatever_answer_is_lost(string fault, RequestKind kind) =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            Locks other = site.Start().Locks;
            LockGrant held = await Instances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await site.PassAsync(s_moment);
            network.Strike(fault, kind);

            await other.ReleaseAsync("report", held.LeaseId);

            LockGrant grant = await Instances.GrantedAsync(waiting);
            Assert.False(network.IsFaultWaiting);
            Assert.True(grant.FencingToken > held.FencingToken);
            await HeldOnlyByAsync(site, grant);
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.Multi } })]
    public Task A_release_hands_the_lock_over_once_when_its_answer_is_lost(string fault, RequestKind kind) =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            LockGrant held = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await site.PassAsync(s_moment);
            network.Strike(fault, kind);

            Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));

            Assert.False(network.IsFaultWaiting);
            LockGrant grant = await Instances.GrantedAsync(waiting);
            Assert.True(grant.FencingToken > held.FencingToken);
            await HeldOnlyByAsync(site, grant);
            Assert.True(await instance.Locks.ReleaseAsync("report", grant.LeaseId));
        });

    [Fact]
    public Task A_release_whose_session_expires_on_the_way_grants_the_lock_to_the_next_one() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(s_patient, network);
            LockGrant held = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await site.PassAsync(s_moment);
            network.CutBeforeForwarding(RequestKind.Multi);
            network.Refuse(s_expired);

            Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));

            // No other instance has seen that its place was gone.
            LockGrant next = await Instances.GrantedAsync(waiting);
            Assert.Equal(next.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
        });

    [Fact]
    public Task An_acquisition_whose_session_expires_before_it_has_looked_goes_on_with_the_next_session() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(s_patient, network);
            await site.PassAsync(s_moment);
            network.CutBeforeForwarding(RequestKind.MultiRead);
            network.Refuse(s_expired);
            TimeSpan came = site.Now;

            LockGrant grant = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));

            Assert.False(network.IsFaultWaiting);
            Assert.True(site.Now - came > s_expired);
            Assert.Equal(grant.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
        });

    [Fact]
    public Task A_hand_over_that_was_carried_out_before_the_session_expired_is_a_grant() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(s_patient, network);
            LockGrant held = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await site.PassAsync(s_moment);
            network.DropNextReply(RequestKind.Multi);
            network.Refuse(s_expired);

            Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));

            LockGrant grant = await Instances.GrantedAsync(waiting);
            Assert.Equal(grant.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
            Assert.True(grant.FencingToken > held.FencingToken);
        });

    [Fact]
    public Task A7_a_hand_over_to_a_caller_who_left_meanwhile_is_given_back() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            LockGrant held = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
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
    public Task A_release_is_acknowledged_and_done_once_when_its_answer_is_lost(string fault, RequestKind kind) =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            LockGrant grant = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            network.Strike(fault, kind);

            Assert.True(await instance.Locks.ReleaseAsync("report", grant.LeaseId));

            Assert.False(network.IsFaultWaiting);
            Assert.Empty(await site.Observer.ContendersAsync("report"));
            Assert.False(await instance.Locks.ReleaseAsync("report", grant.LeaseId));
        });

    [Theory]
    [MemberData(nameof(Faults), new object[] { new[] { RequestKind.MultiRead, RequestKind.Multi } })]
    public Task L4_a_renewal_bumps_the_version_once_when_its_answer_is_lost(string fault, RequestKind kind) =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            LockGrant grant = await Instances.GrantedAsync(site.Start().Locks.AcquireAsync("report", s_try, default));
            network.Strike(fault, kind);

            Assert.NotNull(await instance.Locks.RenewAsync("report", grant.LeaseId, null, default));

            Assert.False(network.IsFaultWaiting);
            Assert.Equal(1, (await site.Observer.HolderAsync("report")).Version);
        });

    [Fact]
    public Task A3_a_waiter_whose_session_expires_is_refused_and_never_granted() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(s_patient, network);
            Locks other = site.Start().Locks;
            LockGrant held = await Instances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
            await site.Observer.QueueIsAsync("report", 2);
            network.Stall(s_expired);

            await site.Observer.QueueIsAsync("report", 1);
            await other.ReleaseAsync("report", held.LeaseId);
            LockGrant next = await Instances.GrantedAsync(other.AcquireAsync("report", s_try, default));

            await Assert.ThrowsAsync<StoreUnavailableException>(() => waiting);
            Assert.Equal(next.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
            await Instances.GrantedAsync(instance.Locks.AcquireAsync("another", s_try, default));
        });

    [Fact]
    public Task A8_a_waiter_that_hangs_up_while_ZooKeeper_is_away_is_removed_when_it_is_back() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(s_lasting, network);
            await Instances.GrantedAsync(site.Start().Locks.AcquireAsync("report", s_try, default));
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
    public Task A_waiter_whose_creation_was_not_answered_before_its_caller_left_is_removed() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(s_lasting, network);
            await Instances.GrantedAsync(site.Start().Locks.AcquireAsync("report", s_try, default));
            using var hangUp = new CancellationTokenSource();
            network.StallAtNext(RequestKind.Multi, s_stall);
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, hangUp.Token);
            await site.Observer.QueueIsAsync("report", 2);

            await hangUp.CancelAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            await site.Observer.QueueIsAsync("report", 1);
        });

    [Fact]
    public Task L6_an_outage_longer_than_the_lease_does_not_end_it() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(o => o with { SessionTimeout = TimeSpan.FromSeconds(60) }, network);
            var ttl = TimeSpan.FromSeconds(6);
            LockGrant grant = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));
            network.Refuse(ttl * 2);
            network.Cut();
            await site.PassAsync(ttl * 2);
            await Eventually.TrueAsync("the instance is back", () => instance.Status.Connected);

            await site.PassAsync(ttl * 0.95);

            Assert.NotNull(await instance.Locks.RenewAsync("report", grant.LeaseId, null, default));
            Assert.Equal(grant.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
        });

    [Fact]
    public Task Without_ZooKeeper_a_call_is_refused_as_unavailable_within_the_deadline_and_does_nothing() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(network: network);
            var deadline = TimeSpan.FromSeconds(2.5);
            LockGrant grant = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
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

    private static async Task HeldOnlyByAsync(VirtualSite site, LockGrant grant) =>
        Assert.Equal(grant.FencingToken, (await site.Observer.HolderAsync("report")).CreatedZxid);
}
