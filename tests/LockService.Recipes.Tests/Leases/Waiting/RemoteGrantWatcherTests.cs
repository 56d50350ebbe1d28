using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;
using static LockService.Recipes.Tests.Leases.NetworkFaults;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>
/// Tests that <see cref="RemoteGrantWatcher"/> finds the grants that another instance makes, with few requests and despite a gap in its
/// watch.
/// </summary>
public sealed class RemoteGrantWatcherTests
{
    [Fact]
    public Task Release_with_fifty_waiters_causes_no_thundering_herd_of_requests() =>
        Scenario.RunAsync(async cluster =>
        {
            // This instance runs no background tasks, whose requests would be counted too.
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance here = cluster.StartWithoutSweeps(network: network);
            LockRecipe locks = here.Locks;
            LockRecipe other = cluster.Start().Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(other.AcquireAsync("report", s_try, default));
            using var leaving = new CancellationTokenSource();
            Task<AcquireResult>[] waiting = [.. Enumerable.Range(0, 50).Select(_ => locks.AcquireAsync("report", s_wait, leaving.Token))];
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 51);
            int before = network.Requests;

            await other.ReleaseAsync("report", held.LeaseId);
            await TestInstances.GrantedAsync(Task.WhenAny(waiting).Unwrap());

            // The waiters' instance reads the queue once, not once per waiter. The margin allows for periodic requests.
            Assert.InRange(network.Requests - before, 1, 12);
            await leaving.CancelAsync();
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 1);
        });

    [Fact]
    public Task Grant_missed_during_a_watch_gap_is_found_although_the_first_read_fails() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(
                o => o with { SessionTimeout = TimeSpan.FromSeconds(30) },
                network
            );
            CoordinationInstance other = cluster.Start();
            LeaseGrant held = await TestInstances.GrantedAsync(other.Locks.AcquireAsync("l", s_hourTry, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("l", s_hourWait, default);
            await cluster.PassAsync(TimeSpan.FromSeconds(5));
            int begun = instance.Get<RemoteGrantWatcher>().WatchCount;
            network.Latency = TimeSpan.FromMilliseconds(5);
            network.Refuse(TimeSpan.FromSeconds(1));
            network.Cut();
            await cluster.PassAsync(TimeSpan.FromMilliseconds(100));
            Assert.True(await other.Locks.ReleaseAsync("l", held.LeaseId));

            while (instance.Get<RemoteGrantWatcher>().WatchCount == begun)
            {
                await cluster.PassAsync(TimeSpan.FromMilliseconds(1));
            }

            network.Stall(TimeSpan.FromSeconds(5));
            await cluster.PassAsync(TimeSpan.FromSeconds(30));

            Assert.True(waiting.IsCompleted);
        });

    [Fact]
    public Task Waiter_whose_instance_has_opened_a_new_session_is_granted_by_another_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(s_patient, network);
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            LeaseGrant held = await TestInstances.GrantedAsync(other.Locks.AcquireAsync("l", s_hourTry, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("l", s_wait, default);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            Disconnect(network, s_expired);
            await cluster.PassAsync(2 * s_expired);
            Assert.True(await other.Locks.ReleaseAsync("l", held.LeaseId));

            await TestInstances.GrantedAsync(waiting);
        });

    [Fact]
    public Task Paused_waiter_keeps_its_position_for_the_whole_retry_window_after_its_instance_opens_a_new_session() =>
        Scenario.RunAsync(async cluster =>
        {
            var second = TimeSpan.FromSeconds(1);
            LockRecipe other = cluster.Start().Locks;
            await TestInstances.GrantedAsync(other.AcquireAsync("l", s_hourTry, default));
            VirtualNetwork network = cluster.NewNetwork();
            Task<AcquireResult> first = cluster.Start(s_patient, network).Locks.AcquireAsync("l", Keyed(), default);
            await cluster.PassAsync(second);
            _ = other.AcquireAsync("l", s_bobWait, default);
            await cluster.PassAsync(second);

            // The other instance removes the old session's waiters 10 s after that session has expired, which is before this retry.
            Disconnect(network, 8 * second);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => first);
            await cluster.PassAsync(9 * second);
            _ = other.AcquireAsync("l", Keyed(), default);
            await cluster.PassAsync(second);

            Assert.Equal(["ann", "bob"], (await other.GetAsync("l", default)).Waiters.Select(waiter => waiter.Owner));
        });

    [Fact]
    public Task Instance_stops_reading_an_unreadable_lock_when_its_waiter_has_left() =>
        Scenario.RunAsync(async cluster =>
        {
            var wait = TimeSpan.FromSeconds(2);
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_hourTry, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("l", s_try with { Wait = wait }, default);
            await cluster.PassAsync(0.6 * wait);
            await cluster.Observer.SetDataAsync("/lockservice/locks/l", "nonsense"u8.ToArray(), -1);

            // After the reconnect, the instance keeps trying to read the lock for a grant that it may have missed.
            network.Cut();
            await Assert.ThrowsAsync<UnreadableDataException>(() => waiting);
            await cluster.PassAsync(wait);
            int requests = network.Requests;
            await cluster.PassAsync(wait);

            Assert.InRange(network.Requests - requests, 0, 10);
        });
}
