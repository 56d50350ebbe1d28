using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Load;

namespace LockService.Benchmarks.Rows;

/// <summary>What goes through one socket, beside Redis with 64 connections.</summary>
internal static class SocketRows
{
    private const int Connections = 64;

    internal static IReadOnlyList<Row> All { get; } =
    [
        new("socket", "lock cycles/s through a socket, embedded store, 64 at once", async site =>
            [
                new(await site.SocketInsideAsync(LockRows.OwnLocks())),
                new(await site.RedisAsync("Redis, SET NX PX + DEL", Numbers.Select(i => new RedisLockCycle($"own-{i}"))), Target: 1),
                new(await site.InsideAsync(LockRows.OwnLocks(), "the same over HTTP")),
            ]
        ),
        new("socket-counter", "increments/s of one counter through a socket, embedded store, 64 at once", async site =>
            [
                new(await site.SocketInsideAsync(OneCounter())),
                new(await site.RedisAsync("Redis, INCR", Numbers.Select(_ => new RedisIncrements("hot"))), Target: 1.5),
                new(await site.InsideAsync(OneCounter(), "the same over HTTP")),
            ]
        ),
        new("socket-zookeeper", "lock cycles/s through a socket, on ZooKeeper, 64 at once", async site =>
            [
                new(await site.SocketAsync(LockRows.OwnLocks())),
                new(await site.RedisAsync("Redis, SET NX PX + DEL", Numbers.Select(i => new RedisLockCycle($"own-{i}"))), Target: 0.6),
            ]
        ),
        new("socket-counter-zookeeper", "increments/s of one counter through a socket, on ZooKeeper, 64 at once", async site =>
            [
                new(await site.SocketAsync(OneCounter())),
                new(await site.RedisAsync("Redis, INCR", Numbers.Select(_ => new RedisIncrements("hot"))), Target: 1.5),
            ]
        ),
    ];

    private static IEnumerable<int> Numbers => Enumerable.Range(0, Connections);

    internal static IEnumerable<Conversation> OneCounter() => Numbers.Select(_ => new Increments(["hot"]));
}
