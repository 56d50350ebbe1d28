using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Sweeping;

/// <summary>Tests that <see cref="SweepErrors"/> lets a sweep continue after a step fails or an ACL denies access.</summary>
public sealed class SweepErrorsTests
{
    private static readonly AcquireOptions s_short = new() { Owner = "me", Ttl = TimeSpan.FromSeconds(2) };

    [Fact]
    public async Task Failing_step_does_not_starve_later_steps_and_still_fails_the_sweep()
    {
        var later = new TaskCompletionSource();

        await Assert.ThrowsAsync<TimeoutException>(() =>
            SweepErrors.RunAllAsync([("first", () => throw new TimeoutException()), ("later", () => CompleteAsync(later))], default)
        );

        Assert.True(later.Task.IsCompleted);
    }

    [Fact]
    public async Task Cancelled_sweep_skips_later_steps()
    {
        var later = new TaskCompletionSource();
        var cancelled = new CancellationToken(canceled: true);

        await Assert.ThrowsAsync<TaskCanceledException>(() =>
            SweepErrors.RunAllAsync([("first", () => Task.FromCanceled(cancelled)), ("later", () => CompleteAsync(later))], cancelled)
        );

        Assert.False(later.Task.IsCompleted);
    }

    [Fact]
    public Task Inaccessible_locks_do_not_stop_the_sweep_of_other_resources() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance gone = cluster.Start();
            foreach (string name in (string[])["closed-1", "open-1", "closed-2", "open-2"])
            {
                await TestInstances.GrantedAsync(gone.Locks.AcquireAsync(name, s_short, default));
            }

            await gone.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default);
            Assert.Single(await gone.Queues.DequeueAsync("q", 1, TimeSpan.Zero, TimeSpan.FromSeconds(2), default));
            await AllowAsync(cluster, "closed-1", Permissions.None);
            await AllowAsync(cluster, "closed-2", Permissions.None);
            await gone.DisposeAsync();

            var log = new FakeLogCollector();
            await using var sweeping = new CoordinationInstance(
                cluster.Options(),
                cluster.Clock,
                cluster.NewLogs(log.NewFactory(typeof(SweepRunner).FullName))
            );
            // Wait for two sweeps: the one at start-up, and the next one after the default interval.
            await cluster.PassAsync(TimeSpan.FromMinutes(1.1));

            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("open-1"));
            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("open-2"));
            Assert.Equal(1, (await sweeping.Queues.GetAsync("q", default))!.Ready);
            Assert.Equal(2, log.Count);
            Assert.All(log.GetSnapshot(), line => Assert.Contains("rejected 2 operations", line.Message, StringComparison.Ordinal));
            Assert.All(log.GetSnapshot(), line => Assert.Contains("the lock 'closed-", line.Message, StringComparison.Ordinal));

            await AllowAsync(cluster, "closed-1", Permissions.All);
            await AllowAsync(cluster, "closed-2", Permissions.All);
            await cluster.PassAsync(TimeSpan.FromMinutes(1.1));
            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("closed-1"));
            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("closed-2"));
        });

    private static Task CompleteAsync(TaskCompletionSource step)
    {
        step.SetResult();
        return step.Task;
    }

    private static async Task AllowAsync(VirtualCluster cluster, string name, Permissions permissions) =>
        await cluster.Observer.AllowOnlyAsync($"/lockservice/locks/{name}", permissions);
}
