namespace LockService.Benchmarks.Rows;

/// <summary>All rows, in the order of the table.</summary>
internal static class AllRows
{
    internal static IReadOnlyList<Row> Table { get; } =
    [
        LockRows.Uncontended,
        LockRows.Inside,
        LockRows.Alone,
        LockRows.Hot,
        LockRows.HotInside,
        LockRows.VeryHot,
        SemaphoreRows.Uncontended,
        CounterRows.Hot,
        CounterRows.Many,
        RateLimitRows.Hot,
        ConfigRows.Writes,
        ConfigRows.WritesInside,
        ConfigRows.Reads,
        TransactionRows.Four,
        QueueRows.Cycles,
        QueueRows.Full,
        LockRows.Renewals,
        LockRows.Audited,
        .. SocketRows.All,
    ];

    internal static IReadOnlyList<OwnRow> Own { get; } = [MemoryRow.Row, HoldingRow.Row, GroupRow.Row, WatchingRow.Row, StartRow.Row];

    /// <summary>What <c>--rows targets</c> stands for: the figures that the project is measured by, and those of the README.</summary>
    internal static string[] Targets { get; } = ["locks", "inside", "alone", "socket", "socket-counter", "config-inside", "start"];

    /// <summary>Those with these keys, or the default ones if there are none.</summary>
    /// <exception cref="ArgumentException">There is no such row.</exception>
    internal static IReadOnlyList<Row> Choose(IReadOnlyCollection<string> keys)
    {
        string[] known = [.. Table.Select(row => row.Key), .. Own.Select(row => row.Key)];
        if (keys.FirstOrDefault(key => !known.Contains(key)) is { } unknown)
        {
            throw new ArgumentException($"There is no row '{unknown}'. Rows: {string.Join(", ", known)}.");
        }

        return [.. Table.Where(row => keys.Count > 0 ? keys.Contains(row.Key) : row.IsDefault)];
    }
}
