namespace LockService.Node;

/// <summary>Settings of a <see cref="ZooKeeperNode"/>.</summary>
public sealed record NodeOptions
{
    /// <summary>
    /// The directory that keeps everything; it is made when missing. Default: none, and everything is gone when the process ends, which only tests want.
    /// </summary>
    public string? Directory { get; init; }

    /// <summary>
    /// The port at which ZooKeeper's own clients are served, at the loopback only. Default: none. 0 takes a free one; range 0 to 65,535. Whoever can
    /// reach the port can change everything, as with a ZooKeeper without access lists.
    /// </summary>
    public int? Port { get; init; }

    /// <summary>
    /// What all nodes may take in memory. Default 256 MiB, range 1 MiB to 16 GiB. Beyond it creations are refused; deletions are not. The file on
    /// disk may grow to four times that.
    /// </summary>
    public long MaxBytes { get; init; } = 256L * 1024 * 1024;

    /// <summary>
    /// The user whom no access control list keeps out, as in ZooKeeper's <c>superDigest</c>: the name, a colon, and the SHA-1 of <c>name:password</c> in Base64.
    /// Default: none.
    /// </summary>
    public string? SuperDigest { get; init; }

    /// <summary>The shortest session timeout that a client gets. Default 1 s, range 100 ms to 10 min.</summary>
    public TimeSpan MinSessionTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest session timeout that a client gets. Default 10 min, range 1 s to 1 h. Ephemeral nodes of a dead client stay that long.</summary>
    public TimeSpan MaxSessionTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// How often empty containers and nodes whose time to live is over are looked for. Default 60 s, as ZooKeeper does; range 100 ms to 1 h.
    /// </summary>
    public TimeSpan SweepInterval { get; init; } = TimeSpan.FromMinutes(1);

    internal void ThrowIfInvalid()
    {
        ThrowIfOutside(Port ?? 0, 0, 65_535, nameof(Port));
        ThrowIfOutside(MaxBytes, 1024 * 1024, 16L * 1024 * 1024 * 1024, nameof(MaxBytes));
        ThrowIfOutside(MinSessionTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(10), nameof(MinSessionTimeout));
        ThrowIfOutside(MaxSessionTimeout, TimeSpan.FromSeconds(1), TimeSpan.FromHours(1), nameof(MaxSessionTimeout));
        ThrowIfOutside(SweepInterval, TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1), nameof(SweepInterval));
        if (MinSessionTimeout > MaxSessionTimeout)
        {
            throw new ArgumentOutOfRangeException(
                nameof(MinSessionTimeout),
                MinSessionTimeout,
                $"{nameof(MinSessionTimeout)} is above {nameof(MaxSessionTimeout)}."
            );
        }
    }

    private static void ThrowIfOutside<T>(T value, T least, T most, string name)
        where T : IComparable<T>
    {
        if (value.CompareTo(least) < 0 || value.CompareTo(most) > 0)
        {
            throw new ArgumentOutOfRangeException(name, value, $"{name} must be between {least} and {most}.");
        }
    }
}
