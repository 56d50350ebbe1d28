using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Store.Commit;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Tests that small requests are not combined into a write that has to wait for the <see cref="RequestSizeLimit"/>.</summary>
public sealed class UnmeasuredRequestLimitTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private const int SafeBytes = RequestSizeLimit.SafeBytes;

    [Fact]
    public async Task First_write_of_many_dequeues_needs_no_measurement()
    {
        await using TestInstance producer = await TestInstance.StartAsync(zookeeper);
        await using TestInstance consumer = await TestInstance.StartAsync(zookeeper, producer.Chroot);
        for (int i = 0; i < 4; i++)
        {
            await producer.Queues.EnqueueAsync("q", TestMessages.Bodies(new int[100]), default);
        }

        int[] sizes = await SendTogetherAsync(consumer, _ => NumbersAsync(consumer.Queues, max: 10));

        Assert.InRange(sizes.First(size => size > SafeBytes / 4), 0, SafeBytes);
    }

    [Fact]
    public async Task First_write_of_many_enqueues_needs_no_measurement()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);

        int[] sizes = await SendTogetherAsync(instance, _ => PutAsync(instance.Queues, new NewMessage(new byte[5_000])));

        Assert.InRange(sizes.First(size => size > SafeBytes / 2), 0, SafeBytes);
    }

    [Fact]
    public async Task First_batch_of_many_writes_needs_no_measurement()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);

        int[] sizes = await SendTogetherAsync(instance, i =>
            instance.CommitAsync(new AtomicWrite($"/{i}").Create($"/{i}", new byte[20_000], CreateMode.Persistent))
        );

        // A batch of three.
        Assert.Contains(sizes, size => size is > 60_000 and <= SafeBytes);
    }

    /// <summary>Starts 40 requests before any of them can finish, and returns the sizes of the instance's transactions.</summary>
    private static async Task<int[]> SendTogetherAsync(TestInstance instance, Func<int, Task> send)
    {
        instance.Proxy.Stall(ProxyDirections.ToClient);
        Task[] requests = [.. Enumerable.Range(0, 40).Select(send)];
        instance.Proxy.Resume();
        await Task.WhenAll(requests);
        return [.. instance.Proxy.Requests.Where(request => request.Kind == RequestKind.Multi).Select(request => request.Bytes)];
    }
}
