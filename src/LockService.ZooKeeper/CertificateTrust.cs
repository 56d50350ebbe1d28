using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace LockService.ZooKeeper;

/// <summary>
/// The rules for trusting a TLS peer, which a host can also apply to its other connections. They differ from .NET's defaults in three
/// ways: nothing is downloaded, an intermediate authority can be a trust anchor, and weak keys and signatures are rejected.
/// </summary>
public static class CertificateTrust
{
    private const string Rsa = "1.2.840.113549.1.1.1";
    private const string RsaPss = "1.2.840.113549.1.1.10";
    private const string EllipticCurve = "1.2.840.10045.2.1";
    private const string Ed25519 = "1.3.101.112";
    private const string Ed448 = "1.3.101.113";

    /// <summary>The prefix of the SHA-2 and SHA-3 hashes, and of signatures such as ML-DSA.</summary>
    private const string NistAlgorithms = "2.16.840.1.101.3.4.";

    private const X509ChainStatusFlags NoTrustedRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Creates a chain policy that makes no network requests.</summary>
    /// <remarks>
    /// By default, .NET downloads missing issuers and revocation lists from URLs in the peer's certificate, before the peer is trusted, and
    /// blocks a thread while it waits. A stranger could make the process call any address (server-side request forgery), or stall it.
    /// </remarks>
    /// <param name="authorities">The only certificate authorities to trust, or null for the operating system's trust store.</param>
    public static X509ChainPolicy CreatePolicy(IEnumerable<X509Certificate2>? authorities)
    {
        var policy = new X509ChainPolicy { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck };
        if (authorities is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(authorities.ToArray());
        }

        return policy;
    }

    /// <summary>Creates the options for a client that applies these rules to its server, and checks the host name.</summary>
    /// <param name="authorities">The only certificate authorities to trust, or null for the operating system's trust store.</param>
    public static SslClientAuthenticationOptions CreateClientOptions(IEnumerable<X509Certificate2>? authorities) =>
        new() { CertificateChainPolicy = CreatePolicy(authorities), RemoteCertificateValidationCallback = VerifyServer };

