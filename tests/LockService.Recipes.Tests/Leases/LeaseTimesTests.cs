using System.Text;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>What is left of a lease survives all instances, so that restarts do not prolong what a dead holder or a lock delay keeps from others.</summary>
public sealed class LeaseTimesTests
{
    private static readonly AcquireOptions s_held = new() { Owner = "dead", Ttl = TimeSpan.FromMinutes(10) };

    [Fact]
    public Task A_restart_gives_the_lease_of_a_dead_holder_no_second_time() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination first = site.Start();
            await Instances.GrantedAsync(first.Locks.AcquireAsync("report", s_held, default));
            TimeSpan granted = site.Now;
            await site.PassAsync(s_held.Ttl / 2);
            await first.DisposeAsync();

            Assert.IsType<AcquireResult.Granted>(
                await site.Start().Locks.AcquireAsync("report", s_held with { Wait = TimeSpan.FromMinutes(10) }, default)
            );

            Assert.InRange(site.Now - granted, s_held.Ttl, s_held.Ttl + TimeSpan.FromSeconds(15));
        });

    [Fact]
    public Task A_crash_adds_no_more_than_two_minutes_to_a_lock_delay() =>
        Scenario.PlayAsync(async site =>
        {
            var delay = TimeSpan.FromMinutes(10);
            VirtualNetwork network = site.NewNetwork();
            Coordination first = site.Start(network: network);
            await Instances.GrantedAsync(
                first.Locks.AcquireAsync("report", s_held with { LockDelay = delay, Ttl = TimeSpan.FromSeconds(1) }, default)
            );
            await site.Observer.IsClosedAsync("report");
            TimeSpan closed = site.Now;
            await site.PassAsync(delay / 2);
            network.Refuse(TimeSpan.FromDays(1));
            network.Cut();

            Assert.IsType<AcquireResult.Granted>(
                await site.Start().Locks.AcquireAsync("report", s_held with { Wait = TimeSpan.FromMinutes(10) }, default)
            );

            Assert.InRange(site.Now - closed, delay - TimeSpan.FromSeconds(1), delay + TimeSpan.FromMinutes(2.5));
        });

    [Fact]
    public Task Instances_that_are_restarted_in_turn_end_the_lease_of_a_dead_holder_in_time() =>
        Scenario.PlayAsync(async site =>
        {
            var running = new Queue<Coordination>([site.Start(), site.Start()]);
            await Instances.GrantedAsync(running.Peek().Locks.AcquireAsync("report", s_held, default));
            TimeSpan granted = site.Now;
            for (int i = 0; i < 8; i++)
            {
                await site.PassAsync(TimeSpan.FromMinutes(1));
                await running.Dequeue().DisposeAsync();
                running.Enqueue(site.Start());
            }

            Assert.IsType<AcquireResult.Granted>(
                await running.Peek().Locks.AcquireAsync("report", s_held with { Wait = TimeSpan.FromMinutes(10) }, default)
            );

            Assert.InRange(site.Now - granted, s_held.Ttl, s_held.Ttl + TimeSpan.FromSeconds(5));
        });

    [Fact]
    public Task After_an_outage_a_holder_has_its_whole_time_again_whatever_was_written_down() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(network: network);
            LockGrant lease = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_held, default));
            // Two minutes are left, and written down.
            await site.PassAsync(s_held.Ttl * 0.8);
            network.Refuse(TimeSpan.FromMinutes(1));
            network.Cut();
            await site.PassAsync(TimeSpan.FromMinutes(5));

            Assert.NotNull(await instance.Locks.RenewAsync("report", lease.LeaseId, ttl: null, key: null, default));
        });

    [Fact]
    public Task After_an_outage_a_holder_has_its_whole_time_again_although_the_instance_has_taken_over_what_was_left() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination first = site.Start();
            LockGrant lease = await Instances.GrantedAsync(first.Locks.AcquireAsync("report", s_held, default));
            await site.PassAsync(s_held.Ttl * 0.8);
            await first.DisposeAsync();
            VirtualNetwork network = site.NewNetwork();
            Coordination second = site.Start(network: network);
            await site.PassAsync(TimeSpan.FromSeconds(10));
            network.Refuse(TimeSpan.FromMinutes(1));
            network.Cut();
            await site.PassAsync(TimeSpan.FromMinutes(5));

            Assert.NotNull(await second.Locks.RenewAsync("report", lease.LeaseId, ttl: null, key: null, default));
        });

    [Theory]
    [InlineData("nonsense")]
    [InlineData("[null]")]
    [InlineData("[{}]")]
    [InlineData("""[{"path":"/x","leftMs":9223372036854775807}]""")]
    public Task What_somebody_else_writes_in_its_place_keeps_no_instance_from_its_work(string written) =>
        Scenario.PlayAsync(async site =>
        {
            Coordination instance = site.Start();
            await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_held, default));
            await site.PassAsync(s_held.Ttl / 2);
            await site.Observer.SetDataAsync("/lockservice/lease-times", Encoding.UTF8.GetBytes(written), -1);

            await instance.DisposeAsync();

            Assert.Contains(
                "/report/",
                Encoding.UTF8.GetString((await site.Observer.GetDataAsync("/lockservice/lease-times"))!.Data.Span),
                StringComparison.Ordinal
            );
        });

    [Fact]
    public Task A_holder_that_renews_after_a_restart_has_its_whole_lease() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination first = site.Start();
            LockGrant lease = await Instances.GrantedAsync(first.Locks.AcquireAsync("report", s_held, default));
            await site.PassAsync(s_held.Ttl / 2);
            await first.DisposeAsync();
            Coordination second = site.Start();

            LockGrant? renewed = await second.Locks.RenewAsync("report", lease.LeaseId, ttl: null, key: null, default);
            await site.PassAsync(s_held.Ttl * 0.9);

            Assert.Equal(s_held.Ttl, renewed?.Ttl);
            Assert.Single((await second.Locks.GetAsync("report", default)).Holders);
        });
}
