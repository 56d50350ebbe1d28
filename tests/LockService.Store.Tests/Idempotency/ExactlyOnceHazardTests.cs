using System.Text;
using LockService.Recipes.Counters;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Idempotency;

/// <summary>
/// Hazards to exactly-once execution: delayed duplicates, lost replies and retries. Record expiry is tested in
/// <see cref="RecordSweeperTests"/>.
/// </summary>
public sealed class ExactlyOnceHazardTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly CancellationToken s_never = CancellationToken.None;
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Delayed_duplicate_of_a_committed_batch_fails_its_version_check()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(new AtomicWrite("p").Create("/p", default, CreateMode.Persistent));
        string marker = $"/lockservice/commit/{Assert.Single((await instance.Direct.GetChildrenAsync("/lockservice/commit"))!.Names)}";
        int expected = (await instance.Direct.ExistsAsync(marker))!.Value.Version;
        Task cut = instance.Proxy.CutBeforeForwarding(RequestKind.Multi);
        Assert.True((await instance.CommitAsync(new AtomicWrite("p").Create("/p/a", default, CreateMode.Persistent))).Committed);
        Assert.True(cut.IsCompleted);
        await instance.Direct.DeleteAsync("/p/a");

        // Simulate the first attempt arriving late from an abandoned session.
        TransactionResult late = await instance.Direct.CommitAsync(
            new Transaction().SetData(marker, "2"u8.ToArray(), expected).Create("/p/a", default, CreateMode.Persistent)
        );

        Assert.Equal((false, 0, ErrorCode.BadVersion), (late.Committed, late.FailedIndex, late.Error));
        Assert.Null(await instance.Direct.ExistsAsync("/p/a"));
    }

    [Fact]
    public async Task Duplicate_transaction_fails_on_the_idempotency_record_and_has_no_effect()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        var unclaimed = new AtomicWrite("c")
            .Create("/c", "5"u8.ToArray(), CreateMode.Persistent)
            .Create("/record", default, CreateMode.Persistent);
        var again = new AtomicWrite("c")
            .Delete("/c", -1)
            .Create("/c", "10"u8.ToArray(), CreateMode.Persistent)
            .Create("/record", default, CreateMode.Persistent);

        CommitResult[] results = [await one.CommitAsync(unclaimed), await two.CommitAsync(again)];

        Assert.Equal((ErrorCode.NodeExists, 2), (results[1].Error, results[1].FailedIndex));
        Assert.Equal("5", await one.TextAsync("/c"));
    }

    [Fact]
    public Task Late_acknowledgement_does_not_affect_the_next_delivery() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), s_never);
            LeasedMessage late = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, TimeSpan.FromMilliseconds(500), s_never));
            LeasedMessage next = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(30), s_lease, s_never));

            Assert.Equal([late.LeaseId], await queues.AckAsync("q", [late.LeaseId], s_never));

            Assert.Empty(await queues.AckAsync("q", [next.LeaseId], s_never));
        });

    [Fact]
    public async Task Recreated_counter_has_a_higher_version_than_before()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("c", new IncrementOptions(), s_never);
        CounterState before = (await instance.Counters.GetAsync("c", s_never))!;
        await instance.Direct.DeleteAsync("/lockservice/counters/c");
        await instance.Counters.IncrementAsync("c", new IncrementOptions(), s_never);

        CounterState after = (await instance.Counters.GetAsync("c", s_never))!;

        Assert.Equal(before.Value, after.Value);
        Assert.True(after.Version > before.Version);
    }

    [Fact]
    public Task Replayed_dequeue_returns_the_same_messages_with_restarted_leases() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe one = site.Start().Queues;
            QueueRecipe two = site.Start().Queues;
            await one.EnqueueAsync("q", TestMessages.Bodies(1, 2), s_never);
            var lease = TimeSpan.FromSeconds(3);
            IReadOnlyList<LeasedMessage> first = await DequeueAsync(one, "k", lease);

            IReadOnlyList<LeasedMessage> last = first;
            for (int i = 0; i < 5; i++)
            {
                await site.PassAsync(lease * 0.95);
                last = await DequeueAsync(two, "k", lease);
            }

            Assert.Equal(first.Select(Shown), last.Select(Shown));
            Assert.All(last, message => Assert.Equal(1, message.DeliveryCount));
            Assert.Empty(await one.AckAsync("q", [.. first.Select(message => message.LeaseId)], s_never));
        });

    [Fact]
    public async Task Replayed_dequeue_omits_ended_leases_and_shortens_none()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), s_never);
        IReadOnlyList<LeasedMessage> first = await DequeueAsync(instance.Queues, "k", s_lease);
        await instance.Queues.AckAsync("q", [first[0].LeaseId], s_never);
        string delivery = Assert.Single(await instance.Queue.PathsAsync(QueueFolder.Deliveries));
        string extended = (await instance.TextAsync(delivery))!.Replace("60000", "90000", StringComparison.Ordinal);
        await instance.Direct.SetDataAsync(delivery, Encoding.UTF8.GetBytes(extended), -1);

        IReadOnlyList<LeasedMessage> again = await DequeueAsync(instance.Queues, "k", s_lease);

        Assert.Equal([Shown(first[1])], again.Select(Shown));
        Assert.Equal(extended, await instance.TextAsync(delivery));
    }

    [Fact]
    public async Task Retry_of_a_keyed_dequeue_with_a_lost_reply_receives_the_same_messages()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        await one.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2, 3), s_never);
        await one.CommitAsync(new AtomicWrite("/").Check("/", -1));
        using var leaving = new CancellationTokenSource();
        Task dropped = one.Proxy.DropNextReply(RequestKind.Multi);
        one.Proxy.Refuse();
        Task<IReadOnlyList<LeasedMessage>> lost = one.Queues.DequeueAsync(
            "q",
            2,
            TimeSpan.Zero,
            s_lease,
            TestKeys.Request("k"),
            leaving.Token
        );
        await Eventually.CompletesAsync("the reply is lost", dropped);
        await leaving.CancelAsync();
        one.Proxy.Admit();
        await Eventually.TrueAsync("the caller has left", () => lost.IsCompleted);

        IReadOnlyList<LeasedMessage> again = [];
        await Eventually.TrueAsync("the lost batch is resolved", async () =>
            (again = await DequeueAsync(two.Queues, "k", s_lease)).Count > 0
        );

        Assert.Equal(again.Select(Shown), (await DequeueAsync(one.Queues, "k", s_lease)).Select(Shown));
        Assert.All(again, message => Assert.Equal(1, message.DeliveryCount));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Keyed_enqueue_and_ack_are_applied_once_despite_lost_replies(bool sessionToo)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(0), TestKeys.Request("warm"), s_never);

        IReadOnlyList<string>[] ids = await LosingAsync(instance, sessionToo, key =>
            instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), key, s_never)
        );
        IReadOnlyList<LeasedMessage> all = await instance.Queues.DequeueAsync("q", 10, TimeSpan.Zero, s_lease, s_never);
        string[] leases = [.. all.Select(message => message.LeaseId)];
        IReadOnlyList<string>[] acks = await LosingAsync(instance, sessionToo, _ => instance.Queues.AckAsync("q", leases, s_never));

        Assert.Equal(ids[0], ids[1]);
        Assert.Equal(3, all.Count);
        Assert.Equal(ids[0], all.Skip(1).Select(message => message.MessageId));
        Assert.Empty(acks[0]);
        Assert.Equal(leases, acks[1]);
        Assert.Empty(await instance.Queue.PathsAsync(QueueFolder.Messages));
    }

    /// <summary>Makes a call whose reply is lost, then retries it with the same idempotency key.</summary>
    private static async Task<T[]> LosingAsync<T>(TestInstance instance, bool sessionToo, Func<KeyedRequest, Task<T>> call)
    {
        string key = Guid.NewGuid().ToString();
        Task dropped = instance.Proxy.DropNextReply(RequestKind.Multi);
        Task<T> first = call(TestKeys.Request(key));
        if (sessionToo)
        {
            await Eventually.CompletesAsync("the reply is lost", dropped);
            await instance.KillSessionAsync();
        }

        return [await Eventually.CompletesAsync("the call completes", first), await call(TestKeys.Request(key))];
    }

    private static Task<IReadOnlyList<LeasedMessage>> DequeueAsync(QueueRecipe queues, string key, TimeSpan lease) =>
        queues.DequeueAsync("q", 2, TimeSpan.Zero, lease, TestKeys.Request(key), s_never);

    private static string Shown(LeasedMessage message) =>
        $"{message.MessageId} {message.LeaseId} {Encoding.UTF8.GetString(message.Body.Span)}";
}
