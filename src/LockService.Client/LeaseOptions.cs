using LockService.Contracts;

namespace LockService.Client;

/// <summary>The options that all leases share.</summary>
public abstract record LeaseOptions
{
    private static readonly Dictionary<string, string> s_none = [];

    /// <summary>
    /// How long the lease lasts without a successful renewal. A crashed holder blocks other clients for this long, and an outage of more
    /// than about half this time can lose the lease. Default 30 s, range 500 ms to 24 h.
    /// </summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromMilliseconds(LeaseLimits.DefaultTtlMs);

    /// <summary>
    /// How long to wait if the resource is taken, from 0 to <see cref="Timeout.InfiniteTimeSpan"/>. Outages are retried until the wait ends.
    /// Default: null, with which an acquire or a campaign waits without a limit, and its <c>Try</c> form does not wait.
    /// </summary>
    /// <remarks>If this is null, a wait for a lock or permits logs a warning after 10 s, at most once a minute for each client.</remarks>
    public TimeSpan? Wait { get; init; }

    /// <summary>
    /// How long before the lease can expire <see cref="LeaseHandle.Lost"/> is cancelled, to give the work time to stop. Default: a fifth of
    /// <see cref="Ttl"/>. Range 0 to half of the TTL.
    /// </summary>
    public TimeSpan? Margin { get; init; }

    /// <summary>
    /// Key-value pairs that other clients can read from the resource's state. Ignored by elections and groups. Default: none.
    /// </summary>
    public IReadOnlyDictionary<string, string> Metadata { get; init; } = s_none;

    internal TimeSpan MarginOrDefault => Margin ?? (Ttl / 5);

    /// <summary>Replaces a null <see cref="Wait"/>, except in a <c>Try</c> form.</summary>
    internal virtual TimeSpan DefaultWait => Timeout.InfiniteTimeSpan;

    internal void ThrowIfInvalid()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Ttl, TimeSpan.FromMilliseconds(LeaseLimits.MinTtlMs));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Ttl, TimeSpan.FromMilliseconds(LeaseLimits.MaxTtlMs));
        ArgumentOutOfRangeException.ThrowIfLessThan(MarginOrDefault, TimeSpan.Zero, nameof(Margin));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MarginOrDefault, Ttl / 2, nameof(Margin));
        if (Wait is { } wait && wait != Timeout.InfiniteTimeSpan)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero, nameof(Wait));
        }
    }
}
