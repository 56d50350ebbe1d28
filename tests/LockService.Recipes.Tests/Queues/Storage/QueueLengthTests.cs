using System.Collections.Concurrent;
using System.Text;
using LockService.EmbeddedStore;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Cleanup;
using LockService.Recipes.Queues.Enqueueing;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Store.Documents;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Storage;

/// <summary>
/// Tests queues that span several segments (<see cref="SegmentName"/>), their maximum length (<see cref="QueueLengthLimiter"/>) and their
/// deletion (<see cref="BacklogRemoval"/>).
/// </summary>
/// <remarks>A segment is a parent znode for up to 1,024 consecutive messages.</remarks>
public abstract class QueueLengthTests(ZooKeeperFixture zookeeper, int length) : IClassFixture<ZooKeeperFixture>
{
    private const int AtOnce = 100;
    private const int Consumers = 12;

    private static readonly TimeSpan s_lease = TimeSpan.FromMinutes(10);

    [Fact]
    public async Task Long_queue_is_delivered_in_order_by_an_instance_with_an_empty_cache()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        await FillAsync(one);
        var delivered = new List<int>();

        while (delivered.Count < length)
        {
            IReadOnlyList<LeasedMessage> messages = await two.Queues.DequeueAsync(
                "q",
                AtOnce,
                TimeSpan.Zero,
                s_lease,
                CancellationToken.None
            );
            Assert.NotEmpty(messages);
            delivered.AddRange(messages.Select(TestMessages.Number));
            // Acknowledge only the even messages. The odd ones stay leased and pile up at the head of the queue, where later dequeues must
            // not scan them again and again.
            await two.Queues.AckAsync(
                "q",
                [.. messages.Where(message => TestMessages.Number(message) % 2 == 0).Select(message => message.LeaseId)],
                CancellationToken.None
            );
        }

