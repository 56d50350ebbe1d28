using LockService.Benchmarks.Contenders;
using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Load;

namespace LockService.Benchmarks.Rows;

/// <summary>The service beside another version of itself: what a change costs.</summary>
internal static class VersionRows
{
    /// <summary>Two versions that are the same differ by as much from run to run.</summary>
    private const double Noise = 0.97;

    private const int Connections = 64;

    private static readonly (string Key, string Title, Func<Site, Task<IContender>> StartAsync)[] s_all =
    [
        ("locks", "lock cycles/s", site => site.ServiceAsync(LockRows.OwnLocks())),
        ("locks-embedded", "lock cycles/s, embedded store", site => site.InsideAsync(LockRows.OwnLocks())),
        ("locks-socket", "lock cycles/s through one socket, embedded store", site => site.SocketInsideAsync(LockRows.OwnLocks())),
        ("alone", "lock cycles/s of one caller", site => site.ServiceAsync([new LockCycle("alone", 0)])),
        ("alone-embedded", "lock cycles/s of one caller, embedded store", site => site.InsideAsync([new LockCycle("alone", 0)])),
        ("handover", "hand-overs/s of one lock, 16 waiters", site => site.ServiceAsync(LockRows.Contending(16))),
        ("handover-embedded", "hand-overs/s of one lock, 16 waiters, embedded store", site => site.InsideAsync(LockRows.Contending(16))),
        ("handover-many", "hand-overs/s of 16 locks, 4 waiters each", site =>
            site.ServiceAsync(Each(i => new LockCycle($"shared-{i / 4}", 60_000)))
        ),
        ("semaphores", "semaphore cycles/s", site => site.ServiceAsync(Each(i => new SemaphoreCycle($"own-{i}", limit: 5)))),
        ("renew", "renewals/s", site => site.ServiceAsync(Each(i => new Renewals($"renewed-{i}")))),
        ("counter", "increments/s of one counter", site => site.ServiceAsync(SocketRows.OneCounter())),
        ("counter-many", "increments/s of 16 counters, 4 callers each", site =>
            site.ServiceAsync(Each(i => new Increments([$"shared-{i / 4}"])))
        ),
        ("config", "configuration writes/s", site => site.ServiceAsync(Each(ConfigRows.Writing))),
        ("transactions", "transactions/s of four operations", site => site.ServiceAsync(Each(TransactionRows.FourOf))),
        ("queue", "queue cycles/s", site => site.ServiceAsync(QueueRows.Cycling("short"))),
    ];

    /// <param name="keys">Keys of rows; none for all.</param>
    /// <param name="assembly">The program of the other version.</param>
    /// <exception cref="ArgumentException">There is no such row.</exception>
    internal static IReadOnlyList<Row> Choose(IReadOnlyCollection<string> keys, string assembly)
    {
        if (keys.FirstOrDefault(key => !s_all.Any(row => row.Key == key)) is { } unknown)
        {
            throw new ArgumentException(
                $"There is no row '{unknown}' between versions. Rows: {string.Join(", ", s_all.Select(row => row.Key))}."
            );
        }

        return
        [
            .. s_all
                .Where(row => keys.Count == 0 || keys.Contains(row.Key))
                .Select(row => new Row(row.Key, row.Title, async site =>
                    [
                        new(await row.StartAsync(site)),
                        new(await row.StartAsync(await site.OtherVersionAsync(assembly)), Target: Noise) { Name = "the other version" },
                    ]
                )),
        ];
    }

    private static IEnumerable<Conversation> Each(Func<int, Conversation> conversation) =>
        Enumerable.Range(0, Connections).Select(conversation);
}
