using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Transitions;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using Xunit;
using static LockService.Recipes.Testing.TestMessages;
using static LockService.Recipes.Tests.Queues.QueueSteps;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Tests that <see cref="LocalQueues"/> bounds the queues and message bodies that an instance holds in memory.</summary>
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

    [Fact]
    public Task Bodies_of_all_queues_share_one_limit_and_are_dropped_when_no_consumer_takes_them() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(options =>
                options with
                {
                    DataMegabytesPerSecond = 1_000,
                }
            );
            MessageBodyCache bodies = instance.Get<MessageBodyCache>();
            for (int job = 0; job < 80; job++)
            {
                await instance.Queues.DequeueAsync($"q{job}", 1, TimeSpan.Zero, s_minute, default);
                await instance.Queues.EnqueueAsync($"q{job}", [new byte[250_000]], default);
            }

            Assert.InRange(bodies.Bytes, MessageBodyCache.MaxBytes - 300_000, MessageBodyCache.MaxBytes);
            await cluster.PassAsync(TimeSpan.FromSeconds(5));
            await instance.Queues.EnqueueAsync("q0", Bodies(1), default);

            Assert.Equal(0, bodies.Bytes);
            Assert.Equal(250_000, Assert.Single(await instance.Queues.DequeueAsync("q1", 1, TimeSpan.Zero, s_minute, default)).Body.Length);
        });

    [Fact]
    public Task Deleted_queue_is_forgotten_within_seconds_and_an_idle_one_after_ten_minutes() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            string[] names = ["deleted", "idle"];
            await Task.WhenAll(names.Select(name => instance.Queues.EnqueueAsync(name, Bodies(1), default)));
            await instance.Queues.RemoveAsync("deleted", StateCondition.None, null, default);

            await cluster.PassAsync(TimeSpan.FromSeconds(15));
            Assert.Equal(["idle"], Known());
            await cluster.PassAsync(9 * s_minute);
            Assert.Equal(["idle"], Known());
            await cluster.PassAsync(s_minute);
            Assert.Empty(Known());

            IEnumerable<string> Known() => names.Where(name => instance.Get<LocalQueues>().Find(name) is not null);
        });

    [Fact]
    public Task Consumer_that_polls_every_quarter_of_an_hour_is_not_starved_by_a_message_that_keeps_failing() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await instance.Queues.EnqueueAsync("q", Bodies(1, 2), default);
            await instance.Queues.NackAsync("q", await LeaseAsync(instance.Queues), TimeSpan.Zero, default);
            LeasedMessage retry = Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_minute, default));
            Assert.Equal(1, Number(retry));
            await instance.Queues.NackAsync("q", [retry.LeaseId], TimeSpan.Zero, default);

            await cluster.PassAsync(15 * s_minute);

            Assert.Equal([2], await NumbersAsync(instance.Queues, max: 1));
        });
}
