namespace LockService.Contracts;

/// <summary>Limits and defaults shared by the requests that grant or renew leases.</summary>
public static class LeaseLimits
{
    /// <summary>
    /// The minimum TTL. With less, a garbage collection pause or a TCP retransmission could expire the lease of a healthy holder.
    /// </summary>
    public const long MinTtlMs = 500;

    /// <summary>The maximum TTL, one day. A holder that crashes blocks the resource for up to its TTL.</summary>
    public const long MaxTtlMs = 86_400_000;

    /// <summary>The TTL used if the request does not specify one.</summary>
    public const long DefaultTtlMs = 30_000;

    /// <summary>The maximum wait, ten minutes. Few proxies keep a request open for longer.</summary>
    public const long MaxWaitMs = 600_000;

    /// <summary>The maximum lock delay, ten minutes. During the delay the lock cannot be acquired unless it is force-released.</summary>
    public const long MaxLockDelayMs = 600_000;
}
