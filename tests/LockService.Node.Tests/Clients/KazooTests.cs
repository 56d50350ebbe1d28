using System.Text.Json;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Node.Tests.Clients;

/// <summary>Two clients of kazoo on the node, each in a process of its own.</summary>
public sealed class KazooTests(ZooKeeperFixture node) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private readonly Kazoo _one = new(ConnectString.Parse(node.Server.ConnectString));
    private readonly Kazoo _two = new(ConnectString.Parse(node.Server.ConnectString));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
    }

    [Fact]
    public async Task A_lock_has_one_holder()
    {
        await EvaluateOnBothAsync("len((lock := zk.Lock('/lock', 'me'),))");
        Assert.True((await _one.EvaluateAsync("lock.acquire(timeout=25)")).GetBoolean());
        Assert.False((await _two.EvaluateAsync("lock.acquire(blocking=False)")).GetBoolean());
        Task<JsonElement> waiting = _two.EvaluateAsync("lock.acquire(timeout=25)");
        await Eventually.TrueAsync("the second waits", async () => (await _one.EvaluateAsync("len(lock.contenders())")).GetInt32() == 2);

        await _one.EvaluateAsync("lock.release()");

        Assert.True((await waiting).GetBoolean());
    }

    [Fact]
    public async Task A_lock_is_free_when_its_holder_has_died()
    {
        var dying = new Kazoo(ConnectString.Parse(node.Server.ConnectString));
        await dying.EvaluateAsync("zk.Lock('/died', 'dying').acquire(timeout=25)");

        dying.Kill();

        Assert.True((await _one.EvaluateAsync("zk.Lock('/died', 'heir').acquire(timeout=25)")).GetBoolean());
        await dying.DisposeAsync();
    }

    [Fact]
    public async Task A_counter_counts_everybody()
    {
        await EvaluateOnBothAsync("len([(counter := zk.Counter('/counter')).__add__(1) for _ in range(50)])");

        Assert.Equal(100, (await _one.EvaluateAsync("zk.Counter('/counter').value")).GetInt32());
    }

    [Fact]
    public async Task Queues_deliver_in_their_order()
    {
        await _one.EvaluateAsync("len([zk.Queue('/queue').put(b'%d' % i) for i in range(9)])");
        await _one.EvaluateAsync("len([zk.LockingQueue('/locking').put(b'%d' % i) for i in range(9)])");

        Assert.Equal("012345678", (await _two.EvaluateAsync("b''.join([zk.Queue('/queue').get() for _ in range(9)])")).GetString());
        Assert.Equal(
            "012345678",
            (
                await _two.EvaluateAsync(
                    "b''.join([(queue := zk.LockingQueue('/locking')).get(5) + (b'' if queue.consume() else b'?') for _ in range(9)])"
                )
            ).GetString()
        );
    }

    [Fact]
    public async Task Watchers_hear_of_children()
    {
        await _one.EvaluateAsync("zk.create('/watched')");
        await _one.EvaluateAsync("str(zk.ChildrenWatch('/watched', lambda children: seen.append(sorted(children))))");

        await _two.EvaluateAsync("zk.create('/watched/child')");

        await Eventually.TrueAsync("the child is seen", async () =>
            (await _one.EvaluateAsync("seen")).GetRawText() == """[[], ["child"]]"""
        );
    }

    private Task<JsonElement[]> EvaluateOnBothAsync(string expression) =>
        Task.WhenAll(_one.EvaluateAsync(expression), _two.EvaluateAsync(expression));
}
