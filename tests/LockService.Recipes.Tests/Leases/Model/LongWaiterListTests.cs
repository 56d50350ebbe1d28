using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Model;

/// <summary>
/// Tests that the cost of a change to a <see cref="LeaseDocument"/> does not grow with the number of its waiters or holders.
/// </summary>
public sealed class LongWaiterListTests
{
    private const int MaxRequestBytes = 256 * 1024;
    private const int Handovers = 32;

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(10);

    [Theory]
    [InlineData(24)]
    [InlineData(900)]
    public Task Handover_of_a_lock_moves_the_same_bytes_however_many_wait(int waiters) => HandOverLockAsync(waiters, Handovers);

    [Fact]
    [Trait("Category", "Long")]
    public Task Ten_thousand_waiters_are_granted_in_order() => HandOverLockAsync(LeaseDocument.MaxWaiters, LeaseDocument.MaxWaiters);

    [Theory]
    [InlineData(20, 280)]
    [InlineData(500, 1)]
    public Task Handover_of_a_permit_writes_less_than_20_kB(int permits, int waiters) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            SemaphoreRecipe semaphores = cluster.Start(network: network).Semaphores;
            await semaphores.SetAsync("s", permits, new StateCondition(), key: null, default);
            List<Task<PermitResult>> requests =
            [
                .. Enumerable.Range(0, permits + waiters).Select(i => semaphores.AcquireAsync("s", Permit(i), default)),
            ];
            await cluster.PassAsync(s_second);
            long sent = network.BytesSent;

            for (int i = 0; i < Handovers; i++)
            {
                Task<PermitResult> granted = await Task.WhenAny(requests);
                requests.Remove(granted);
                Assert.True(await semaphores.ReleaseAsync("s", ((PermitResult.Granted)await granted).Grant.LeaseId));
                requests.Add(semaphores.AcquireAsync("s", Permit(permits + waiters + i), default));
                await cluster.PassAsync(s_second / 10);
            }

