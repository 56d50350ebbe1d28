using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Feeds;
using LockService.Store.Instances;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Leases.Tracking;

/// <summary>Tests that <see cref="LeaseExpiryMonitor"/> expires each lease once and on time, and does not spin during an outage.</summary>
public sealed class LeaseExpiryMonitorTests
{
    [Fact]
    public Task Lease_tracked_by_several_instances_expires_exactly_once() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = [.. Enumerable.Range(0, 3).Select(_ => cluster.Start())];
            LeaseGrant held = await TestInstances.GrantedAsync(
                instances[0].Locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromSeconds(1) }, default)
            );
            using Subscription<LeaseEvent> events = await instances[0].Locks.ListenAsync("report", null, default);
            Assert.Equal(LeaseEventType.Resync, Assert.Single(await events.ReadAsync(TimeSpan.FromMinutes(1), default)).Type);
            Task<AcquireResult>[] waiting = [.. instances.Select(instance => instance.Locks.AcquireAsync("report", s_wait, default))];

            LeaseGrant next = await TestInstances.GrantedAsync(Task.WhenAny(waiting).Unwrap());

            Assert.True(next.FencingToken > held.FencingToken);
            var ends = new List<LeaseEvent>();
            while (!ends.Exists(end => end.FencingToken == held.FencingToken))
            {
                IReadOnlyList<LeaseEvent> told = await Eventually.CompletesAsync(
                    "the end is reported",
                    events.ReadAsync(TimeSpan.FromMinutes(1), default)
                );
                ends.AddRange(told.Where(change => change.Type is LeaseEventType.Expired or LeaseEventType.Released));
            }

            Assert.Equal(LeaseEventType.Expired, Assert.Single(ends).Type);
            Assert.Equal(2, waiting.Count(waiter => !waiter.IsCompleted));
        });

    [Fact]
    public Task Shared_leases_of_a_stopped_instance_expire_together_after_one_ttl() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance granting = cluster.Start();
            for (int i = 0; i < 10; i++)
            {
                await TestInstances.GrantedAsync(
                    granting.Locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared, Ttl = TimeSpan.FromSeconds(3) }, default)
                );
            }

            LockRecipe waiting = cluster.Start().Locks;
            TimeSpan came = cluster.Now;
            Task<AcquireResult> writer = waiting.AcquireAsync("report", s_try with { Wait = TimeSpan.FromMinutes(1) }, default);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 11);
            await granting.DisposeAsync();

            await TestInstances.GrantedAsync(writer);
            cluster.AssertTook(came, TimeSpan.FromSeconds(3));
        });

    [Fact]
    public Task Overdue_leases_are_not_retried_in_a_loop_during_an_outage() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(
                o => o with { StoreDeadline = TimeSpan.FromMilliseconds(100) },
                network
            );

            await instance.Get<SessionManager>().WaitForClientAsync(default);
            network.Refuse(TimeSpan.FromSeconds(5));
            network.Cut();
            await Eventually.TrueAsync("the loss is noticed", () =>
                instance.Get<SessionManager>().Current.Status.State != SessionState.Connected
            );
            var logger = new FakeLogger<BackgroundWork>();
            var expiryTable = new LeaseExpiryTable(
                new LeaseCache(),
                instance.Get<ZnodeStore>(),
                instance.Get<SharedClock>(),
                instance.Get<InstanceCount>(),
                instance.Get<CoordinationOptions>(),
                cluster.Clock
            );
            await using var monitor = new LeaseExpiryMonitor(
                expiryTable,
                instance.Get<IEnumerable<IExpiryHandler>>(),
                instance.Get<ZnodeStore>(),
                new ExpiryReminders(instance.Get<ZnodeStore>(), instance.Get<CoordinationOptions>()),
                new BackgroundWork(cluster.Clock, logger)
            );
            monitor.Start();

            expiryTable.TrackVersion("/lockservice/locks/report/held", 0, TimeSpan.FromMilliseconds(500), ExpiryCategory.Resource);
            await cluster.PassAsync(TimeSpan.FromSeconds(4));

            Assert.Empty(logger.Collector.GetSnapshot());
        });

    [Fact]
    public Task Lease_renewed_through_an_instance_that_then_stops_expires_one_ttl_after_the_renewal_is_seen() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance granting = cluster.StartWithoutSweeps();
            var ttl = TimeSpan.FromSeconds(2);
            LeaseGrant held = await TestInstances.GrantedAsync(granting.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));
            TimeSpan granted = cluster.Now;
            await using (CoordinationInstance renewing = cluster.StartWithoutSweeps())
            {
                Assert.NotNull(await renewing.Locks.RenewAsync("report", held.LeaseId, null, default));
            }

            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 0);

            cluster.AssertTook(granted, 2 * ttl);
        });

    [Fact]
    public Task Lease_that_an_ACL_hides_for_a_while_expires_once_it_is_readable_again_and_its_id_is_not_logged() =>
        Scenario.RunAsync(async cluster =>
        {
            var log = new FakeLogCollector();
            await using var instance = new CoordinationInstance(
                cluster.Options(),
                cluster.Clock,
                cluster.NewLogs(log.NewFactory()),
                runsBackgroundTasks: false
            );
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            LeaseGrant held = await TestInstances.GrantedAsync(
                instance.Locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromSeconds(1) }, default)
            );
            string path = LeaseId.Parse("/lockservice", held.LeaseId)!.Path;
            await cluster.Observer.AllowOnlyAsync(path, Permissions.Write);

            // The poller reads the tracked leases only after another instance has committed.
            await TestInstances.GrantedAsync(other.Locks.AcquireAsync("other", s_try, default));
            await instance.Get<TrackedLeasePoller>().PollAsync(TimeSpan.Zero, default);
            await cluster.PassAsync(2 * held.Ttl);
            await cluster.Observer.AllowOnlyAsync(path, Permissions.Read);

            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 0);
            Assert.All(log.GetSnapshot(), line => LeaseSecret.AssertAbsent(held.LeaseId, $"{line.Message} {line.Exception}"));
        });

    [Fact]
    public Task Overdue_lease_that_no_other_instance_expires_causes_one_reminder_and_delays_no_later_read() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance reading = cluster.Start(network: network);
            cluster.Start();
            var ttl = TimeSpan.FromSeconds(10);
            await cluster.PassAsync(ttl);
            await using (CoordinationInstance granting = cluster.StartWithoutSweeps())
            {
                await TestInstances.GrantedAsync(granting.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));
            }

            await cluster.PassAsync(1.1 * ttl);

            // Only a request that has not waited is delayed for an overdue lease.
            TimeSpan queued = cluster.Now;
            AcquireOptions brief = s_try with { Wait = TimeSpan.FromMilliseconds(200) };
            Assert.IsType<AcquireResult.Held>(await reading.Locks.AcquireAsync("report", brief, default));
            cluster.AssertTook(queued, brief.Wait);

            Assert.Single((await reading.Locks.GetAsync("report", default)).Holders);
            int requests = network.Requests;
            await cluster.PassAsync(TimeSpan.FromSeconds(2));

            TimeSpan sent = cluster.Now;
            Assert.Single((await reading.Locks.GetAsync("report", default)).Holders);
            cluster.AssertTook(sent, TimeSpan.Zero);
            Assert.InRange(network.Requests - requests, 1, 20);
        });

    [Fact]
    public Task Read_that_races_with_the_expiry_of_an_overdue_lease_reports_no_holder() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            var ttl = TimeSpan.FromSeconds(2);
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));
            network.Latency = TimeSpan.FromMilliseconds(50);

            // The read still finds the lease, but the expiry commits before the instance can watch the lease's znode.
            await cluster.PassAsync(ttl - network.Latency);

            Assert.Empty((await instance.Locks.GetAsync("report", default)).Holders);
        });
}
