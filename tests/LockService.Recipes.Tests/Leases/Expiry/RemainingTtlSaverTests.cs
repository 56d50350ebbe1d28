using System.Text;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Expiry;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Instances;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Expiry;

/// <summary>Tests that <see cref="RemainingTtlSaver"/> keeps restarts from extending a lock delay or the lease of a dead holder.</summary>
public sealed class RemainingTtlSaverTests
{
    private static readonly AcquireOptions s_held = new() { Owner = "dead", Ttl = TimeSpan.FromMinutes(10) };

    [Fact]
    public Task Restart_does_not_restart_the_ttl_of_a_dead_holder() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance first = cluster.Start();
            await TestInstances.GrantedAsync(first.Locks.AcquireAsync("report", s_held, default));
            TimeSpan granted = cluster.Now;
            await cluster.PassAsync(s_held.Ttl / 2);
            await first.DisposeAsync();

            Assert.IsType<AcquireResult.Granted>(
                await cluster.Start().Locks.AcquireAsync("report", s_held with { Wait = TimeSpan.FromMinutes(10) }, default)
            );

            Assert.InRange(cluster.Now - granted, s_held.Ttl, s_held.Ttl + TimeSpan.FromSeconds(15));
        });

    [Fact]
    public Task Crash_extends_a_lock_delay_by_at_most_two_minutes() =>
        Scenario.RunAsync(async cluster =>
        {
            var delay = TimeSpan.FromMinutes(10);
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance first = cluster.Start(network: network);
            await TestInstances.GrantedAsync(
                first.Locks.AcquireAsync("report", s_held with { LockDelay = delay, Ttl = TimeSpan.FromSeconds(1) }, default)
            );
            await cluster.Observer.WaitForLockDelayAsync("report");
            TimeSpan closed = cluster.Now;
            await cluster.PassAsync(delay / 2);
            network.Refuse(TimeSpan.FromDays(1));
            network.Cut();

            Assert.IsType<AcquireResult.Granted>(
                await cluster.Start().Locks.AcquireAsync("report", s_held with { Wait = TimeSpan.FromMinutes(10) }, default)
            );

            Assert.InRange(cluster.Now - closed, delay - TimeSpan.FromSeconds(1), delay + TimeSpan.FromMinutes(2.5));
        });

    [Fact]
    public Task Lease_of_a_dead_holder_expires_in_time_during_rolling_restarts() =>
        Scenario.RunAsync(async cluster =>
        {
            var running = new Queue<CoordinationInstance>([cluster.Start(), cluster.Start()]);
            await TestInstances.GrantedAsync(running.Peek().Locks.AcquireAsync("report", s_held, default));
            TimeSpan granted = cluster.Now;
            for (int i = 0; i < 8; i++)
            {
                await cluster.PassAsync(TimeSpan.FromMinutes(1));
                await running.Dequeue().DisposeAsync();
                running.Enqueue(cluster.Start());
            }

            Assert.IsType<AcquireResult.Granted>(
                await running.Peek().Locks.AcquireAsync("report", s_held with { Wait = TimeSpan.FromMinutes(10) }, default)
            );

            Assert.InRange(cluster.Now - granted, s_held.Ttl, s_held.Ttl + TimeSpan.FromSeconds(5));
        });

    [Fact]
    public Task Instance_that_is_not_elected_hands_over_its_remaining_times() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = [cluster.Start(), cluster.Start()];
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            CoordinationInstance elected = instances.Single(instance => instance.Get<InstanceRegistry>().IsElected);
            CoordinationInstance other = instances.Single(instance => instance != elected);
            await TestInstances.GrantedAsync(other.Locks.AcquireAsync("report", s_held, default));
            TimeSpan granted = cluster.Now;
            await cluster.PassAsync(TimeSpan.FromSeconds(30));
            await other.DisposeAsync();

            Assert.IsType<AcquireResult.Granted>(await elected.Locks.AcquireAsync("report", s_held with { Wait = s_held.Ttl }, default));

            Assert.InRange(cluster.Now - granted, s_held.Ttl, s_held.Ttl + TimeSpan.FromSeconds(5));
        });

    [Fact]
    public Task Instances_that_stop_at_once_keep_the_times_of_each_other() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = [cluster.Start(), cluster.Start(), cluster.Start()];
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            foreach (CoordinationInstance instance in instances)
            {
                await TestInstances.GrantedAsync(instance.Locks.AcquireAsync(instance.InstanceId, s_held, default));
            }

            await cluster.PassAsync(TimeSpan.FromSeconds(30));
            await Task.WhenAll(instances.Select(instance => instance.DisposeAsync().AsTask()));

            SavedLeaseTime[] saved = SavedLeaseTime.Parse(await cluster.Observer.GetDataAsync("/lockservice/lease-times"));
            Assert.Equal(instances.Length, saved.Length);
            Assert.All(saved, time => Assert.InRange(time.LeftMs, 569_000, 571_000));
        });

    [Fact]
    public Task Outage_extends_a_lease_whose_remaining_time_was_saved() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            LeaseGrant lease = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_held, default));
            // After this wait, the lease has two minutes left, and the instance has saved its remaining time in ZooKeeper.
            await cluster.PassAsync(s_held.Ttl * 0.8);
            network.Refuse(TimeSpan.FromMinutes(1));
            network.Cut();
            await cluster.PassAsync(TimeSpan.FromMinutes(2.75));

            Assert.NotNull(await instance.Locks.RenewAsync("report", lease.LeaseId, ttl: null, default));
        });

    [Fact]
    public Task Outage_extends_a_lease_taken_over_from_another_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance first = cluster.Start();
            LeaseGrant lease = await TestInstances.GrantedAsync(first.Locks.AcquireAsync("report", s_held, default));
            await cluster.PassAsync(s_held.Ttl * 0.8);
            await first.DisposeAsync();
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance second = cluster.Start(network: network);
            await cluster.PassAsync(TimeSpan.FromSeconds(10));
            network.Refuse(TimeSpan.FromMinutes(1));
            network.Cut();
            await cluster.PassAsync(TimeSpan.FromMinutes(2.75));

            Assert.NotNull(await second.Locks.RenewAsync("report", lease.LeaseId, ttl: null, default));
        });

    [Theory]
    [InlineData("nonsense")]
    [InlineData("[null]")]
    [InlineData("[{}]")]
    [InlineData("""[{"path":"/x","leftMs":9223372036854775807}]""")]
    public Task Invalid_saved_lease_times_are_ignored_and_overwritten(string written) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_held, default));
            await cluster.PassAsync(s_held.Ttl / 2);
            await cluster.Observer.SetDataAsync("/lockservice/lease-times", Encoding.UTF8.GetBytes(written), -1);

            await instance.DisposeAsync();

            Assert.Contains(
                "/report/",
                Encoding.UTF8.GetString((await cluster.Observer.GetDataAsync("/lockservice/lease-times"))!.Data.Span),
                StringComparison.Ordinal
            );
        });

    [Fact]
    public Task Renewal_after_a_restart_gives_the_full_ttl() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance first = cluster.Start();
            LeaseGrant lease = await TestInstances.GrantedAsync(first.Locks.AcquireAsync("report", s_held, default));
            await cluster.PassAsync(s_held.Ttl / 2);
            await first.DisposeAsync();
            CoordinationInstance second = cluster.Start();

            LeaseGrant? renewed = await second.Locks.RenewAsync("report", lease.LeaseId, ttl: null, default);
            await cluster.PassAsync(s_held.Ttl * 0.9);

            Assert.Equal(s_held.Ttl, renewed?.Ttl);
            Assert.Single((await second.Locks.GetAsync("report", default)).Holders);
        });

    [Fact]
    public Task At_most_1000_times_are_saved_and_expired_leases_or_older_message_leases_do_not_displace_them() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_held, default));
            var table = instance.Get<LeaseExpiryTable>();
            table.TrackVersion("/message", 0, s_held.Ttl, ExpiryCategory.Message);

            // Taking this lease from its schedule keeps it in the table after its TTL, as a backlog of expiries would.
            table.TrackVersion("/expired", 0, TimeSpan.FromSeconds(1), ExpiryCategory.Resource);
            Assert.Single(table.TakeDue(table.NextDue!.Value, maxBatchSize: 1));
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            for (int i = 0; i < 1_000; i++)
            {
                table.TrackVersion($"/lockservice/locks/other/{i}", 0, s_held.Ttl, ExpiryCategory.Resource);
            }

            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            await instance.Get<RemainingTtlSaver>().SaveAtShutdownAsync();

            SavedLeaseTime[] saved = SavedLeaseTime.Parse(await cluster.Observer.GetDataAsync("/lockservice/lease-times"));
            Assert.Equal(1_000, saved.Length);
            Assert.DoesNotContain(saved, time => time.Path is "/message" or "/expired");
        });

    /// <summary>Only one instance tracks the dead holder's lease. Each also tracks 1,000 leases whose next renewal is not due yet.</summary>
    [Theory]
    [InlineData(true, 10)]
    [InlineData(false, 10)]
    [InlineData(true, 24 * 60)]
    [InlineData(false, 24 * 60)]
    public Task Live_leases_do_not_displace_a_dead_holders_whichever_instance_stops_first(bool stopsFirst, int liveTtlMinutes) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance tracking = cluster.StartWithoutSweeps();
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            var liveTtl = TimeSpan.FromMinutes(liveTtlMinutes);
            CoordinationInstance[] instances = stopsFirst ? [tracking, other] : [other, tracking];
            await tracking.Layout;
            TrackLiveLeases(version: 0);
            await cluster.PassAsync(TimeSpan.FromMinutes(1));
            await TestInstances.GrantedAsync(tracking.Locks.AcquireAsync("report", s_held, default));
            await cluster.PassAsync(s_held.Ttl * 0.4);
            if (liveTtl == s_held.Ttl)
            {
                TrackLiveLeases(version: 1);
            }

            foreach (CoordinationInstance instance in instances)
            {
                await cluster.PassAsync(TimeSpan.FromSeconds(1));
                await instance.Get<RemainingTtlSaver>().SaveAtShutdownAsync();
            }

            SavedLeaseTime[] saved = SavedLeaseTime.Parse(await cluster.Observer.GetDataAsync("/lockservice/lease-times"));
            Assert.Equal(1_000, saved.Length);
            Assert.Contains("/report/", saved[0].Path, StringComparison.Ordinal);

            void TrackLiveLeases(int version)
            {
                foreach (CoordinationInstance instance in instances)
                {
                    for (int i = 0; i < 1_000; i++)
                    {
                        instance
                            .Get<LeaseExpiryTable>()
                            .TrackVersion($"/{instance.InstanceId}/{i}", version, liveTtl, ExpiryCategory.Resource);
                    }
                }
            }
        });

    [Fact]
    public Task Saved_time_of_a_lease_that_was_renewed_since_makes_room_for_another() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await instance.Layout;
            TrackLiveLeases(version: 0);
            await cluster.PassAsync(s_held.Ttl / 2);
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_held, default));
            await instance.Get<RemainingTtlSaver>().AdoptAndSaveAsync(default);
            await cluster.PassAsync(TimeSpan.FromMinutes(1));
            TrackLiveLeases(version: 1);

            await instance.Get<RemainingTtlSaver>().SaveAtShutdownAsync();

            SavedLeaseTime[] saved = SavedLeaseTime.Parse(await cluster.Observer.GetDataAsync("/lockservice/lease-times"));
            Assert.Contains("/report/", saved[0].Path, StringComparison.Ordinal);

            void TrackLiveLeases(int version)
            {
                for (int i = 0; i < 1_000; i++)
                {
                    instance.Get<LeaseExpiryTable>().TrackVersion($"/live/{i}", version, s_held.Ttl, ExpiryCategory.Resource);
                }
            }
        });
}
