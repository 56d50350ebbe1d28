using LockService.Recipes.Counters;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Cleanup;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>
/// Tests that every kind of write of <see cref="QueueRecipe"/> to leased messages and whole queues is applied exactly once when its
/// request, reply or session is lost.
/// </summary>
/// <remarks>The znode versions show how often a write was applied.</remarks>
public abstract class QueueExactlyOnceTests(ZooKeeperFixture zookeeper, LossRunner underLosses) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);
    private static readonly QueueSettings s_settings = new() { MaxLength = 7, MaxDeliveries = 1 };

    public enum Change
    {
        Nack,

        /// <summary>A nack that turns the messages into dead letters.</summary>
        LastNack,
        Extension,
        Redrive,
        KeyedRedrive,

        /// <summary>Settings that create the queue.</summary>
        FirstSettings,
        Settings,
        KeyedSettings,
        Removal,
        KeyedRemoval,
        KeyedPause,
        Purge,
        KeyedPurge,

        /// <summary>A change of a message's priority.</summary>
        KeyedMove,
        KeyedMessageRemoval,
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
                string[] leases = await PrepareAsync(one, change);
                await two.CommitAsync(new AtomicWrite("/").Check("/", -1));
                Func<Task?, Task> lose = Losses.Arrange(one, loss);

                Task<string>[] calls = [CallAsync(one, change, leases), CallAsync(two, change, leases)];
                await lose(calls[0]);
                string[] responses = await Eventually.CompletesAsync("the calls complete", Task.WhenAll(calls));

                // Extensions and settings can be applied twice, so both calls succeed. Any other change can happen only once, and the
                // slower call finds it already done. The exception is two calls with the same idempotency key: they count as one request,
                // and both report success.
                bool both = change is Change.Extension or Change.FirstSettings or Change.Settings;
                Assert.Equal(
                    both || IsKeyed(change) ? [Done(change), Done(change)] : [Done(change), TooLate(change, leases)],
                    responses.OrderBy(response => response != Done(change))
                );
                await AssertDoneAsync(one, change, times: both ? 2 : 1);
            }
        );

    private static async Task HappensOnceAsync(TestInstance instance, Change change, Func<Func<Task?, Task>> arrange)
    {
        string[] leases = await PrepareAsync(instance, change);
        Func<Task?, Task> lose = arrange();

        Task<string> call = CallAsync(instance, change, leases);
        await lose(null);
        string response = await Eventually.CompletesAsync("the call completes", call);

        Assert.Equal(Done(change), response);
        if (IsKeyed(change))
        {
            Assert.Equal(response, await CallAsync(instance, change, leases));
        }

        await instance.Direct.SyncAsync("/");
        await AssertDoneAsync(instance, change, times: 1);
    }

    /// <summary>
    /// Creates everything that the write needs, including the parent znode of its idempotency record. Otherwise the call would first create
    /// the missing znodes, and the injected fault would hit that write instead of the write under test.
    /// </summary>
    private static async Task<string[]> PrepareAsync(TestInstance instance, Change change)
    {
        await instance.Counters.IncrementAsync("other", new IncrementOptions { Key = TestKeys.Request("k") }, CancellationToken.None);
        if (change == Change.FirstSettings)
        {
            // Create the parent znodes of all queues.
            await instance.Queues.SetAsync("other", s_settings, StateCondition.None, null, CancellationToken.None);
            return [];
        }

        int maxDeliveries = change is Change.LastNack or Change.Redrive or Change.KeyedRedrive ? 1 : 0;
        await instance.Queues.SetAsync(
            "q",
            new QueueSettings { MaxDeliveries = maxDeliveries },
            StateCondition.None,
            null,
            CancellationToken.None
        );
        if (change is Change.Settings or Change.KeyedSettings)
        {
            return [];
        }

        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), CancellationToken.None);
        IReadOnlyList<LeasedMessage> leased = await instance.Queues.DequeueAsync("q", 2, TimeSpan.Zero, s_lease, CancellationToken.None);
        string[] leases = [.. leased.Select(message => message.LeaseId)];
        if (
            change
            is Change.Redrive
                or Change.KeyedRedrive
                or Change.Purge
                or Change.KeyedPurge
                or Change.KeyedMove
                or Change.KeyedMessageRemoval
        )
        {
            Assert.Empty(await instance.Queues.NackAsync("q", leases, TimeSpan.Zero, CancellationToken.None));
        }

        return leases;
    }

    private static async Task<string> CallAsync(TestInstance instance, Change change, string[] leases)
    {
        KeyedRequest? key = IsKeyed(change) ? TestKeys.Request("k", scope: "of this test") : null;
        switch (change)
        {
            case Change.Nack or Change.LastNack:
                return string.Join(',', await instance.Queues.NackAsync("q", leases, TimeSpan.Zero, CancellationToken.None));
            case Change.Extension:
                return string.Join(',', (await instance.Queues.ExtendAsync("q", leases, 2 * s_lease, CancellationToken.None)).Lost);
            case Change.Redrive or Change.KeyedRedrive:
                return $"{await instance.Queues.Messages.RedriveAsync("q", null, key, CancellationToken.None)}";
            case Change.FirstSettings or Change.Settings or Change.KeyedSettings:
                await instance.Queues.SetAsync("q", s_settings, StateCondition.None, key, CancellationToken.None);
                return "";
            case Change.KeyedPause:
                return $"{(await instance.Queues.PauseAsync("q", pauses: true, key, CancellationToken.None))!.IsPaused}";
            case Change.Purge or Change.KeyedPurge:
                return $"{await instance.Queues.Messages.PurgeAsync("q", MessageState.Ready, key, CancellationToken.None)}";
            case Change.KeyedMove:
                return $"{(await instance.Queues.Messages.ChangeAsync("q", MessageIn(leases[0]), null, 9, key, CancellationToken.None)).Change}";
            case Change.KeyedMessageRemoval:
                return $"{await instance.Queues.Messages.RemoveAsync("q", MessageIn(leases[0]), isForced: false, key, CancellationToken.None)}";
            default:
                return $"{await instance.Queues.RemoveAsync("q", StateCondition.None, key, CancellationToken.None)}";
        }
    }

    /// <summary>The result of the call that applied the change.</summary>
    private static string Done(Change change) =>
        change switch
        {
            Change.Redrive or Change.KeyedRedrive or Change.Purge or Change.KeyedPurge => "2",
            Change.KeyedPause => $"{true}",
            Change.KeyedMove or Change.KeyedMessageRemoval => $"{MessageChangeResult.Done}",
            Change.Removal or Change.KeyedRemoval => $"{RemoveResult.Removed}",
            _ => "",
        };

    /// <summary>The result of a call that found the change already applied.</summary>
    private static string TooLate(Change change, string[] leases) =>
        change switch
        {
            Change.Redrive or Change.Purge => "0",
            Change.Removal => $"{RemoveResult.NotFound}",
            _ => string.Join(',', leases),
        };

    private static async Task AssertDoneAsync(TestInstance instance, Change change, int times)
    {
        if (change is Change.Removal or Change.KeyedRemoval)
        {
            Assert.Null(await instance.Queue.TreeAsync());
            await instance.Get<QueueSweep>().SweepAsync(CancellationToken.None);
            await Eventually.TrueAsync("nothing is left of the queue", async () =>
                (await instance.Direct.GetChildrenAsync("/lockservice/backlogs"))!.Names.Count == 0
            );
            return;
        }

        QueueTree tree = (await instance.Queue.TreeAsync())!.Value;
        switch (change)
        {
            case Change.FirstSettings or Change.Settings or Change.KeyedSettings:
                NodeData tail = (await instance.Direct.GetDataAsync(tree.Tail))!;
                Assert.Equal(change == Change.FirstSettings ? times - 1 : times, tail.Stat.Version);
                Assert.Equal(s_settings, TailRecord.Parse(tail.Data).Settings);
                break;
            case Change.KeyedPause:
                Assert.Equal(times, (await instance.Direct.ExistsAsync(tree.DeliveryRulesVersion))!.Value.Version);
                Assert.Equal(times, TailRecord.Parse((await instance.Direct.GetDataAsync(tree.Tail))!.Data).DeliveryRulesVersion);
                break;
            case Change.Purge or Change.KeyedPurge:
                Assert.Empty(await instance.Queue.PathsAsync(QueueFolder.Messages));
                Assert.Empty(await instance.Queue.PathsAsync(QueueFolder.Deliveries));
                break;
            case Change.KeyedMove:
                Assert.Equal(["0-1", "9-0"], (await instance.Queue.PathsAsync(QueueFolder.Messages)).Select(path => path[^3..]).Order());
                Assert.Equal(["0-1", "9-0"], (await instance.Queue.PathsAsync(QueueFolder.Retryable)).Select(path => path[^3..]).Order());
                break;
            case Change.KeyedMessageRemoval:
                Assert.EndsWith("0-1", Assert.Single(await instance.Queue.PathsAsync(QueueFolder.Messages)), StringComparison.Ordinal);
                break;
            case Change.Extension:
                await AssertDeliveriesAsync(instance, tree, times, DeliveryState.Leased, deliveryCount: 1);
                break;
            case Change.LastNack:
                await AssertDeliveriesAsync(instance, tree, times, DeliveryState.Dead, deliveryCount: 1);
                break;
            case Change.Nack:
                await AssertDeliveriesAsync(instance, tree, times, DeliveryState.Returned, deliveryCount: 1);
                break;
            default:
                // A redrive, which makes dead letters ready again. Expect one more version of each delivery znode, because PrepareAsync
                // nacked the messages to turn them into dead letters.
                await AssertDeliveriesAsync(instance, tree, 1 + times, DeliveryState.Returned, deliveryCount: 0);
                break;
        }
    }

    /// <summary>
    /// Asserts that the delivery znodes of both messages have the given version, state and delivery count. A message that is ready again or
    /// dead must also have a marker znode in the queue's Returned or Dead folder. The <c>Returns</c> znode, which wakes waiting consumers,
    /// must have been written once if the messages became ready, and otherwise not at all.
    /// </summary>
    private static async Task AssertDeliveriesAsync(
        TestInstance instance,
        QueueTree tree,
        int version,
        DeliveryState state,
        int deliveryCount
    )
    {
        IReadOnlyList<string> paths = await instance.Queue.PathsAsync(QueueFolder.Deliveries);
        Assert.Equal(2, paths.Count);
        foreach (NodeData? delivery in await Task.WhenAll(paths.Select(path => instance.Direct.GetDataAsync(path))))
        {
            DeliveryRecord record = DeliveryRecord.Parse(delivery!.Data)!;
            Assert.Equal((version, state, deliveryCount), (delivery.Stat.Version, record.State, record.DeliveryCount));
            Assert.Equal(state == DeliveryState.Leased ? 2 * s_lease.TotalMilliseconds : 0, record.LeaseMs);
        }

        // A redrive resets the count, and its messages are not retries.
        QueueFolder ready = deliveryCount == 0 ? QueueFolder.Returned : QueueFolder.Retryable;
        Assert.Equal(state == DeliveryState.Returned ? 2 : 0, await instance.Queue.CountAsync(ready));
        Assert.Equal(state == DeliveryState.Dead ? 2 : 0, await instance.Queue.CountAsync(QueueFolder.Dead));
        Assert.Equal(state == DeliveryState.Returned ? 1 : 0, (await instance.Direct.ExistsAsync(tree.Returns))!.Value.Version);
    }

    private static string MessageIn(string leaseId) => leaseId[33..];

    private static bool IsKeyed(Change change) => change.ToString().StartsWith("Keyed", StringComparison.Ordinal);

    public sealed class Sampled(ZooKeeperFixture zookeeper, ITestOutputHelper output)
        : QueueExactlyOnceTests(zookeeper, Losses.Sample(output));

    [Trait("Category", "Long")]
    public sealed class Exhaustive(ZooKeeperFixture zookeeper) : QueueExactlyOnceTests(zookeeper, Losses.OfEveryKindAsync);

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
