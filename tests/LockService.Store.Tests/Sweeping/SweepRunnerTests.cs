using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Instances;
using LockService.Store.Sweeping;
using Xunit;

namespace LockService.Store.Tests.Sweeping;

/// <summary>Tests that each of the <see cref="SweepRunner"/> makes progress however slow the others are.</summary>
public sealed class SweepRunnerTests
{
    [Fact]
    public Task Tombstones_are_deleted_while_the_queue_sweep_takes_minutes() =>
        Scenario.RunAsync(async cluster =>
        {
            await using (CoordinationInstance near = cluster.StartWithoutSweeps())
            {
                near.Get<SharedClock>().Start(() => true);
                for (int queue = 0; queue < 4; queue++)
                {
                    NewMessage[] messages =
                    [
                        .. Enumerable.Range(0, 100).Select(i => new NewMessage("{}"u8.ToArray()) { DeduplicationKey = $"key-{i}" }),
                    ];
                    await near.Queues.EnqueueAsync($"q{queue}", messages, null, default);
                }

                await near.Counters.SetAsync("c", 1, StateCondition.None, default);
                await near.Counters.RemoveAsync("c", StateCondition.None, default);
            }

            cluster.StartDistant(1, latencyMs: 100);
            await cluster.PassAsync(TimeSpan.FromMinutes(6));

            Assert.Null(await cluster.Observer.ExistsAsync("/lockservice/counters/c"));
        });

    [Fact]
    public Task Tombstones_with_long_names_are_deleted_although_requests_are_limited_to_256_KiB() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start(options =>
                options with
                {
                    OpenSession = session => options.OpenSession!(session with { MaxRequestBytes = 256 * 1024 }),
                }
            );
            foreach (string name in Enumerable.Range(0, 450).Select(i => $"{i:D4}{new string('%', 196)}"))
            {
                await instance.Counters.SetAsync(name, 1, StateCondition.None, default);
                await instance.Counters.RemoveAsync(name, StateCondition.None, default);
            }

            await cluster.PassAsync(TimeSpan.FromMinutes(6));

            Assert.Equal(0, (await cluster.Observer.ExistsAsync("/lockservice/counters"))?.ChildCount);
        });

    [Fact]
    public Task Orphaned_leases_expire_while_another_sweep_never_finishes() =>
        Scenario.RunAsync(async cluster =>
        {
            await using var sweeping = new CoordinationInstance(
                cluster.Options(),
                cluster.Clock,
                cluster.NewLogs(),
                runsBackgroundTasks: false
            );
            sweeping.Get<SweepRunner>().Add("a stuck sweep", stop => Task.Delay(Timeout.InfiniteTimeSpan, cluster.Clock, stop));
            sweeping.Lifecycle.StartBackgroundTasks();
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            await using (CoordinationInstance gone = cluster.StartWithoutSweeps())
            {
                var options = new AcquireOptions { Owner = "me", Ttl = TimeSpan.FromSeconds(2) };
                await TestInstances.GrantedAsync(gone.Locks.AcquireAsync("orphan", options, default));
                await gone.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default);
                Assert.Single(await gone.Queues.DequeueAsync("q", 1, TimeSpan.Zero, TimeSpan.FromSeconds(2), default));
            }

            await cluster.PassAsync(TimeSpan.FromMinutes(1.1));

            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("orphan"));
            Assert.Equal(1, (await sweeping.Queues.GetAsync("q", default))!.Ready);
        });
}
