using System.Formats.Asn1;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LockService.Api.Principals;
using LockService.ZooKeeper;

namespace LockService.Api.Access;

/// <summary>
/// The certificate and intermediate certificates that a client sent on one connection. Concurrent requests may verify it at the same time.
/// </summary>
internal sealed class ClientChain
{
    private const int MaxIntermediates = 8;
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    /// <summary>
    /// Kestrel shows the intermediates only to its validation callback, which is not told the connection. The certificate object belongs
    /// to one connection and is the same in the callback and in its requests, so it serves as the key.
    /// </summary>
    private static readonly ConditionalWeakTable<X509Certificate2, ClientChain> s_chains = [];

    private readonly X509Certificate2 _certificate;
    private readonly byte[][] _intermediates;

    private readonly Lock _gate = new();

    /// <summary>The last result. A rejection is kept too, so that a stranger's requests do not each build the chain.</summary>
    private Verification? _last;

    private ClientChain(X509Certificate2 certificate, byte[][] intermediates) =>
        (_certificate, _intermediates) = (certificate, intermediates);

    /// <summary>Keeps the intermediates from a TLS handshake for as long as the connection's certificate is in use.</summary>
    internal static void Remember(X509Certificate2 certificate, X509Certificate2Collection intermediates) =>
        s_chains.AddOrUpdate(
            certificate,
            new ClientChain(certificate, [.. intermediates.Take(MaxIntermediates).Select(intermediate => intermediate.RawData)])
        );

    internal static ClientChain Of(X509Certificate2 certificate) => s_chains.GetValue(certificate, alone => new ClientChain(alone, []));

    /// <summary>Checks that one of the authorities issued the certificate for client authentication, and that the chain is valid now.</summary>
    /// <returns>Why the certificate is not trusted, or null if it is trusted.</returns>
    internal string? FindError(ClientAuthorities authorities, DateTimeOffset now)
    {
        lock (_gate)
        {
            // When a trusted chain expires, a renewed authority may give another path.
            if (_last is null || !ReferenceEquals(_last.Authorities, authorities) || (_last.Time < _last.End && now >= _last.End))
            {
                _last = Verify(authorities, now);
            }

            return _last.Error
                ?? (now >= _last.Start && now < _last.End ? null : $"its chain is valid only from {_last.Start:u} to {_last.End:u}");
        }
    }

    private Verification Verify(ClientAuthorities authorities, DateTimeOffset now)
    {
        using var chain = new X509Chain { ChainPolicy = CertificateTrust.CreatePolicy(authorities.Certificates) };
        X509ChainPolicy policy = chain.ChainPolicy;
        policy.ApplicationPolicy.Add(new Oid(ClientAuthentication));
        policy.VerificationTime = now.UtcDateTime;
        IEnumerable<X509Certificate2> path = [];
        string? skipped = null;
        try
        {
            foreach (byte[] intermediate in _intermediates)
            {
                X509Certificate2 issuer = X509CertificateLoader.LoadCertificate(intermediate);
                policy.ExtraStore.Add(issuer);

                // Building the chain would use the key, however expensive that is. The chain may not need this issuer.
                if (CertificateTrust.FindKeyError(issuer) is { } keyError)
                {
                    policy.ExtraStore.RemoveAt(policy.ExtraStore.Count - 1);
                    issuer.Dispose();
                    skipped = $" (an issuer was ignored because {keyError})";
                }
            }

            bool isExplained = chain.Build(_certificate) || chain.ChainStatus.Length > 0;
            path = chain.ChainElements.Select(element => element.Certificate);
            (DateTimeOffset Start, DateTimeOffset End) validity = default;
            string? error = isExplained ? CertificateTrust.FindError(chain, out validity) : "it has no chain";
            if (error is not null || chain.ChainElements.Count == 1)
            {
                return new Verification(authorities, now, (error ?? "it is self-signed") + skipped);
            }

            // RFC 8446, 4.4.2.2: a client proves its identity with a signature. The chain does not check the key usage of its leaf.
            if (
                _certificate
                    .Extensions.OfType<X509KeyUsageExtension>()
                    .Any(usage => !usage.KeyUsages.HasFlag(X509KeyUsageFlags.DigitalSignature))
            )
            {
                return new Verification(authorities, now, "its key usage does not include digital signatures");
            }

            return new Verification(authorities, now, Error: null, validity.Start, validity.End);
        }
        catch (Exception e) when (e is CryptographicException or AsnContentException)
        {
            return new Verification(authorities, now, $"a certificate is malformed ({e.Message})");
        }
        finally
        {
            foreach (X509Certificate2 copy in policy.ExtraStore.Concat(path))
            {
                copy.Dispose();
            }
        }
    }

    /// <summary>Either an error that time does not change, or the period in which the chain is valid.</summary>
    private sealed record Verification(
        ClientAuthorities Authorities,
        DateTimeOffset Time,
        string? Error,
        DateTimeOffset Start = default,
        DateTimeOffset End = default
    );
}
