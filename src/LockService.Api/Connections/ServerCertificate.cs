using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.Api.Settings;
using LockService.Shared;

namespace LockService.Api.Connections;

/// <summary>The server's TLS certificate with its private key and intermediate certificates.</summary>
internal sealed class ServerCertificate
{
    private readonly byte[] _digest;

    private ServerCertificate(byte[] digest, SslStreamCertificateContext context) => (_digest, Context) = (digest, context);

    /// <summary>The certificate and its chain, in the form that a TLS handshake needs.</summary>
    internal SslStreamCertificateContext Context { get; }

    /// <summary>Loads a certificate from PEM or PKCS #12.</summary>
    /// <param name="file">The content of the certificate file.</param>
    /// <param name="before">The previously loaded certificate, which is returned if the files have not changed.</param>
    /// <param name="keyFile">The path of the key file, or null if the key is in the certificate file.</param>
    /// <param name="password">The key's password, or null.</param>
    /// <exception cref="FormatException">
    /// A file is invalid, or the key does not match the certificate, which can happen briefly during a rotation.
    /// </exception>
    internal static ServerCertificate Read(byte[] file, ServerCertificate? before, string? keyFile, string? password)
    {
        byte[] key = keyFile is null ? [] : FileReloader.ReadBytes(keyFile);
        byte[] digest = SHA256.HashData([.. file, .. key]);
        if (before is not null && digest.AsSpan().SequenceEqual(before._digest))
        {
            return before;
        }

        try
        {
            string text = Encoding.UTF8.GetString(file);
            if (keyFile is null && !text.Contains("-----BEGIN ", StringComparison.Ordinal))
            {
                return new ServerCertificate(digest, ReadPkcs12(file, password));
            }

            return new ServerCertificate(digest, ReadPem(text, keyFile is null ? text : Encoding.UTF8.GetString(key), password));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new FormatException(e.Message, e);
        }
    }

    private static SslStreamCertificateContext ReadPem(string certificates, string key, string? password)
    {
        X509Certificate2Collection chain = Pem.ReadCertificates(certificates);
        X509Certificate2 own = Pem.ReadWithKey(certificates, key, password);

        // TLS on Windows cannot use an ephemeral key, so re-import the certificate there.
        return SslStreamCertificateContext.Create(
            OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null) : own,
            chain,
            offline: true
        );
    }

    private static SslStreamCertificateContext ReadPkcs12(byte[] file, string? password)
    {
        try
        {
            return SslStreamCertificateContext.Create(
                X509CertificateLoader.LoadPkcs12(file, password),
                X509CertificateLoader.LoadPkcs12Collection(file, password),
                offline: true
            );
        }
        catch (Exception e) when (e is CryptographicException or NotSupportedException)
        {
            throw new CryptographicException(
                $"it is neither PEM text nor a PKCS #12 file with an RSA or ECDSA key and this password ({e.Message.TrimEnd('.')}). "
                    + "Convert DER with `openssl x509 -inform der -in FILE -out NEW-FILE`.",
                e
            );
        }
    }
}
