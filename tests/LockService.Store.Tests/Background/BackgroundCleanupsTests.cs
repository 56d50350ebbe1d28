using LockService.Simulation.Scenarios;
using LockService.Store.Background;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Background;

/// <summary>Tests when <see cref="BackgroundCleanups"/> retries a cleanup, and when it gives up.</summary>
public sealed class BackgroundCleanupsTests
{
    /// <summary>
    /// How long a test waits for a call to complete: far longer than a response takes, but well below the acquire's one-minute wait.
    /// </summary>
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(30);

    [Fact]
    public Task Cleanup_is_retried_after_an_outage_but_not_after_unreadable_data() =>
        Scenario.RunAsync(async cluster =>
        {
            await using BackgroundCleanups cleanups = NewCleanups(cluster, () => true);
            int attempts = 0;

            cleanups.Run(() =>
                ++attempts < 3 ? throw new StoreUnavailableException("outage") : throw new UnreadableDataException("unreadable")
            );
            await cluster.PassAsync(TimeSpan.FromSeconds(5));

            Assert.Equal((3, 0), (attempts, cleanups.Pending));
        });

    [Fact]
    public Task Failing_cleanup_is_abandoned_at_the_retry_limit_which_counts_only_time_while_connected() =>
        Scenario.RunAsync(async cluster =>
        {
            bool isConnected = false;
            int abandoned = 0;
            await using BackgroundCleanups cleanups = NewCleanups(cluster, () => isConnected);
            cleanups.Run(() => throw new StoreUnavailableException("failure"), () => abandoned++);

            await cluster.PassAsync(BackgroundCleanups.RetryLimit * 1.1);
            isConnected = true;
            await cluster.PassAsync(BackgroundCleanups.RetryLimit * 0.9);
            Assert.Equal((1, 0), (cleanups.Pending, abandoned));

            await cluster.PassAsync(BackgroundCleanups.RetryLimit * 0.2);
            Assert.Equal((0, 1), (cleanups.Pending, abandoned));
        });

    [Fact]
    public Task Cleanup_that_keeps_failing_stops_when_it_is_disposed() =>
        Scenario.RunAsync(async cluster =>
        {
            BackgroundCleanups calls = NewCleanups(cluster, () => false);
            calls.Run(() => throw new StoreUnavailableException("ZooKeeper is unavailable."));

            await calls.DisposeAsync();

            await Eventually.TrueAsync("the retries have stopped", () => calls.Pending == 0, s_soon);
        });

    private static BackgroundCleanups NewCleanups(VirtualCluster cluster, Func<bool> isConnected) =>
        new(
            new BackgroundWork(cluster.Clock, new FakeLogger<BackgroundWork>()) { IsOutage = () => !isConnected() },
            cluster.Clock,
            new FakeLogger<BackgroundCleanups>()
        );
}
