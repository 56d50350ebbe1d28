namespace LockService.ZooKeeper;

/// <summary>
/// TLS settings. The client offers TLS 1.2 and 1.3; ZooKeeper supports 1.3 since 3.9.2. The server's certificate chain and host name are
/// always verified; verification cannot be disabled, and the client never falls back to plaintext.
/// </summary>
public sealed record TlsOptions
{
    /// <summary>
    /// A PEM file of the only certificate authorities to trust. Each is a trust anchor, whether it is a root or an intermediate. Default:
    /// the operating system's trust store. The file is re-read for every connection, so it can be replaced at run time.
    /// </summary>
    public string? AuthorityFile { get; init; }

    /// <summary>
    /// A PEM file with the client certificate, which identifies this client in the <c>x509</c> ACL scheme, followed by any intermediates.
    /// Default: none, which servers accept only with <c>ssl.clientAuth=none</c> or <c>want</c>. The file is re-read for every connection,
    /// so it can be rotated without ending the session. Connection attempts fail while it is unreadable or does not match
    /// <see cref="ClientKeyFile"/>.
    /// </summary>
    public string? ClientCertificateFile { get; init; }

    /// <summary>A PEM file with the unencrypted private key. Default: the key is read from <see cref="ClientCertificateFile"/>.</summary>
    public string? ClientKeyFile { get; init; }

    /// <summary>
    /// The host name that every server's certificate must match. Default: each server's name or address in the connect string.
    /// </summary>
    public string? ServerName { get; init; }

    /// <summary>
    /// Reads the certificate files once and throws if one is unusable. Call it at start-up to detect configuration errors: the client does
    /// not throw for an unusable file but keeps retrying, because the file can be replaced at any time.
    /// </summary>
    /// <returns>When the client certificate expires, or null if there is none.</returns>
    /// <exception cref="IOException">
    /// A file is missing or invalid, the key is encrypted, or the client certificate has expired. The message names the file and the reason.
    /// </exception>
    public DateTimeOffset? CheckFiles()
    {
        using var material = new TlsMaterial(this);
        return material.Own?.NotAfter;
    }

    internal void ThrowIfInvalid()
    {
        if (ClientKeyFile is not null && ClientCertificateFile is null)
        {
            throw new ArgumentException($"A key file requires {nameof(ClientCertificateFile)}.", nameof(ClientKeyFile));
        }

        if (ServerName is not null && Uri.CheckHostName(ServerName) == UriHostNameType.Unknown)
        {
            throw new ArgumentException($"'{ServerName}' is not a host name.", nameof(ServerName));
        }
    }
}
