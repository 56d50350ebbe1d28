using LockService.Benchmarks.Contenders;
using LockService.Benchmarks.Conversations;

namespace LockService.Benchmarks.Rows;

/// <summary>Locks that nobody else wants, and locks that everybody wants.</summary>
internal static class LockRows
{
    private const int Connections = 64;
    private const int WaitMs = 60_000;

    internal static Row Uncontended { get; } =
        new("locks", "lock cycles/s (acquire, release), 64 connections with a lock each", async site =>
            [
                new(await site.ServiceAsync(OwnLocks())),
                new(
                    await site.EtcdAsync("etcd JSON gateway, lock + unlock", Connections, (i, lease) =>
                        new EtcdLockCycle($"own-{i}", lease)
                    ),
                    Target: 3
                ),
                new(
                    await site.EtcdAsync("etcd JSON gateway, bare put-if-absent + delete", Connections, (i, lease) =>
                        new EtcdKeyCycle($"key-{i}", lease)
                    )
                ),
                new(new ClientContender("Curator InterProcessMutex, 64 threads", await site.CuratorAsync(), "own-lock 64"), Target: 4),
                new(await site.BareKestrelAsync(OwnLocks())) { CpuLimit = 3 },
            ]
        );

    internal static Row Inside { get; } =
        new("inside", "lock cycles/s without an ensemble, 64 connections with a lock each", async site =>
            [
                new(await site.InsideAsync(OwnLocks())),
                new(await site.ServiceAsync(OwnLocks(), "service on ZooKeeper"), Target: 1.4),
                new(
                    await site.EtcdAsync("etcd JSON gateway, lock + unlock", Connections, (i, lease) =>
                        new EtcdLockCycle($"own-{i}", lease)
                    ),
                    Target: 5
                ),
                new(await site.ConsulAsync(Connections), Target: 5),
            ]
        );

    internal static Row Alone { get; } =
        new("alone", "lock cycles/s of one caller, embedded store", async site =>
            [
                new(await site.InsideAsync([new LockCycle("alone", 0)])),
                new(
                    await site.EtcdAsync("etcd JSON gateway, lock + unlock", 1, (_, lease) => new EtcdLockCycle("alone", lease)),
                    Target: 1
                ),
                new(await site.RedisAsync("Redis, SET NX PX + DEL", [new RedisLockCycle("alone")]), Target: 1),
            ]
        );

    internal static Row Audited { get; } =
        new("audit", "lock cycles/s without an ensemble, with a line of the audit for each request", async site =>
            [
                new(await site.InsideAsync(OwnLocks())),
                new(await site.InsideAsync(OwnLocks(), "no audit", "--Logging:LogLevel:LockService.Audit=None"), Target: 0.97)
                {
                    CpuLimit = 1.03,
                },
            ]
        )
        {
            IsDefault = false,
        };

    internal static Row Hot { get; } = HandOvers("handover", 16, target: 3);

    internal static Row VeryHot { get; } = HandOvers("handover100", 100, target: null);

    internal static Row HotInside { get; } =
        new("handover-inside", "hand-overs/s of one lock, embedded store, 16 waiters", async site =>
            [new(await site.InsideAsync(Contending(16))), new(await CuratorAsync(site, 16), Target: 2)]
        );

    internal static Row Renewals { get; } =
        new("renew", "renewals/s, 64 connections with a lease each", async site =>
            [
                new(await site.ServiceAsync(Enumerable.Range(0, Connections).Select(i => new Renewals($"renewed-{i}")))),
                new(await site.ServiceAsync(OwnLocks(), "service, lock cycles/s (two requests each)")),
            ]
        )
        {
            IsDefault = false,
        };

    /// <summary>Each connection with a lock of its own.</summary>
    internal static IEnumerable<LockCycle> OwnLocks() => Enumerable.Range(0, Connections).Select(i => new LockCycle($"own-{i}", 0));

    private static Row HandOvers(string key, int waiters, double? target) =>
        new(key, $"hand-overs/s of one lock, {waiters} waiters", async site =>
            [new(await site.ServiceAsync(Contending(waiters))), new(await CuratorAsync(site, waiters), target)]
        );

    internal static IEnumerable<LockCycle> Contending(int waiters) =>
        Enumerable.Range(0, waiters).Select(_ => new LockCycle($"hot-{waiters}", WaitMs));

    private static async Task<IContender> CuratorAsync(Site site, int threads) =>
        new ClientContender($"Curator InterProcessMutex, {threads} threads", await site.CuratorAsync(), $"hot-lock {threads}");
}