            Assert.InRange((network.BytesSent - sent) / Handovers, 0, 20_000);
            LeaseDocument stored = await cluster.Observer.QueueAsync("s", "semaphores");
            Assert.Equal(permits, stored.HeldPermits);
        });

    [Theory]
    [InlineData("disconnect")]
    [InlineData("shutdown")]
    [InlineData("crash")]
    public Task Writes_stay_small_when_all_waiters_of_an_instance_go(string how) => LoseWaitersAsync(how, 800);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("disconnect")]
    [InlineData("shutdown")]
    [InlineData("crash")]
    public Task Writes_stay_small_when_thousands_of_waiters_go(string how) => LoseWaitersAsync(how, 5_000);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public Task Thousands_of_waiters_keep_their_positions_through_a_new_session_or_a_retry(bool retries) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(options => options with { SessionTimeout = s_second }, network);
            await EnqueueAsync(cluster, instance, 3_000, default);
            Waiter[] before = (await cluster.Observer.QueueAsync("l")).Waiters;

            if (retries)
            {
                CoordinationInstance other = cluster.Start(network: network);
                instance.Drain();
                await cluster.PassAsync(s_second);
                _ = Enumerable.Range(0, 3_000).Select(i => other.Locks.AcquireAsync("l", Options((i * 7 % 3_000) + 1), default)).ToList();
            }
            else
            {
                // The session expires, but the outage is too short for the instance to end its waits.
                network.Refuse(2.5 * s_second);
                network.Cut();
            }

            await cluster.PassAsync(40 * s_second);

            Waiter[] after = (await cluster.Observer.QueueAsync("l")).Waiters;
            Assert.Equal(before.Select(waiter => waiter.Lease.Owner), after.Select(waiter => waiter.Lease.Owner));
            Assert.DoesNotContain(after, waiter => waiter.IsPaused || waiter.Session == before[0].Session);
            Assert.InRange(network.LargestRequest, 0, MaxRequestBytes);
        });

    [Fact]
    public Task Deleted_semaphore_ends_more_waits_and_deletes_more_pages_than_one_write_can() =>
        Scenario.RunAsync(async cluster =>
        {
            SemaphoreRecipe waiting = cluster.Start(options => options with { PageEntries = 2 }).Semaphores;
            await waiting.SetAsync("s", 1, new StateCondition(), key: null, default);
            await waiting.AcquireAsync("s", Permit(0), default);
            Task<PermitResult[]> results = Task.WhenAll(
                Enumerable.Range(1, 300).Select(i => waiting.AcquireAsync("s", Permit(i), default))
            );
            await cluster.PassAsync(2 * s_second);

            await cluster.Start().Semaphores.RemoveAsync("s", new ForceReleaseOptions { Caller = "test" }, new StateCondition(), key: null);
            await cluster.PassAsync(s_second);

            Assert.Null(await cluster.Observer.ExistsAsync("/lockservice/semaphores/s"));
            Assert.DoesNotContain(await results.WaitAsync(10 * s_second, cluster.Clock), result => result is PermitResult.Granted);
        });

    [Fact]
    public Task Distant_reader_is_not_starved_by_pages_that_live_shorter_than_its_round_trip() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance near = cluster.Start(options => options with { PageEntries = 2 });
            CoordinationInstance far = cluster.StartDistant(1, latencyMs: 20)[0];
            await far.Locks.GetAsync("l", default);
            Task<LeaseResourceState> reading = far.Locks.GetAsync("l", default);

            await Task.WhenAll(
                Enumerable
                    .Range(0, 8)
                    .Select(async i =>
                    {
                        while (!reading.IsCompleted)
                        {
                            LeaseGrant grant = await TestInstances.GrantedAsync(
                                near.Locks.AcquireAsync("l", Options(i) with { Key = null }, default)
                            );
                            await cluster.PassAsync(s_second / 500);
                            await near.Locks.ReleaseAsync("l", grant.LeaseId);
                        }
                    })
            );

            Assert.InRange((await reading).QueueLength, 5, 7);
        });

    [Fact]
    public Task Queue_moves_on_after_a_page_of_waiters_is_lost() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start(options => options with { PageEntries = 2 });
            List<Task<AcquireResult>> requests = await EnqueueAsync(cluster, instance, 4, default);
            await DeleteFirstPageAsync(cluster);

            // The instance has the page in its cache, and notices the loss when it tries to delete the page.
            foreach (int i in (int[])[0, 1, 3])
            {
                Assert.True(await instance.Locks.ReleaseAsync("l", (await TestInstances.GrantedAsync(requests[i])).LeaseId));
            }

            await TestInstances.GrantedAsync(requests[4]);
            await Assert.ThrowsAnyAsync<CoordinationException>(() => requests[2].WaitAsync(15 * s_second, cluster.Clock));
        });

    [Fact]
    public Task Lock_that_has_lost_a_page_of_holders_is_not_granted_until_it_is_force_released() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance first = cluster.StartWithoutSweeps(options => options with { PageEntries = 2 });
            await first.Locks.AcquireAsync("l", Options(0) with { Mode = LockMode.Shared }, default);
            await first.Locks.AcquireAsync("l", Options(1) with { Mode = LockMode.Shared }, default);
            LeaseGrant last = await TestInstances.GrantedAsync(
                first.Locks.AcquireAsync("l", Options(2) with { Mode = LockMode.Shared }, default)
            );
            await first.Locks.ReleaseAsync("l", last.LeaseId);
            await DeleteFirstPageAsync(cluster);
            CoordinationInstance second = cluster.Start();

            await Assert.ThrowsAsync<UnreadableDataException>(() => second.Locks.AcquireAsync("l", Options(3), default));

            await second.Locks.ForceReleaseAsync("l", new ForceReleaseOptions { Caller = "test" });
            await TestInstances.GrantedAsync(second.Locks.AcquireAsync("l", Options(3), default));
        });

    [Fact]
    public Task Lowered_limit_ends_more_waits_than_one_write_can_notify_although_the_first_waiter_stays() =>
        Scenario.RunAsync(async cluster =>
        {
            SemaphoreRecipe semaphores = cluster.Start().Semaphores;
            PermitOptions large = Permit(0) with { Permits = 2, Limit = 2, Key = null };
            Assert.IsType<PermitResult.Granted>(await semaphores.AcquireAsync("s", large, default));
            Task<PermitResult> small = semaphores.AcquireAsync("s", Permit(1), default);
            await cluster.PassAsync(s_second);
            Task<PermitResult[]> results = Task.WhenAll(Enumerable.Range(0, 240).Select(_ => semaphores.AcquireAsync("s", large, default)));
            await cluster.PassAsync(s_second);

            Assert.NotNull(await cluster.Start().Semaphores.SetAsync("s", 1, StateCondition.None, key: null, default));

            Assert.DoesNotContain(await results.WaitAsync(10 * s_second, cluster.Clock), result => result is PermitResult.Granted);
            Assert.False(small.IsCompleted);
        });

    [Fact]
    public Task Sweep_deletes_the_remaining_pages_of_a_deleted_semaphore_after_the_deleting_instance_dies() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance dying = cluster.StartWithoutSweeps(options => options with { PageEntries = 2 }, network);
            _ = Enumerable
                .Range(0, 150)
                .Select(i => dying.Semaphores.AcquireAsync("s", Permit(i) with { Limit = 1, Key = null }, default))
                .ToList();
            await cluster.PassAsync(2 * s_second);
            network.Latency = s_second / 20;
            Task removing = dying.Semaphores.RemoveAsync("s", new ForceReleaseOptions { Caller = "test" }, StateCondition.None, key: null);
            await Eventually.TrueAsync("the first write commits", async () =>
                (await cluster.Observer.QueueAsync("s", "semaphores")).IsVacant
            );
            NetworkFaults.Disconnect(network, s_long);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => removing);
            Assert.NotNull(await cluster.Observer.ExistsAsync("/lockservice/semaphores/s"));

            cluster.Start();
            await cluster.PassAsync(10 * s_second);

            Assert.Null(await cluster.Observer.ExistsAsync("/lockservice/semaphores/s"));
        });

    [Fact]
    [Trait("Category", "Integration")]
    public Task Unused_semaphore_accepts_another_limit_while_its_empty_pages_are_still_being_deleted() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance dead = cluster.StartWithoutSweeps(
                options => NetworkFaults.s_patient(options) with { PageEntries = 2 },
                network
            );
            await using CoordinationInstance healthy = cluster.StartWithoutSweeps();
            PermitOptions permit = Permit(0) with { Limit = 1, Key = null };
            var held = Assert.IsType<PermitResult.Granted>(await healthy.Semaphores.AcquireAsync("s", permit, default));
            _ = Enumerable.Range(0, 150).Select(_ => dead.Semaphores.AcquireAsync("s", permit, default)).ToList();
            await cluster.PassAsync(s_second);
            network.Stall(NetworkFaults.s_expired + s_second);
            await cluster.PassAsync(NetworkFaults.s_expired);

            // The release also removes all the dead waiters, which empties more pages than one write deletes.
            Assert.True(await healthy.Semaphores.ReleaseAsync("s", held.Grant.LeaseId));

            Assert.IsType<PermitResult.Granted>(await healthy.Semaphores.AcquireAsync("s", permit with { Limit = 2 }, default));
        });

    [Fact]
    [Trait("Category", "Integration")]
    public Task Waiter_does_not_keep_the_list_of_earlier_waiters_in_memory() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await EnqueueAsync(cluster, instance, 1, default);
            LeaseStore store = instance.Get<LeaseStore>();
            var earlierWaiters = new WeakReference(null);
            await store.ChangeAndGrantAsync(store.Of(LeaseKind.Lock)["l"], Observe, Deadline.After(s_second, cluster.Clock));

            for (int i = 2; i < 5; i++)
            {
                _ = instance.Locks.AcquireAsync("l", Options(i), default);
                await cluster.PassAsync(s_second / 10);
            }

            GC.Collect();
            Assert.False(earlierWaiters.IsAlive);

            LeaseDocument Observe(LeaseDocument document)
            {
                earlierWaiters.Target = document.Waiters;
                return document.CopyAsChanged();
            }
        });

    /// <summary>
    /// Every release goes to another instance than the acquires, and no two changes share a write. That is the worst case.
    /// </summary>
    private static Task HandOverLockAsync(int waiters, int handovers) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance acquiring, CoordinationInstance releasing) = (
                cluster.Start(network: network),
                cluster.Start(network: network)
            );
            List<Task<AcquireResult>> requests = await EnqueueAsync(cluster, acquiring, waiters, default);
            Assert.Equal(waiters, (await acquiring.Locks.GetAsync("l", default)).QueueLength);
            Assert.Equal(waiters, (await releasing.Locks.GetAsync("l", default)).QueueLength);
            (long sent, long received) = (network.BytesSent, network.BytesReceived);

            for (int i = 0; i < handovers; i++)
            {
                LeaseGrant grant = await TestInstances.GrantedAsync(requests[i]);
                Assert.True(await releasing.Locks.ReleaseAsync("l", grant.LeaseId));
                await requests[i + 1];
                if (i < Handovers)
                {
                    requests.Add(acquiring.Locks.AcquireAsync("l", Options(requests.Count), default));
                    await cluster.PassAsync(s_second / 10);
                }
            }

            Assert.InRange((network.BytesSent - sent) / handovers, 0, 16_000);
            Assert.InRange((network.BytesReceived - received) / handovers, 0, 25_000);
            Assert.InRange(network.LargestRequest, 0, MaxRequestBytes);
        });

    private static Task LoseWaitersAsync(string how, int waiters) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork[] networks = [cluster.NewNetwork(), cluster.NewNetwork()];
            (CoordinationInstance going, CoordinationInstance staying) = (
                cluster.Start(network: networks[0]),
                cluster.Start(network: networks[1])
            );
            using var connections = new CancellationTokenSource();
            LeaseGrant held = await TestInstances.GrantedAsync((await EnqueueAsync(cluster, going, waiters, connections.Token))[0]);
            Task<AcquireResult> last = staying.Locks.AcquireAsync("l", Options(waiters + 1), default);
            await cluster.PassAsync(s_second);

            switch (how)
            {
                case "disconnect":
                    await connections.CancelAsync();
                    await cluster.PassAsync(s_second / 1000);
                    break;
                case "shutdown":
                    going.Drain();
                    await cluster.PassAsync(s_second);
                    await going.DisposeAsync();
                    break;
                default:
                    networks[0].Refuse(s_long);
                    networks[0].Cut();
                    await cluster.PassAsync(13 * s_second);
                    break;
            }

            Assert.True(await (how == "disconnect" ? going : staying).Locks.ReleaseAsync("l", held.LeaseId));

            await TestInstances.GrantedAsync(last.WaitAsync(s_second, cluster.Clock));
            await cluster.PassAsync(100 * s_second);
            Assert.Single((await cluster.Observer.GetChildrenAsync("/lockservice/locks/l"))!.Names);
            Assert.All(networks, network => Assert.InRange(network.LargestRequest, 0, MaxRequestBytes));
        });

    /// <returns>The holder's request, followed by the waiters' requests.</returns>
    private static async Task<List<Task<AcquireResult>>> EnqueueAsync(
        VirtualCluster cluster,
        CoordinationInstance instance,
        int waiters,
        CancellationToken cancellationToken
    )
    {
        List<Task<AcquireResult>> requests = [instance.Locks.AcquireAsync("l", Options(0), cancellationToken)];
        await requests[0];
        requests.AddRange(Enumerable.Range(1, waiters).Select(i => instance.Locks.AcquireAsync("l", Options(i), cancellationToken)));
        await cluster.PassAsync(2 * s_second);
        return requests;
    }

    private static async Task DeleteFirstPageAsync(VirtualCluster cluster)
    {
        IEnumerable<string> children = (await cluster.Observer.GetChildrenAsync("/lockservice/locks/l"))!.Names;
        await cluster.Observer.DeleteAsync(
            $"/lockservice/locks/l/{children.Single(name => name.EndsWith("-0", StringComparison.Ordinal))}",
            -1
        );
    }

    private static KeyedRequest Key(string key) => TestKeys.Request(key);

    private static AcquireOptions Options(int number) =>
        new()
        {
            Owner = $"worker-{number}",
            Wait = s_long,
            Ttl = s_long,
            Key = Key($"{number}"),
        };

    private static PermitOptions Permit(int number) =>
        new()
        {
            Owner = $"worker-{number}",
            Wait = s_long,
            Ttl = s_long,
            Key = Key($"{number}"),
        };
}
