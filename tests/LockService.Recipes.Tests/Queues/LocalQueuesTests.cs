using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Transitions;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using Xunit;
using static LockService.Recipes.Testing.TestMessages;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Tests that <see cref="LocalQueues"/> bounds the number of queues that an instance holds in memory.</summary>
public sealed class LocalQueuesTests
{
    private static readonly TimeSpan s_minute = TimeSpan.FromMinutes(1);

    [Fact]
    public Task Idle_queues_are_evicted_at_10000_queues_and_queues_with_pending_requests_are_kept() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            (LocalQueues local, QueueInboxes inboxes) = (instance.Get<LocalQueues>(), instance.Get<QueueInboxes>());
            await instance.Queues.EnqueueAsync("idle", Bodies(1), default);
            Task<IReadOnlyList<LeasedMessage>> waiting = instance.Queues.DequeueAsync("awaited", 1, s_minute, s_minute, default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(100));
            Task enqueueing = instance.Queues.EnqueueAsync("written", Bodies(2), default);

            for (int i = 0; i < 10_000; i++)
            {
                local.GetOrAdd($"other-{i}");
            }

            string[] names = ["idle", "awaited", "written"];
            Assert.Equal(["awaited", "written"], names.Where(name => local.Find(name) is not null));
            Assert.Equal(["awaited", "written"], names.Where(name => inboxes.Find(name) is not null));
            await enqueueing;
            await instance.Queues.EnqueueAsync("awaited", Bodies(3), default);
            Assert.Equal([3], (await waiting).Select(Number));
            await instance.Queues.EnqueueAsync("idle", Bodies(4), default);
            Assert.Equal([1, 4], (await instance.Queues.DequeueAsync("idle", 10, TimeSpan.Zero, s_minute, default)).Select(Number));
        });
}
