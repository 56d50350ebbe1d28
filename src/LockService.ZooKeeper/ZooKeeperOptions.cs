namespace LockService.ZooKeeper;

/// <summary>Settings of a <see cref="ZooKeeperClient"/>.</summary>
public sealed record ZooKeeperOptions
{
    /// <summary>The default of ZooKeeper's <c>jute.maxbuffer</c>, the size of the largest request that a server accepts.</summary>
    public const int DefaultMaxRequestBytes = 1_048_575;

    /// <summary>
    /// The servers, as <c>host:port,host:port/chroot</c>. The port defaults to 2181, and IPv6 addresses are written as <c>[::1]:2181</c>.
    /// The chroot znode is not created automatically.
    /// </summary>
    public required ConnectString Servers { get; init; }

    /// <summary>
    /// The session timeout to request. Default 10 s, range 1 s to 10 min. The server clamps it, by default to between 2 and 20 times its
    /// <c>tickTime</c>. With a short timeout, a garbage collection pause or a leader election can expire the session. With a long one, the
    /// ephemeral znodes of a crashed process remain longer.
    /// </summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long to wait for the reply to a sent request, even if the server still replies to pings. After that the connection is dropped
    /// and the outcome is unknown. Default 10 s, range 100 ms to 10 min.
    /// </summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The maximum number of sent requests that await a reply; further requests are queued. Default 1,000, range 1 to 100,000. ZooKeeper
    /// stops reading from its sockets at <c>globalOutstandingLimit</c> (1,000 by default), which would also delay pings.
    /// </summary>
    public int MaxInFlight { get; init; } = 1_000;

    /// <summary>
    /// The maximum number of unsent requests; further requests fail with <see cref="RequestNotSentException"/>. This bounds memory use
    /// during an outage. Default 100,000, range 1 to 10,000,000.
    /// </summary>
    public int MaxQueued { get; init; } = 100_000;

    /// <summary>
    /// The maximum size of a request in bytes; a larger request fails without being sent. Default 1,048,575 (the default of
    /// <c>jute.maxbuffer</c>), range 1 KiB to 64 MiB. Do not exceed the servers' limit: they close the connection on an oversized request.
    /// </summary>
    public int MaxRequestBytes { get; init; } = DefaultMaxRequestBytes;

    /// <summary>
    /// Size of the largest reply in bytes; a larger one breaks the connection. Default 64 MiB, range 1 KiB to 1 GiB. Servers do not
    /// limit what they send: a long child list may exceed their own request limit.
    /// </summary>
    public int MaxReplyBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// Opens a connection to an in-process server instead of connecting to <see cref="Servers"/>. Reads on the stream must block, and must
    /// be interrupted when another thread disposes of it. Default: none.
    /// </summary>
    public Func<Stream>? InProcess { get; init; }

    /// <summary>The TLS settings. Default: none, which means plaintext connections.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>The credentials to present in addition to any TLS client certificate. Default: none.</summary>
    public CredentialOptions Credentials { get; init; } = new();

    /// <summary>
    /// The ACL for znodes that are created without an explicit ACL. Default: <see cref="Acl.Open"/>. A znode does not inherit its parent's
    /// ACL.
    /// </summary>
    public IReadOnlyList<Acl> NewNodeAcl { get; init; } = Acl.Open;

    /// <summary>
    /// The top of the subtree that belongs to this application. Default: <c>/</c>. The client does not enforce it. Code that creates
    /// missing ancestors asks <see cref="ZooKeeperClient.Owns"/>, so that it does not lock other applications out of a shared znode.
    /// </summary>
    public string OwnedPath { get; init; } = "/";

    /// <summary>Keeps the client away from a server that has left its ensemble. Default: none, so any server is accepted.</summary>
    public EnsemblePin? Pin { get; init; }

    /// <summary>The time source for timeouts and timestamps. Default: the system clock.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Resolves the servers' host names. Tests replace it.</summary>
    internal NameResolver Names { get; init; } = NameResolver.Shared;

    internal void ThrowIfInvalid()
    {
        NodePath.ThrowIfInvalid(OwnedPath);
        ThrowIfOutside(SessionTimeout, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10), nameof(SessionTimeout));
        ThrowIfOutside(RequestTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(10), nameof(RequestTimeout));
        ThrowIfOutside(MaxInFlight, 1, 100_000, nameof(MaxInFlight));
        ThrowIfOutside(MaxQueued, 1, 10_000_000, nameof(MaxQueued));
        ThrowIfOutside(MaxRequestBytes, 1024, 64 * 1024 * 1024, nameof(MaxRequestBytes));
        ThrowIfOutside(MaxReplyBytes, 1024, 1024 * 1024 * 1024, nameof(MaxReplyBytes));
        Tls?.ThrowIfInvalid();
        Credentials.ThrowIfInvalid(Tls is not null);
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
