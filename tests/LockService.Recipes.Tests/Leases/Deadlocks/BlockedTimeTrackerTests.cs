using System.Diagnostics.Metrics;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Deadlocks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.ZooKeeper;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Deadlocks;

/// <summary>
/// Tests how <see cref="BlockedTimeTracker"/> measures the time for which a holder keeps other clients out, across instances.
/// </summary>
public sealed class BlockedTimeTrackerTests
{
    private static readonly AcquireOptions s_holder = new() { Owner = "stuck", Ttl = TimeSpan.FromHours(1) };

    [Theory]
    [InlineData(0, 600)]
    [InlineData(20, 600)]
    [InlineData(600, 20)]
    public Task Brief_attempts_at_different_instances_add_up_across_a_restart_until_the_holder_changes(
        int waitSeconds,
        int timeoutSeconds
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = [cluster.Start(), cluster.Start()];
            LeaseGrant held = await TestInstances.GrantedAsync(instances[0].Locks.AcquireAsync("job", s_holder, default));
            AcquireOptions attempt = s_holder with { Owner = "next", Wait = TimeSpan.FromSeconds(waitSeconds) };
            foreach (CoordinationInstance instance in instances)
            {
                await cluster.PassAsync(TimeSpan.FromMinutes(2.1));
                using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(timeoutSeconds), cluster.Clock);
                Task<AcquireResult> result = instance.Locks.AcquireAsync("job", attempt, timeout.Token);
                await cluster.PassAsync(TimeSpan.FromMinutes(2));
                Assert.True(result.IsCanceled || await result is AcquireResult.Held);
                await instance.DisposeAsync();
            }

            CoordinationInstance next = cluster.Start();
            await cluster.PassAsync(TimeSpan.FromSeconds(5));

