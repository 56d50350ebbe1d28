namespace LockService.EmbeddedStore;

/// <summary>Settings of an <see cref="EmbeddedServer"/>.</summary>
public sealed record EmbeddedStoreOptions
{
    private const long Mebibyte = 1024 * 1024;
    private const long MaxBytesCeiling = 16 * 1024 * Mebibyte;

    /// <summary>The data directory, which is created if it is missing. Default: null, which keeps all data in memory only.</summary>
    public string? Directory { get; init; }

    /// <summary>
    /// The loopback TCP port for ZooKeeper clients, from 0 to 65,535. 0 picks a free port. Default: null, for no TCP listener. Any local
    /// process can connect and change every znode that no ACL protects.
    /// </summary>
    public int? Port { get; init; }

    /// <summary>
    /// The approximate memory limit for all znodes, in bytes, from 1 MiB to 16 GiB. At the limit, writes that add data fail with
    /// <c>QuotaExceeded</c>. The database file may grow to four times this size. Default: a third of the memory available to the process,
    /// which is the machine's physical memory, 75% of a container's memory limit, or the configured heap limit.
    /// </summary>
    public long MaxBytes { get; init; } = DefaultMaxBytes(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>The shortest session timeout that the server grants, from 100 ms to 10 min. Default: 1 s.</summary>
    public TimeSpan MinSessionTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest session timeout that the server grants, from 1 s to 1 h. Default: 10 min.</summary>
    public TimeSpan MaxSessionTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// How often empty containers and expired TTL znodes are deleted, from 100 ms to 1 h. Default: 60 s, as in ZooKeeper.
    /// </summary>
    public TimeSpan SweepInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns a third of the available memory, rounded down to whole MiB and clamped to the range of <see cref="MaxBytes"/>. The other two
    /// thirds are left for the hosting service's caches and indexes, for requests in flight, and for garbage between collections.
    /// </summary>
    internal static long DefaultMaxBytes(long availableBytes) =>
        Math.Clamp(availableBytes / 3 / Mebibyte * Mebibyte, Mebibyte, MaxBytesCeiling);

    internal void ThrowIfInvalid()
    {
        ThrowIfOutside(Port ?? 0, 0, 65_535, nameof(Port));
        ThrowIfOutside(MaxBytes, Mebibyte, MaxBytesCeiling, nameof(MaxBytes));
        ThrowIfOutside(MinSessionTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(10), nameof(MinSessionTimeout));
        ThrowIfOutside(MaxSessionTimeout, TimeSpan.FromSeconds(1), TimeSpan.FromHours(1), nameof(MaxSessionTimeout));
        ThrowIfOutside(SweepInterval, TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1), nameof(SweepInterval));
        if (MinSessionTimeout > MaxSessionTimeout)
        {
            throw new ArgumentOutOfRangeException(
                nameof(MinSessionTimeout),
                MinSessionTimeout,
                $"{nameof(MinSessionTimeout)} must not exceed {nameof(MaxSessionTimeout)}."
            );
        }
    }

    private static void ThrowIfOutside<T>(T value, T min, T max, string name)
        where T : IComparable<T>
    {
        if (value.CompareTo(min) < 0 || value.CompareTo(max) > 0)
        {
            throw new ArgumentOutOfRangeException(name, value, $"{name} must be between {min} and {max}.");
        }
    }
}
