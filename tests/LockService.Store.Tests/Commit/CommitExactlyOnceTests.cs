using System.Globalization;
using LockService.Recipes.Counters;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>
/// Tests that <see cref="CommitPipeline"/> applies every kind of write to counters and queues exactly once when its request, reply or
/// session is lost.
/// </summary>
public abstract class CommitExactlyOnceTests(ZooKeeperFixture zookeeper, LossRunner underLosses) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    public enum Change
    {
        FirstIncrement,
        Increment,
        KeyedIncrement,
        Setting,
        KeyedSetting,
        Removal,
        KeyedRemoval,
        Enqueue,
        KeyedEnqueue,
        FirstDelivery,
        LaterDelivery,
        KeyedDelivery,
        Ack,
    }

    public static TheoryData<Change> All => [.. Enum.GetValues<Change>()];

    [Theory]
    [MemberData(nameof(All))]
    public Task Write_is_applied_exactly_once_despite_a_lost_request_reply_or_session(Change change) =>
        underLosses(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await HappensOnceAsync(instance, change, () => Losses.Arrange(instance, loss));
            }
        );

    [Theory]
    [MemberData(nameof(All))]
    public Task Concurrent_writes_of_two_instances_are_each_applied_exactly_once_despite_a_loss(Change change) =>
        underLosses(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance one = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
                string[] prepared = await PrepareAsync(one, change);
                await two.CommitAsync(new AtomicWrite("/").Check("/", -1));
                Func<Task?, Task> lose = Losses.Arrange(one, loss);

                Task<string>[] calls = [CallAsync(one, change, prepared), CallAsync(two, change, prepared)];
                await lose(calls[0]);
                string[] responses = await Eventually.CompletesAsync("the calls complete", Task.WhenAll(calls));

                bool sameRequest = IsKeyed(change);
                if (sameRequest)
                {
                    Assert.Equal(responses[0], responses[1]);
                }
                else
                {
                    Assert.NotEqual(responses[0], responses[1]);
                }

                await AssertOnceAsync(one, change, responses.Min(StringComparer.Ordinal)!, times: sameRequest ? 1 : 2);
            }
        );

    private static async Task HappensOnceAsync(TestInstance instance, Change change, Func<Func<Task?, Task>> arrange)
    {
        string[] prepared = await PrepareAsync(instance, change);
        Func<Task?, Task> lose = arrange();

        Task<string> call = CallAsync(instance, change, prepared);
        await lose(null);
        string response = await Eventually.CompletesAsync("the call completes", call);

        await instance.Direct.SyncAsync("/");
        await AssertOnceAsync(instance, change, response, times: 1);
    }

    /// <summary>
    /// Creates everything that the write needs, including the parent znode of its idempotency record. Otherwise the call would first create
    /// the missing znodes, and the injected fault would hit that write instead of the write under test.
    /// </summary>
    private static async Task<string[]> PrepareAsync(TestInstance instance, Change change)
    {
        await instance.Counters.IncrementAsync("other", new IncrementOptions { Key = TestKeys.Request("k") }, CancellationToken.None);
        switch (change)
        {
            case Change.Increment or Change.KeyedIncrement:
                await instance.Counters.IncrementAsync("c", new IncrementOptions { By = 0 }, CancellationToken.None);
                return [];
            case Change.Setting or Change.KeyedSetting or Change.Removal or Change.KeyedRemoval:
                return [$"{(await instance.Counters.SetAsync("c", 1, StateCondition.None, CancellationToken.None))!.Version}"];
            case Change.FirstDelivery or Change.LaterDelivery or Change.KeyedDelivery or Change.Ack:
                await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), CancellationToken.None);
                break;
            default:
                return [];
        }

        if (change is Change.FirstDelivery or Change.KeyedDelivery)
        {
            // Create the parent (segment) of the delivery znodes, which the first dequeue would otherwise have to create.
            await instance.Direct.CreateAsync(
                $"{(await instance.Queue.TreeAsync())!.Value.Folder(QueueFolder.Deliveries)}/0-0",
                default,
                CreateMode.Persistent
            );
            return [];
        }

        TimeSpan lease = change == Change.LaterDelivery ? TimeSpan.FromMilliseconds(500) : s_lease;
        IReadOnlyList<LeasedMessage> leased = await instance.Queues.DequeueAsync("q", 2, TimeSpan.Zero, lease, CancellationToken.None);
        if (change == Change.LaterDelivery)
        {
            await Eventually.TrueAsync("the leases have ended", async () => await instance.Queue.CountAsync(QueueFolder.Retryable) == 2);
        }

        return [.. leased.Select(message => message.LeaseId)];
    }

    private static async Task<string> CallAsync(TestInstance instance, Change change, string[] prepared)
    {
        KeyedRequest? key = IsKeyed(change) ? TestKeys.Request("k", scope: "of this test") : null;
        switch (change)
        {
            case Change.FirstIncrement or Change.Increment or Change.KeyedIncrement:
                return $"{(await instance.Counters.IncrementAsync("c", new IncrementOptions { Key = key }, CancellationToken.None)).Value}";
            case Change.Setting or Change.KeyedSetting:
                // If the set were executed twice, its precondition would fail the second time.
                return await instance.Counters.SetAsync("c", 2, Unchanged(prepared), key, CancellationToken.None) is { } set
                    ? $"2 at {set.Version}"
                    : "refused";
            case Change.Removal or Change.KeyedRemoval:
                return await instance.Counters.RemoveAsync("c", Unchanged(prepared), key, CancellationToken.None) == RemoveResult.Removed
                    ? "done"
                    : "refused";
            case Change.Enqueue or Change.KeyedEnqueue:
                return string.Join(',', await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), key, CancellationToken.None));
            case Change.FirstDelivery or Change.LaterDelivery or Change.KeyedDelivery:
                IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync(
                    "q",
                    1,
                    TimeSpan.Zero,
                    s_lease,
                    key,
                    CancellationToken.None
                );
                LeasedMessage only = Assert.Single(messages);
                Assert.Equal(change == Change.LaterDelivery ? 2 : 1, only.DeliveryCount);
                return only.LeaseId;
            default:
                return $"lost {string.Join(',', await instance.Queues.AckAsync("q", prepared, CancellationToken.None))}";
        }
    }

    private static async Task AssertOnceAsync(TestInstance instance, Change change, string response, int times)
    {
        switch (change)
        {
            case Change.FirstIncrement or Change.Increment or Change.KeyedIncrement:
                Assert.Equal("1", response);
                Assert.Equal($"{times}", await instance.TextAsync("/lockservice/counters/c"));
                break;
            case Change.Setting or Change.KeyedSetting or Change.Removal or Change.KeyedRemoval:
                NodeData counter = (await instance.Direct.GetDataAsync("/lockservice/counters/c"))!;
                bool isSet = change is Change.Setting or Change.KeyedSetting;
                Assert.Equal(1, counter.Stat.Version);
                Assert.Equal(isSet ? "2" : "", System.Text.Encoding.ASCII.GetString(counter.Data.Span));
                Assert.Equal(isSet ? $"2 at {counter.Stat.ModifiedZxid}" : "done", response);
                break;
            case Change.Enqueue or Change.KeyedEnqueue:
                Assert.Equal(2 * times, await instance.Queue.CountAsync(QueueFolder.Messages));
                break;
            case Change.FirstDelivery or Change.LaterDelivery or Change.KeyedDelivery:
                Assert.Equal(change == Change.LaterDelivery ? 2 : times, await instance.Queue.CountAsync(QueueFolder.Deliveries));
                Assert.Equal(change == Change.LaterDelivery ? 2 - times : 0, await AvailableAsync(instance));
                break;
            default:
                Assert.Equal("lost ", response);
                Assert.Empty(await instance.Queue.PathsAsync(QueueFolder.Messages));
                Assert.Empty(await instance.Queue.PathsAsync(QueueFolder.Deliveries));
                break;
        }
    }

    private static StateCondition Unchanged(string[] prepared) => new(true, [long.Parse(prepared[0], CultureInfo.InvariantCulture)]);

    /// <summary>
    /// Counts the messages that were delivered and are ready again (state Returned). Also asserts that the queue's Returned folder, which
    /// lists such messages with one marker znode each, has the same count.
    /// </summary>
    private static async Task<int> AvailableAsync(TestInstance instance)
    {
        IReadOnlyList<string> marked = await instance.Queue.PathsAsync(QueueFolder.Retryable);
        string?[] texts = await Task.WhenAll((await instance.Queue.PathsAsync(QueueFolder.Deliveries)).Select(instance.TextAsync));
        int returned = texts.Count(text => text!.Contains("\"state\":\"Returned\"", StringComparison.Ordinal));
        Assert.Equal(returned, marked.Count);
        return returned;
    }

    private static bool IsKeyed(Change change) => change.ToString().StartsWith("Keyed", StringComparison.Ordinal);

    public sealed class Sampled(ZooKeeperFixture zookeeper, ITestOutputHelper output)
        : CommitExactlyOnceTests(zookeeper, Losses.Sample(output));

    [Trait("Category", "Long")]
    public sealed class Exhaustive(ZooKeeperFixture zookeeper) : CommitExactlyOnceTests(zookeeper, Losses.OfEveryKindAsync);

    [Collection(nameof(SharedEnsemble))]
    [Trait("Category", "Integration")]
    public sealed class OnEnsemble(EnsembleFixture fixture)
    {
        /// <summary>Covers a lost request and a lost reply, after which the session moves to another server.</summary>
        [Fact]
        public Task Write_is_applied_exactly_once_when_the_session_moves_to_another_server() =>
            Losses.OfAMovedSessionAsync<Change>(fixture.Ensemble, (instance, change, _, arrange) =>
                HappensOnceAsync(instance, change, arrange)
            );
    }
}
