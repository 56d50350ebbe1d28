using System.Globalization;
using System.Text;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Requests;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>
/// Tests the median number of consecutive round trips to ZooKeeper that keyed calls of <see cref="QueueRecipe"/> take, when two instances
/// serve them by turns.
/// </summary>
public sealed class QueueRoundTripTests
{
    private const double RoundTripMs = 20;
    private const int Rounds = 21;

    /// <summary>The rounds in which each instance loads the queue, and opens a second commit pipeline after its first conflicts.</summary>
    private const int WarmUpRounds = 7;

    /// <summary>
    /// Each dequeue here conflicts, reloads and writes again. After an idle time it first refreshes its cache. A write takes one more round
    /// trip if the quotas' reading of the store's usage is older than a second.
    /// </summary>
    [Theory]
    [InlineData(true, 5_000, 0, "enqueue 1, dequeue 3, ack 2")]
    [InlineData(false, 5_000, 0, "enqueue 1, dequeue 3, ack 2")]
    [InlineData(false, 0, 0, "enqueue 1, dequeue 3, ack 2")]
    [InlineData(false, 5_000, 4_000, "enqueue 2, dequeue 4, ack 2")]
    public Task Calls_take_few_round_trips_if_another_instance_wrote_last(bool hasBacklog, int waitMs, int idleMs, string expected) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, RoundTripMs / 2);
            TimeSpan minute = TimeSpan.FromMinutes(1);
            var counts = new List<(string Call, int RoundTrips)>();
            for (int i = 0; hasBacklog && i < Rounds; i++)
            {
                await instances[0].Queues.EnqueueAsync("q", [Numbered(i)], null, default);
            }

            for (int i = 0; i < Rounds; i++)
            {
                await cluster.PassAsync(TimeSpan.FromMilliseconds(idleMs));
                NewMessage next = Numbered(hasBacklog ? Rounds + i : i);
                await MeasureAsync("enqueue", (queues, key) => queues.EnqueueAsync("q", [next], key, default));
                LeasedMessage message = Assert.Single(
                    await MeasureAsync("dequeue", (queues, key) =>
                        queues.DequeueAsync("q", 1, TimeSpan.FromMilliseconds(waitMs), minute, key, default)
                    )
                );
                Assert.Equal(i, TestMessages.Number(message));
                Assert.Empty(await MeasureAsync("ack", (queues, _) => queues.AckAsync("q", [message.LeaseId], default)));
            }

            IEnumerable<string> medians = counts
                .GroupBy(count => count.Call, count => count.RoundTrips)
                .Select(call => $"{call.Key} {call.Order().ElementAt(Rounds / 2)}");
            Assert.Equal(expected, string.Join(", ", medians));
            Assert.All(counts.Where(count => count.Call == "dequeue").Skip(WarmUpRounds), count =>
                Assert.InRange(count.RoundTrips, 1, idleMs == 0 ? 4 : 5)
            );

            async Task<T> MeasureAsync<T>(string name, Func<QueueRecipe, KeyedRequest, Task<T>> call)
            {
                TimeSpan began = cluster.Now;
                T result = await call(instances[counts.Count % 2].Queues, TestKeys.Request($"key-{counts.Count}"));
                counts.Add((name, (int)((cluster.Now - began).TotalMilliseconds / RoundTripMs)));
                return result;
            }
        });

    [Fact]
    public Task Dequeue_takes_three_round_trips_after_a_conflict_and_one_again_when_the_conflicts_stop() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            QueueRecipe queues = cluster.StartDistant(1, RoundTripMs / 2)[0].Queues;
            TimeSpan minute = TimeSpan.FromMinutes(1);
            await queues.EnqueueAsync("q", TestMessages.Bodies(0, 1), default);
            Assert.Single(await queues.DequeueAsync("q", 1, minute, minute, default));
            Assert.Single(await other.Queues.DequeueAsync("q", 1, minute, minute, default));
            await other.Queues.EnqueueAsync("q", TestMessages.Bodies(2, 3, 4), default);

            var counts = new List<int>();
            for (int number = 2; number <= 4; number++)
            {
                TimeSpan began = cluster.Now;
                Assert.Equal(number, TestMessages.Number(Assert.Single(await queues.DequeueAsync("q", 1, minute, minute, default))));
                counts.Add((int)((cluster.Now - began).TotalMilliseconds / RoundTripMs));
            }

            Assert.Equal([3, 1, 1], counts);
        });

    private static NewMessage Numbered(int number) => new(Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture)));
}