        Assert.Equal(Enumerable.Range(0, length), delivered);
        Assert.Empty(await two.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, CancellationToken.None));
        Assert.True((await one.Queues.GetAsync("q", CancellationToken.None)) is { Ready: 0 } state && state.Leased == length / 2);
    }

    [Fact]
    public async Task Long_queue_is_split_into_segments_of_at_most_1024_messages()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await FillAsync(instance);
        QueueTree tree = (await instance.Queue.TreeAsync())!.Value;

        NodeChildren segments = (await instance.Direct.GetChildrenAsync(tree.Folder(QueueFolder.Messages)))!;

        Assert.Equal((length + SegmentName.Size - 1) / SegmentName.Size, segments.Names.Count);
        foreach (string segment in segments.Names)
        {
            Assert.InRange(
                (await instance.Direct.ExistsAsync($"{tree.Folder(QueueFolder.Messages)}/{segment}"))!.Value.ChildCount,
                1,
                SegmentName.Size
            );
        }
    }

    [Fact]
    public async Task Sweep_deletes_an_empty_segment_only_after_all_its_numbers_are_used()
    {
        await using var server = new InMemoryTestServer(new EmbeddedStoreOptions { SweepInterval = TimeSpan.FromMilliseconds(100) });
        await using TestInstance instance = await TestInstance.StartAsync(server, chroot: "");
        await EnqueueAndAcknowledgeAsync(instance, SegmentName.Size - 1);
        QueueTree tree = (await instance.Queue.TreeAsync())!.Value;
        string[] current = ["messages/0-0", "deliveries/0-0", "leased/0-0", "retryable/0-0"];

        // ZooKeeper periodically deletes empty container znodes, and must not delete the empty segments with them. To know that this
        // cleanup has run, create an empty container and wait until it is gone.
        await instance.Direct.CreateAsync("/container", default, CreateMode.Container);
        await instance.Direct.CreateAsync("/container/child", default, CreateMode.Persistent);
        await instance.Direct.DeleteAsync("/container/child");
        await Eventually.TrueAsync("the container is gone", async () => await instance.Direct.ExistsAsync("/container") is null);
        await instance.Get<QueueSweep>().SweepAsync(CancellationToken.None);
        Assert.Equal(current.Order(), await SegmentsAsync());

        // These two messages take the last number of the first segment and the first number of the next.
        await EnqueueAndAcknowledgeAsync(instance, 2);
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(7), CancellationToken.None);
        await instance.Get<QueueSweep>().SweepAsync(CancellationToken.None);
        Assert.Equal(["deliveries/0-1", "leased/0-1", "messages/0-1", "retryable/0-1"], await SegmentsAsync());
        Assert.Equal(
            7,
            TestMessages.Number(Assert.Single(await instance.Queues.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, CancellationToken.None)))
        );

        async Task<IEnumerable<string>> SegmentsAsync()
        {
            var found = new List<string>();
            foreach (string shelf in Enum.GetValues<QueueFolder>().Select(tree.Folder))
            {
                found.AddRange(
                    (await instance.Direct.GetChildrenAsync(shelf))!.Names.Select(name => $"{shelf[(tree.Backlog.Length + 1)..]}/{name}")
                );
            }

            return found.Order();
        }
    }

    [Fact]
    public async Task Segment_deleted_directly_in_ZooKeeper_is_recreated()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        for (int round = 0; round < 3; round++)
        {
            await EnqueueAndAcknowledgeAsync(instance, 1);
            QueueTree tree = (await instance.Queue.TreeAsync())!.Value;
            foreach (QueueFolder shelf in new[] { QueueFolder.Messages, QueueFolder.Deliveries, QueueFolder.Leased, QueueFolder.Retryable })
            {
                await instance.Direct.DeleteAsync(tree.Segment(shelf, new SegmentName(0, 0)));
            }
        }
    }

    [Fact]
    public async Task Sweep_does_not_throw_on_a_queue_with_an_unreadable_tail()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await EnqueueAndAcknowledgeAsync(instance, 1);
        foreach (string data in new[] { "not ours", "null", "{\"next\":[]}", "{\"next\":null}" })
        {
            await instance.Direct.SetDataAsync((await instance.Queue.TreeAsync())!.Value.Tail, Encoding.ASCII.GetBytes(data), -1);
            await instance.Get<QueueSweep>().SweepAsync(CancellationToken.None);
        }
    }

    private static async Task EnqueueAndAcknowledgeAsync(TestInstance instance, int count)
    {
        for (int done = 0; done < count; done += 100)
        {
            int some = Math.Min(100, count - done);
            await instance.Queues.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(0, some)]), CancellationToken.None);
            IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync(
                "q",
                some,
                TimeSpan.Zero,
                s_lease,
                CancellationToken.None
            );
            Assert.Empty(
                await instance.Queues.NackAsync(
                    "q",
                    [.. messages.Select(message => message.LeaseId)],
                    TimeSpan.Zero,
                    CancellationToken.None
                )
            );
            for (int acknowledged = 0; acknowledged < some; acknowledged += messages.Count)
            {
                // Wait, because some of the messages may not be ready again yet.
                messages = await instance.Queues.DequeueAsync("q", some, TimeSpan.FromSeconds(20), s_lease, CancellationToken.None);
                Assert.NotEmpty(messages);
                Assert.Empty(await instance.Queues.AckAsync("q", [.. messages.Select(message => message.LeaseId)], CancellationToken.None));
            }
        }
    }

    [Fact]
    public async Task Consumers_on_three_instances_share_a_queue_and_get_every_message_once()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        await using TestInstance three = await TestInstance.StartAsync(zookeeper, one.Chroot);
        TestInstance[] instances = [one, two, three];
        await FillAsync(one);
        var delivered = new ConcurrentQueue<int>();

        async Task ConsumeAsync(int consumer)
        {
            QueueRecipe queues = instances[consumer % instances.Length].Queues;
            while (await queues.DequeueAsync("q", 5, TimeSpan.Zero, s_lease, CancellationToken.None) is { Count: > 0 } messages)
            {
                foreach (LeasedMessage message in messages)
                {
                    Assert.Equal(1, message.DeliveryCount);
                    delivered.Enqueue(TestMessages.Number(message));
                }

                Assert.Empty(await queues.AckAsync("q", [.. messages.Select(message => message.LeaseId)], CancellationToken.None));
            }
        }

        await Eventually.CompletesAsync(
            "the queue is empty",
            Task.WhenAll(Enumerable.Range(0, Consumers).Select(ConsumeAsync)),
            TimeSpan.FromMinutes(length / 1_000 + 1)
        );

        Assert.Equal(Enumerable.Range(0, length), delivered.Order());
    }

    [Fact]
    public async Task Maximum_length_is_exact_with_producers_on_two_instances()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        await one.Queues.SetAsync("q", new QueueSettings { MaxLength = 25 }, StateCondition.None, null, CancellationToken.None);

        bool[] taken = await Task.WhenAll(Enumerable.Range(0, 40).Select(i => TryEnqueueAsync((i % 2 == 0 ? one : two).Queues, i)));

        Assert.Equal(25, taken.Count(success => success));
        Assert.Equal(25, await one.Queue.CountAsync(QueueFolder.Messages));
    }

    /// <summary>
    /// An instance does not count the messages on every enqueue. It learns from the tail znode how many the other instance has enqueued
    /// since its last count.
    /// </summary>
    [Fact]
    public async Task Enqueues_of_another_instance_count_towards_the_maximum_length()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        await one.Queues.SetAsync("q", new QueueSettings { MaxLength = 10 }, StateCondition.None, null, CancellationToken.None);
        await one.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), CancellationToken.None);
        await two.Queues.EnqueueAsync("q", TestMessages.Bodies(3, 4, 5, 6, 7, 8), CancellationToken.None);

        await Assert.ThrowsAsync<QueueFullException>(() =>
            one.Queues.EnqueueAsync("q", TestMessages.Bodies(9, 10, 11), CancellationToken.None)
        );
        await one.Queues.EnqueueAsync("q", TestMessages.Bodies(9, 10), CancellationToken.None);
        await Assert.ThrowsAsync<QueueFullException>(() => two.Queues.EnqueueAsync("q", TestMessages.Bodies(11), CancellationToken.None));

        Assert.Equal(10, await one.Queue.CountAsync(QueueFolder.Messages));
    }

    [Fact]
    public async Task Redriven_dead_letters_count_towards_the_maximum_length()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Queues.SetAsync(
            "q",
            new QueueSettings { MaxLength = 3, MaxDeliveries = 1 },
            StateCondition.None,
            null,
            CancellationToken.None
        );
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2, 3), CancellationToken.None);
        IReadOnlyList<LeasedMessage> leased = await instance.Queues.DequeueAsync("q", 3, TimeSpan.Zero, s_lease, CancellationToken.None);
        Assert.Empty(
            await instance.Queues.NackAsync("q", [.. leased.Select(message => message.LeaseId)], TimeSpan.Zero, CancellationToken.None)
        );
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(4), CancellationToken.None);

        Assert.Equal(3, await instance.Queues.Messages.RedriveAsync("q", null, null, CancellationToken.None));

        await Assert.ThrowsAsync<QueueFullException>(() =>
            instance.Queues.EnqueueAsync("q", TestMessages.Bodies(5), CancellationToken.None)
        );
    }

    [Fact]
    public async Task Deleted_queue_leaves_no_znodes()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await FillAsync(instance);
        await instance.Queues.DequeueAsync("q", AtOnce, TimeSpan.Zero, s_lease, CancellationToken.None);

        Assert.Equal(RemoveResult.Removed, await instance.Queues.RemoveAsync("q", StateCondition.None, null, CancellationToken.None));

        await Eventually.TrueAsync("all is removed", async () =>
            (await instance.Direct.GetChildrenAsync("/lockservice/backlogs"))!.Names.Count == 0
        );
        Assert.Empty((await instance.Direct.GetChildrenAsync("/lockservice/queues"))!.Names);
    }

    [Fact]
    public async Task Sweep_finishes_the_deletion_of_a_queue_after_a_crash()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1, 2), CancellationToken.None);
        QueueTree tree = (await instance.Queue.TreeAsync())!.Value;
        await instance.Direct.CommitAsync(new Transaction().Delete(tree.Tail).Delete(tree.Pointer));

        await instance.Get<QueueSweep>().SweepAsync(CancellationToken.None);

        Assert.Empty((await instance.Direct.GetChildrenAsync("/lockservice/backlogs"))!.Names);
    }

    private static async Task<bool> TryEnqueueAsync(QueueRecipe queues, int number)
    {
        try
        {
            await queues.EnqueueAsync("q", TestMessages.Bodies(number), CancellationToken.None);
            return true;
        }
        catch (QueueFullException)
        {
            return false;
        }
    }

    private async Task FillAsync(TestInstance instance)
    {
        await instance.Queues.SetAsync("q", new QueueSettings { MaxLength = 1_000_000 }, StateCondition.None, null, CancellationToken.None);
        for (int i = 0; i < length; i += AtOnce)
        {
            await instance.Queues.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(i, AtOnce)]), CancellationToken.None);
        }
    }

    public sealed class ThreeSegments(ZooKeeperFixture zookeeper) : QueueLengthTests(zookeeper, 2_600);

    [Trait("Category", "Long")]
    public sealed class FullSize(ZooKeeperFixture zookeeper) : QueueLengthTests(zookeeper, 200_000);
}
