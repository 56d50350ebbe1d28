using System.Collections.Concurrent;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Tests that <see cref="QueueRecipe"/> neither loses nor duplicates a message when a request, reply or session is lost.</summary>
public sealed class QueueConnectionLossTests(ZooKeeperFixture zookeeper, ITestOutputHelper output) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    public enum Loss
    {
        Reply,
        Request,
        ReplyAndSession,
        ReplyAndServer,
    }

    [Theory]
    [InlineData(Loss.Reply)]
    [InlineData(Loss.Request)]
    [InlineData(Loss.ReplyAndSession)]
    [InlineData(Loss.ReplyAndServer)]
    public async Task Enqueue_with_a_lost_request_or_reply_stores_the_message_once(Loss loss)
    {
        await using TestServer? own = loss == Loss.ReplyAndServer ? await TestServer.StartAnyAsync() : null;
        await using TestInstance instance = await StartAsync(own);
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1), CancellationToken.None);
        Func<Task> lose = Arrange(instance, loss, own);

        Task<IReadOnlyList<string>> enqueue = instance.Queues.EnqueueAsync("q", TestMessages.Bodies(2, 3), CancellationToken.None);
        await lose();
        IReadOnlyList<string> ids = await Eventually.CompletesAsync("it is enqueued", enqueue);

        IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync("q", 10, TimeSpan.Zero, s_lease, CancellationToken.None);
        Assert.Equal([1, 2, 3], messages.Select(TestMessages.Number));
        Assert.Equal(ids, messages.Skip(1).Select(message => message.MessageId));
    }

    [Theory]
    [InlineData(Loss.Reply)]
    [InlineData(Loss.Request)]
    [InlineData(Loss.ReplyAndSession)]
    [InlineData(Loss.ReplyAndServer)]
    public async Task Dequeue_with_a_lost_request_or_reply_delivers_once(Loss loss)
    {
        await using TestServer? own = loss == Loss.ReplyAndServer ? await TestServer.StartAnyAsync() : null;
        await using TestInstance instance = await StartAsync(own);
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), CancellationToken.None);
        LeasedMessage first = Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, CancellationToken.None));
        Func<Task> lose = Arrange(instance, loss, own);

        Task<IReadOnlyList<LeasedMessage>> dequeue = instance.Queues.DequeueAsync("q", 10, TimeSpan.Zero, s_lease, CancellationToken.None);
        await lose();
        LeasedMessage second = Assert.Single(await Eventually.CompletesAsync("it is delivered", dequeue));

        Assert.Equal((2, 1), (TestMessages.Number(second), second.DeliveryCount));
        Assert.Empty(await instance.Queues.AckAsync("q", [first.LeaseId, second.LeaseId], CancellationToken.None));
    }

    [Theory]
    [InlineData(Loss.Reply)]
    [InlineData(Loss.Request)]
    [InlineData(Loss.ReplyAndSession)]
    [InlineData(Loss.ReplyAndServer)]
    public async Task Acknowledgement_with_a_lost_request_or_reply_succeeds(Loss loss)
    {
        await using TestServer? own = loss == Loss.ReplyAndServer ? await TestServer.StartAnyAsync() : null;
        await using TestInstance instance = await StartAsync(own);
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), CancellationToken.None);
        IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync("q", 2, TimeSpan.Zero, s_lease, CancellationToken.None);
        Func<Task> lose = Arrange(instance, loss, own);

        Task<IReadOnlyList<string>> ack = instance.Queues.AckAsync(
            "q",
            [.. messages.Select(message => message.LeaseId)],
            CancellationToken.None
        );
        await lose();

        Assert.Empty(await Eventually.CompletesAsync("it is acknowledged", ack));
        Assert.Empty(await instance.Queue.PathsAsync(QueueFolder.Messages));
        Assert.Empty(await instance.Queue.PathsAsync(QueueFolder.Deliveries));
    }

    [Fact]
    public async Task Random_connection_faults_on_two_instances_neither_lose_nor_duplicate_messages()
    {
        const int producers = 4;
        int seed = Seeds.Draw(output.WriteLine);
        var random = new Random(seed);
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        TestInstance[] instances = [one, two];
        var delivered = new ConcurrentQueue<int>();
        int[] enqueued = new int[producers];
        int acknowledged = 0;
        using var enough = new CancellationTokenSource();
        // Bounds the backlog, so that the consumers can drain it at the end.
        using var room = new SemaphoreSlim(40);

        async Task ProduceAsync(int producer)
        {
            while (!enough.IsCancellationRequested)
            {
                await room.WaitAsync();
                await instances[producer % 2]
                    .Queues.EnqueueAsync("q", TestMessages.Bodies((producer * 100_000) + enqueued[producer]), CancellationToken.None);
                enqueued[producer]++;
            }
        }

        Task producing = Task.WhenAll(Enumerable.Range(0, producers).Select(ProduceAsync));
        async Task ConsumeAsync(TestInstance instance)
        {
            while (!producing.IsCompleted || Volatile.Read(ref acknowledged) < enqueued.Sum())
            {
                IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync(
                    "q",
                    3,
                    TimeSpan.FromSeconds(1),
                    s_lease,
                    CancellationToken.None
                );
                foreach (LeasedMessage message in messages)
                {
                    Assert.Equal(1, message.DeliveryCount);
                    delivered.Enqueue(TestMessages.Number(message));
                }

                if (messages.Count > 0)
                {
                    Assert.Empty(
                        await instance.Queues.AckAsync("q", [.. messages.Select(message => message.LeaseId)], CancellationToken.None)
                    );
                    Interlocked.Add(ref acknowledged, messages.Count);
                    room.Release(messages.Count);
                }
            }
        }

        Task done = Task.WhenAll([producing, .. instances.Select(ConsumeAsync), .. instances.Select(ConsumeAsync)]);
        for (int i = 0; i < 15 && !done.IsCompleted; i++)
        {
            ZooKeeperProxy proxy = instances[random.Next(2)].Proxy;
            Task struck = random.Next(3) switch
            {
                0 => proxy.DropNextReply(RequestKind.Multi),
                1 => proxy.CutBeforeForwarding(RequestKind.Multi),
                _ => proxy.DropNextReply(),
            };
            await Eventually.CompletesAsync("the fault strikes", Task.WhenAny(struck, done));
            // Wait for progress. Otherwise the next fault could hit the same write again and again until its deadline.
            int before = Volatile.Read(ref acknowledged);
            await Eventually.TrueAsync("messages are acknowledged", () => done.IsCompleted || Volatile.Read(ref acknowledged) > before + 6);
        }

        await enough.CancelAsync();
        await Eventually.CompletesAsync("all is consumed", done, TimeSpan.FromMinutes(2));
        Assert.Equal(
            Enumerable.Range(0, producers).SelectMany(producer => Enumerable.Range(producer * 100_000, enqueued[producer])),
            delivered.Order()
        );
        Assert.Empty(await one.Queue.PathsAsync(QueueFolder.Deliveries));
    }

    [Fact]
    public async Task Single_consumer_receives_messages_in_order_despite_random_connection_faults()
    {
        int seed = Seeds.Draw(output.WriteLine);
        var random = new Random(seed);
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        Task producing = Task.Run(async () =>
        {
            for (int i = 0; i < 60; i++)
            {
                await one.Queues.EnqueueAsync("q", TestMessages.Bodies(i), CancellationToken.None);
            }
        });
        var delivered = new List<int>();

        Task struck = Task.CompletedTask;

        while (delivered.Count < 60)
        {
            if (struck.IsCompleted && random.Next(2) == 0)
            {
                ZooKeeperProxy proxy = (random.Next(2) == 0 ? one : two).Proxy;
                struck = random.Next(2) == 0 ? proxy.DropNextReply(RequestKind.Multi) : proxy.CutBeforeForwarding(RequestKind.Multi);
            }

            IReadOnlyList<LeasedMessage> messages = await two.Queues.DequeueAsync(
                "q",
                5,
                TimeSpan.FromSeconds(30),
                s_lease,
                CancellationToken.None
            );
            delivered.AddRange(messages.Select(TestMessages.Number));
            await two.Queues.AckAsync("q", [.. messages.Select(message => message.LeaseId)], CancellationToken.None);
        }

        await producing;
        Assert.True(Enumerable.Range(0, 60).SequenceEqual(delivered), $"seed {seed}: {string.Join(' ', delivered)}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Keyed_enqueue_and_ack_are_applied_once_despite_lost_replies(bool sessionToo)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(0), TestKeys.Request("warm"), CancellationToken.None);

        IReadOnlyList<string>[] ids = await LosingAsync(instance, sessionToo, key =>
            instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), key, CancellationToken.None)
        );
        IReadOnlyList<LeasedMessage> all = await instance.Queues.DequeueAsync("q", 10, TimeSpan.Zero, s_lease, CancellationToken.None);
        string[] leases = [.. all.Select(message => message.LeaseId)];
        IReadOnlyList<string>[] acks = await LosingAsync(instance, sessionToo, _ =>
            instance.Queues.AckAsync("q", leases, CancellationToken.None)
        );

        Assert.Equal(ids[0], ids[1]);
        Assert.Equal(3, all.Count);
        Assert.Equal(ids[0], all.Skip(1).Select(message => message.MessageId));
        Assert.Empty(acks[0]);
        Assert.Equal(leases, acks[1]);
        Assert.Empty(await instance.Queue.PathsAsync(QueueFolder.Messages));
    }

    private async Task<TestInstance> StartAsync(TestServer? own) =>
        own is null ? await TestInstance.StartAsync(zookeeper) : await TestInstance.StartAsync(own, chroot: "");

    private static Func<Task> Arrange(TestInstance instance, Loss loss, TestServer? own)
    {
        ZooKeeperProxy proxy = instance.Proxy;
        Task struck = loss == Loss.Request ? proxy.CutBeforeForwarding(RequestKind.Multi) : proxy.DropNextReply(RequestKind.Multi);
        if (loss is Loss.Reply or Loss.Request)
        {
            return () => Eventually.CompletesAsync("the fault has struck", struck);
        }

        return async () =>
        {
            await Eventually.CompletesAsync("the fault has struck", struck);
            proxy.Refuse();
            proxy.Cut();
            await (loss == Loss.ReplyAndSession ? instance.KillSessionAsync() : own!.RestartAsync());
            await instance.WaitForDirectClientAsync();
            proxy.Admit();
        };
    }

    /// <summary>Makes a call whose reply is lost, then retries it with the same idempotency key.</summary>
    private static async Task<T[]> LosingAsync<T>(TestInstance instance, bool sessionToo, Func<KeyedRequest, Task<T>> call)
    {
        string key = Guid.NewGuid().ToString();
        Task dropped = instance.Proxy.DropNextReply(RequestKind.Multi);
        Task<T> first = call(TestKeys.Request(key));
        await Eventually.CompletesAsync("the reply is lost", dropped);
        if (sessionToo)
        {
            await instance.KillSessionAsync();
        }

        return [await Eventually.CompletesAsync("the call completes", first), await call(TestKeys.Request(key))];
    }
}