    /// <summary>Returns why a chain that was built with <see cref="CreatePolicy"/> is not trusted, or null if it is trusted.</summary>
    /// <param name="chain">The chain, whether or not <see cref="X509Chain.Build"/> returned true.</param>
    /// <param name="validity">The period in which every certificate up to the trust anchor is valid. The caller must check it.</param>
    public static string? FindError(X509Chain chain, out (DateTimeOffset Start, DateTimeOffset End) validity)
    {
        ArgumentNullException.ThrowIfNull(chain);
        validity = default;
        X509Certificate2[] path = [.. chain.ChainElements.Select(element => element.Certificate)];
        X509ChainStatusFlags errors = ErrorsOf(chain);

        // .NET trusts only self-signed roots, but it also checks the signatures and constraints of a chain that ends elsewhere. The
        // comparison is by content, because Equals compares only the issuer and the serial number, which anybody can copy.
        int anchor = Array.FindIndex(path, certificate =>
            chain.ChainPolicy.CustomTrustStore.Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span))
        );
        if (anchor > 0)
        {
            path = path[..(anchor + 1)];
            errors &= ~NoTrustedRoot;
            if (errors != X509ChainStatusFlags.NoError && path.Length < chain.ChainElements.Count && IsValidAlone(path, chain.ChainPolicy))
            {
                errors = X509ChainStatusFlags.NoError;
            }
        }

        if (errors != X509ChainStatusFlags.NoError || path.Length == 0)
        {
            return $"{errors}";
        }

        // The chain's status is no substitute: OpenSSL does not check the dates of the last certificate unless it is self-signed.
        validity = (path.Max(one => one.NotBefore.ToUniversalTime()), path.Min(one => one.NotAfter.ToUniversalTime()));

        // Nothing relies on the signature of the anchor itself.
        return path.Select(FindKeyError).Concat(path[..^1].Select(FindSignatureError)).FirstOrDefault(error => error is not null);
    }

    /// <summary>Returns why a certificate's key is too weak or too expensive to use, or null if the key is acceptable.</summary>
    /// <exception cref="AsnContentException">The key is malformed.</exception>
    public static string? FindKeyError(X509Certificate2 certificate)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        string algorithm = certificate.GetKeyAlgorithm();
        byte[] key = certificate.GetPublicKey();
        switch (algorithm)
        {
            case Rsa or RsaPss:
                // An exponent as long as the modulus makes each verification a hundred times slower.
                AsnReader numbers = new AsnReader(key, AsnEncodingRules.BER).ReadSequence();
                (long bits, long exponentBits) = (numbers.ReadInteger().GetBitLength(), numbers.ReadInteger().GetBitLength());
                return bits is >= 2048 and <= 8192 && exponentBits is >= 2 and <= 33
                    ? null
                    : $"an RSA key has {bits} bits and an exponent of {exponentBits} bits, instead of 2048 to 8192 and 2 to 33";
            case EllipticCurve:
                // A point is a format byte and two coordinates, or one coordinate if it is compressed.
                int coordinates = key is [2 or 3, ..] ? 1 : 2;
                return (key.Length - 1) * 8 / coordinates >= 256 ? null : "an elliptic curve key has fewer than 256 bits";
            default:
                return IsModern(algorithm) ? null : $"a key has the unsupported algorithm {algorithm}";
        }
    }

    private static X509ChainStatusFlags ErrorsOf(X509Chain chain) =>
        chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status) & ~X509ChainStatusFlags.NotTimeValid;

    /// <summary>Builds the path again without the certificates above its anchor, whose faults can also mark the certificates below.</summary>
    private static bool IsValidAlone(X509Certificate2[] path, X509ChainPolicy policy)
    {
        using var chain = new X509Chain { ChainPolicy = policy.Clone() };
        chain.ChainPolicy.ExtraStore.Clear();
        chain.ChainPolicy.ExtraStore.AddRange(path[1..]);
        chain.Build(path[0]);
        X509Certificate2[] built = [.. chain.ChainElements.Select(element => element.Certificate)];
        bool isSame = built.Length == path.Length && built.Zip(path).All(pair => pair.First.RawData.SequenceEqual(pair.Second.RawData));
        foreach (X509Certificate2 copy in built)
        {
            copy.Dispose();
        }

        return isSame && (ErrorsOf(chain) & ~NoTrustedRoot) == X509ChainStatusFlags.NoError;
    }

    private static string? FindSignatureError(X509Certificate2 certificate)
    {
        bool isStrong = certificate.SignatureAlgorithm.Value switch
        {
            // RSA and ECDSA, each with SHA-256, SHA-384 and SHA-512.
            "1.2.840.113549.1.1.11" or "1.2.840.113549.1.1.12" or "1.2.840.113549.1.1.13" => true,
            "1.2.840.10045.4.3.2" or "1.2.840.10045.4.3.3" or "1.2.840.10045.4.3.4" => true,
            RsaPss => IsModern(PssHashOf(certificate)),
            var other => IsModern(other),
        };
        return isStrong
            ? null
            : $"a certificate has a weak signature ({certificate.SignatureAlgorithm.FriendlyName ?? certificate.SignatureAlgorithm.Value})";
    }

    private static bool IsModern(string? algorithm) =>
        algorithm is Ed25519 or Ed448 || algorithm?.StartsWith(NistAlgorithms, StringComparison.Ordinal) is true;

    /// <summary>Reads the hash from the signature's parameters (RFC 4055, 3.1). Null stands for the default, SHA-1.</summary>
    private static string? PssHashOf(X509Certificate2 certificate)
    {
        AsnReader fields = new AsnReader(certificate.RawDataMemory, AsnEncodingRules.BER).ReadSequence();
        fields.ReadEncodedValue();
        AsnReader algorithm = fields.ReadSequence();
        algorithm.ReadObjectIdentifier();
        AsnReader parameters = algorithm.ReadSequence();
        var hash = new Asn1Tag(TagClass.ContextSpecific, 0, isConstructed: true);
        return parameters.HasData && parameters.PeekTag() == hash
            ? parameters.ReadSequence(hash).ReadSequence().ReadObjectIdentifier()
            : null;
    }

    /// <summary>Throws instead of returning false, which would hide the reason.</summary>
    private static bool VerifyServer(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        bool chainDecides =
            errors == SslPolicyErrors.None || (errors == SslPolicyErrors.RemoteCertificateChainErrors && chain!.ChainStatus.Length > 0);
        (DateTimeOffset Start, DateTimeOffset End) validity = default;
        string? error = chainDecides ? FindError(chain!, out validity) : $"{errors}";
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        if (now < validity.Start || now >= validity.End)
        {
            error ??= nameof(X509ChainStatusFlags.NotTimeValid);
        }

        // With a plain "return true" after the throw, the analyzer (CA5359) would report that every certificate is accepted.
        return error is null ? true : throw new AuthenticationException($"The server's certificate is not trusted: {error}.");
    }
}
