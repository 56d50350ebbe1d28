using System.Runtime.CompilerServices;
using LockService.Recipes.Queueing;
using LockService.Recipes.Queueing.Backlog;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>A window of the test's own: what the instance does to the queue it knows only when it is told, like that of another instance.</summary>
public sealed class ReadyWindowTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public async Task A_return_that_is_heard_of_after_it_was_read_hides_no_return_of_another_instance()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Queues.EnqueueAsync("q", QueueTests.Bodies(1, 2), default);
        IReadOnlyList<LeasedMessage> leased = await instance.Queues.DequeueAsync("q", 2, TimeSpan.Zero, TimeSpan.FromMinutes(5), default);
        await instance.Queues.NackAsync("q", [leased[0].LeaseId], TimeSpan.Zero, null, default);
        ReadyWindow window = await OpenAsync(instance);
        QueueTree tree = window.Tail!.Tree;

        window.Returned(tree.Life, [], [], (await instance.Direct.ExistsAsync(tree.Returns))!.Value.ModifiedZxid);
        MessageName first = Assert.Single(await TakeAsync(instance, window)).Name;
        await instance.Queues.NackAsync("q", [leased[1].LeaseId], TimeSpan.Zero, null, default);
        await window.RefreshAsync(instance.Sessions.Current, latest: true, default);

        Assert.Contains(await TakeAsync(instance, window), message => message.Name != first);
    }

    [Fact]
    public async Task Bodies_are_not_kept_for_callers_that_do_not_come()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Queues.EnqueueAsync("q", QueueTests.Bodies(1), default);
        ReadyWindow window = await OpenAsync(instance);

        WeakReference[] bodies = [.. Enumerable.Range(1, 100).Select(number => Enqueued(window, number))];
        GC.Collect();

        Assert.InRange(bodies.Count(body => body.IsAlive), 0, 16);
        GC.KeepAlive(window);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference Enqueued(ReadyWindow window, int number)
    {
        byte[] body = new byte[256 * 1024];
        window.Enqueued(window.Tail!.Tree.Life, [new EnqueuedMessage(new MessageName(0, number, 0), body, null, TimeSpan.Zero, null)], 0);
        return new WeakReference(body);
    }

    private static async Task<ReadyWindow> OpenAsync(TestInstance instance)
    {
        var window = new ReadyWindow(new KnownQueue("q", instance.QueueServices), instance.QueueServices);
        Assert.True(await window.RefreshAsync(instance.Sessions.Current, latest: true, default));
        return window;
    }

    private static async Task<List<ReadyMessage>> TakeAsync(TestInstance instance, ReadyWindow window)
    {
        List<ReadyMessage> taken = window.Take(9, [], out int? toLoad);
        while (toLoad is { } priority)
        {
            Assert.True(await window.LoadAsync(instance.Sessions.Current, priority, default));
            taken.AddRange(window.Take(9, [], out toLoad));
        }

        return taken;
    }
}