            BlockingHolder stuck = Assert.Single(await next.Locks.GetBlockingAsync(default));
            Assert.Equal(("locks", "job", "stuck", 4), (stuck.Kind, stuck.Name, stuck.Owner, (int)stuck.Blocking.TotalMinutes));
            Assert.Equal(stuck.Blocking.TotalSeconds, BlockingSeconds(next, "locks"));
            Assert.True(await next.Locks.ReleaseAsync("job", held.LeaseId));
            await TestInstances.GrantedAsync(next.Locks.AcquireAsync("job", s_holder, default));
            Assert.Empty(await next.Locks.GetBlockingAsync(default));
            await cluster.PassAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(0, BlockingSeconds(next, "locks"));
        });

    [Theory]
    [InlineData("lock", 2)]
    [InlineData("semaphore", 2)]
    [InlineData("election", 0)]
    public Task Wait_in_progress_counts_unless_it_is_a_standby(string kind, int minutes) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            LeaseManager leaseManager = LessorOf(instance, kind);
            AcquireOptions options = kind == "semaphore" ? s_holder with { Permits = 1, Limit = 1 } : s_holder;
            await cluster.PassAsync(TimeSpan.FromSeconds(30));
            await TestInstances.GrantedAsync(leaseManager.AcquireAsync("job", options, default));

            Task<AcquireResult> waiting = leaseManager.AcquireAsync("job", options with { Wait = TimeSpan.FromMinutes(4) }, default);
            await cluster.PassAsync(TimeSpan.FromMinutes(3));

            Assert.Equal(minutes, (int)BlockingSeconds(instance, $"{kind}s") / 60);
            Assert.IsType<AcquireResult.Held>(await waiting);
        });

    [Fact]
    public Task Long_holder_of_a_semaphore_blocks_nobody_while_the_other_permit_changes_hands() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            LeaseManager leaseManager = LessorOf(instance, "semaphore");
            AcquireOptions options = s_holder with { Permits = 1, Limit = 2 };
            await TestInstances.GrantedAsync(leaseManager.AcquireAsync("seats", options, default));
            for (int round = 0; round < 3; round++)
            {
                LeaseGrant brief = await TestInstances.GrantedAsync(leaseManager.AcquireAsync("seats", options, default));
                Assert.IsType<AcquireResult.Held>(await leaseManager.AcquireAsync("seats", options, default));
                Assert.True(await leaseManager.ReleaseAsync(leaseManager.ParseId(brief.LeaseId)));
                await cluster.PassAsync(TimeSpan.FromMinutes(1.1));
            }

            Assert.Empty(await instance.Locks.GetBlockingAsync(default));
        });

    [Fact]
    public Task Stuck_holder_is_not_displaced_by_100_other_holders_that_each_kept_one_request_out() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await AcquireAsync([.. Hundred("before"), .. Hundred("after")]);
            await cluster.PassAsync(TimeSpan.FromMinutes(15));
            await AcquireAsync("job");
            await RejectAsync(Hundred("before"));
            await cluster.PassAsync(TimeSpan.FromMinutes(10));

            await RejectAsync("job");
            await AcquireAsync(Hundred("brief"));
            await RejectAsync(Hundred("brief"));
            await cluster.PassAsync(TimeSpan.FromMinutes(10));
            await RejectAsync("job");
            await RejectAsync(Hundred("after"));

            BlockingHolder stuck = (await instance.Locks.GetBlockingAsync(default))[0];
            Assert.Equal(("job", 12), (stuck.Name, (int)stuck.Blocking.TotalMinutes));

            static string[] Hundred(string prefix) => [.. Enumerable.Range(0, 100).Select(number => $"{prefix}-{number}")];

            Task AcquireAsync(params string[] names) =>
                Task.WhenAll(names.Select(name => TestInstances.GrantedAsync(instance.Locks.AcquireAsync(name, s_holder, default))));

            async Task RejectAsync(params string[] names)
            {
                AcquireResult[] results = await Task.WhenAll(names.Select(name => instance.Locks.AcquireAsync(name, s_holder, default)));
                Assert.All(results, result => Assert.IsType<AcquireResult.Held>(result));
                await cluster.PassAsync(TimeSpan.FromMinutes(1.1));
            }
        });

    [Fact]
    public Task Lock_that_an_ACL_hides_is_left_out_of_the_report() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            foreach (string name in (string[])["hidden", "visible"])
            {
                await TestInstances.GrantedAsync(instance.Locks.AcquireAsync(name, s_holder, default));
                Assert.IsType<AcquireResult.Held>(await instance.Locks.AcquireAsync(name, s_holder, default));
            }

            await cluster.PassAsync(TimeSpan.FromMinutes(1.1));
            Assert.Equal(2, (await instance.Locks.GetBlockingAsync(default)).Count);
            await cluster.Observer.AllowOnlyAsync("/lockservice/locks/hidden", Permissions.Write);

            Assert.Equal("visible", Assert.Single(await instance.Locks.GetBlockingAsync(default)).Name);
        });

    [Fact]
    public Task Holder_that_has_kept_no_client_out_for_26_hours_is_no_longer_reported() =>
        Scenario.RunAsync(async cluster =>
        {
            var clock = new FaultyClock(cluster.Clock);
            await using var instance = new CoordinationInstance(cluster.Options(), clock, cluster.NewLogs());
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("job", s_holder, default));
            Assert.IsType<AcquireResult.Held>(await instance.Locks.AcquireAsync("job", s_holder, default));
            await cluster.PassAsync(TimeSpan.FromMinutes(1.1));

            clock.WallClockError = TimeSpan.FromHours(25);
            Assert.Single(await instance.Locks.GetBlockingAsync(default));
            clock.WallClockError = TimeSpan.FromHours(26);
            Assert.Empty(await instance.Locks.GetBlockingAsync(default));
        });

    [Fact]
    public Task At_most_10000_blocked_resources_are_noted_between_two_saves() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("job", s_holder, default));
            await cluster.PassAsync(TimeSpan.FromSeconds(5));
            for (int i = 0; i < 10_000; i++)
            {
                instance.Get<BlockedTimeTracker>().RecordBlocked(LessorOf(instance, "lock").ResourceNamed($"{i}"), TimeSpan.Zero);
            }

            Assert.IsType<AcquireResult.Held>(await instance.Locks.AcquireAsync("job", s_holder, default));
            await cluster.PassAsync(TimeSpan.FromMinutes(1.1));

            Assert.Empty(await instance.Locks.GetBlockingAsync(default));
        });

    private static LeaseManager LessorOf(CoordinationInstance instance, string kind) =>
        instance.Get<IServiceProvider>().GetRequiredKeyedService<LeaseManager>(kind);

    private static double BlockingSeconds(CoordinationInstance instance, string kind)
    {
        using var gauge = new MetricCollector<double>(instance.Get<Meter>(), "lockservice.leases.blocking");
        gauge.RecordObservableInstruments();
        return gauge.GetMeasurementSnapshot().Single(measured => Equals(measured.Tags["kind"], kind)).Value;
    }
}
