using System.Formats.Asn1;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.ZooKeeper;

namespace LockService.Testing;

/// <summary>A throwaway certificate authority (CA) that issues server and client certificates for TLS tests.</summary>
public sealed class CertificateAuthority : IDisposable
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";
    private static readonly TimeSpan s_day = TimeSpan.FromDays(1);
    private readonly DateTimeOffset _now = TimeProvider.System.GetUtcNow();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _own;
    private readonly Lazy<DirectoryInfo> _files = new(() => Directory.CreateTempSubdirectory("lockservice-authority-"));

    /// <summary>Creates a CA with a new key.</summary>
    /// <param name="above">The parent CA that signs this one, or null for a self-signed root.</param>
    public CertificateAuthority(CertificateAuthority? above = null)
    {
        var request = new CertificateRequest($"CN=Authority {Guid.NewGuid():N}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        using X509Certificate2? issued = above is null
            ? null
            : request.Create(above._own, above._own.NotBefore, above._own.NotAfter, NewSerial());
        _own = issued is null ? request.CreateSelfSigned(_now.AddDays(-2), _now.AddDays(2)) : issued.CopyWithPrivateKey(_key);
        Certificate = X509CertificateLoader.LoadCertificate(_own.RawData);
    }

    /// <summary>The CA's certificate without its private key, for use in trust stores.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>Issues a server certificate for <c>localhost</c> and 127.0.0.1.</summary>
    public X509Certificate2 IssueServer() => Issue("server", s_day, ServerAuthentication, NamesOf("localhost"));

    /// <summary>Issues a server certificate for <c>elsewhere.example</c>, to test host name verification.</summary>
    public X509Certificate2 IssueServerElsewhere() => Issue("server", s_day, ServerAuthentication, NamesOf("elsewhere.example"));

    /// <summary>Issues a server certificate for <c>localhost</c> that expired an hour ago.</summary>
    public X509Certificate2 IssueExpiredServer() => Issue("server", TimeSpan.FromHours(-1), ServerAuthentication, NamesOf("localhost"));

    /// <summary>Issues a client certificate with the subject <c>CN=name</c>, valid for one day.</summary>
    public X509Certificate2 IssueClient(string name) => IssueClient(name, s_day);

    /// <summary>Issues a client certificate that expires after <paramref name="lifetime"/>.</summary>
    public X509Certificate2 IssueClient(string name, TimeSpan lifetime) => Issue(name, lifetime, ClientAuthentication);

    /// <summary>Issues a client certificate with subject alternative names, which are not validated.</summary>
    /// <param name="name">The subject's common name.</param>
    /// <param name="alternatives">
    /// The alternative names with their tags from RFC 5280, 4.2.1.6: 1 for an email address, 2 for a DNS name, 6 for a URI.
    /// </param>
    public X509Certificate2 IssueClient(string name, params (int Kind, string Text)[] alternatives)
    {
        ArgumentNullException.ThrowIfNull(alternatives);
        var names = new AsnWriter(AsnEncodingRules.DER);
        using (names.PushSequence())
        {
            foreach ((int kind, string text) in alternatives)
            {
                names.WriteOctetString(Encoding.UTF8.GetBytes(text), new Asn1Tag(TagClass.ContextSpecific, kind));
            }
        }

        return Issue(name, s_day, ClientAuthentication, new X509Extension("2.5.29.17", names.Encode(), critical: false));
    }

    /// <summary>Returns a chain policy that trusts only this CA.</summary>
    public X509ChainPolicy Trust()
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.Add(Certificate);
        return trust;
    }

    /// <summary>Returns settings for a ZooKeeper client that trusts only this CA. Their files exist until this CA is disposed.</summary>
    /// <param name="client">The common name of a client certificate to issue, or null for none.</param>
    public TlsOptions NewTlsOptions(string? client = null)
    {
        string prefix = Path.Combine(_files.Value.FullName, $"{Guid.NewGuid():N}");
        var tls = new TlsOptions { AuthorityFile = $"{prefix}-authority.pem" };
        File.WriteAllText(tls.AuthorityFile, Certificate.ExportCertificatePem());
        if (client is null)
        {
            return tls;
        }

        tls = tls with { ClientCertificateFile = $"{prefix}.pem", ClientKeyFile = $"{prefix}.key" };
        using X509Certificate2 certificate = IssueClient(client);
        WritePem(certificate, tls.ClientCertificateFile, tls.ClientKeyFile);
        return tls;
    }

    /// <summary>Connects to a TLS server and returns the thumbprint of the certificate that it presents.</summary>
    /// <exception cref="AuthenticationException">The certificate does not chain to this CA.</exception>
    public async Task<string> FindShownAsync(Uri server)
    {
        ArgumentNullException.ThrowIfNull(server);
        using var client = new TcpClient();
        await client.ConnectAsync(server.Host, server.Port);
        await using var secured = new SslStream(client.GetStream());
        await secured.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = server.Host, CertificateChainPolicy = Trust() }
        );
        return secured.RemoteCertificate!.GetCertHashString();
    }

    /// <summary>Writes a certificate and its private key to PEM files, overwriting them.</summary>
    public static void WritePem(X509Certificate2 certificate, string certificateFile, string keyFile)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        File.WriteAllText(certificateFile, certificate.ExportCertificatePem());
        File.WriteAllText(keyFile, key.ExportPkcs8PrivateKeyPem());
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _own.Dispose();
        Certificate.Dispose();
        _key.Dispose();
        if (_files.IsValueCreated && Directory.Exists(_files.Value.FullName))
        {
            _files.Value.Delete(recursive: true);
        }
    }

    /// <summary>Attaches a private key in a form that TLS can use. Windows rejects a key that exists only in this process's memory.</summary>
    internal static X509Certificate2 WithKey(X509Certificate2 certificate, ECDsa key)
    {
        if (!OperatingSystem.IsWindows())
        {
            return certificate.CopyWithPrivateKey(key);
        }

        using X509Certificate2 ephemeral = certificate.CopyWithPrivateKey(key);
        return X509CertificateLoader.LoadPkcs12(ephemeral.Export(X509ContentType.Pkcs12), null, X509KeyStorageFlags.Exportable);
    }

    private static byte[] NewSerial() => [1, .. RandomNumberGenerator.GetBytes(15)];

    private static X509Extension NamesOf(string host)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        if (host == "localhost")
        {
            names.AddIpAddress(IPAddress.Loopback);
        }

        return names.Build();
    }

    private X509Certificate2 Issue(string subject, TimeSpan lifetime, string purpose, X509Extension? names = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={subject}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(purpose)], false));
        if (names is not null)
        {
            request.CertificateExtensions.Add(names);
        }

        using X509Certificate2 issued = request.Create(_own, _now.AddDays(-1), TimeProvider.System.GetUtcNow() + lifetime, NewSerial());
        return WithKey(issued, key);
    }
}
