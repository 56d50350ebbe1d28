using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Listing;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Listing;

/// <summary>Tests the sweep that counts the messages of all queues for the metrics.</summary>
public sealed class QueueStatisticsTests
{
    private const int Queues = 40;
    private const int Priorities = 10;

    /// <summary>The sweep needs about 70 round trips, and 25 of them exceed the deadline of a request.</summary>
    [Fact]
    public Task Sweep_finishes_at_a_slow_store_and_delays_a_request_by_few_round_trips() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            NewMessage[] messages = [.. Enumerable.Range(0, Priorities).Select(i => new NewMessage("{}"u8.ToArray()) { Priority = i })];
            await Task.WhenAll(Enumerable.Range(0, Queues).Select(i => instance.Queues.EnqueueAsync($"q{i}", messages, null, default)));
            network.Latency = TimeSpan.FromMilliseconds(50);
            QueueStatistics statistics = instance.Get<QueueStatistics>();

            Task sweep = statistics.CountAsync(default);
            while (!sweep.IsCompleted)
            {
                TimeSpan start = cluster.Now;
                await instance.Counters.GetAsync("c", default);
                Assert.InRange((cluster.Now - start) / (2 * network.Latency), 1, 8);
            }

            await sweep;
            Assert.Equal(Queues * Priorities, Assert.Single(statistics.Last).Ready);
        });

    [Fact]
    public Task Sweep_that_outlasts_three_intervals_is_reported() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(
                options => options with { SweepInterval = TimeSpan.FromSeconds(1) },
                network
            );
            await instance.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default);
            network.Latency = TimeSpan.FromMilliseconds(250);

            await instance.Get<QueueStatistics>().CountAsync(default);

            Assert.Equal(1, Assert.Single(instance.Get<QueueStatistics>().Last).Ready);
        });
}
