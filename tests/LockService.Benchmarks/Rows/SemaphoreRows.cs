using LockService.Benchmarks.Conversations;

namespace LockService.Benchmarks.Rows;

/// <summary>Semaphores beside locks.</summary>
internal static class SemaphoreRows
{
    private const int Connections = 64;

    internal static Row Uncontended { get; } =
        new("semaphores", "semaphore cycles/s (acquire, release), 64 connections with a semaphore each", async site =>
            [
                new(await site.ServiceAsync(Enumerable.Range(0, Connections).Select(i => new SemaphoreCycle($"own-{i}", limit: 5)))),
                new(await site.ServiceAsync(LockRows.OwnLocks(), "service, lock cycles/s"), Target: 0.7),
                new(
                    await site.ServiceAsync(
                        Enumerable.Range(0, Connections).Select(_ => new SemaphoreCycle("shared", limit: 1_000)),
                        "service, all on one semaphore"
                    )
                ),
            ]
        );
}
