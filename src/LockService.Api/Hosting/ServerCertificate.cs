using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.Api.Access;

namespace LockService.Api.Hosting;

/// <summary>A certificate of the service with its key, and the ones that lead from it to an authority.</summary>
internal sealed class ServerCertificate
{
    private readonly byte[] _digest;

    private ServerCertificate(byte[] digest, SslStreamCertificateContext context) => (_digest, Context) = (digest, context);

    /// <summary>What a handshake needs.</summary>
    internal SslStreamCertificateContext Context { get; }

    /// <summary>Reads it as Kestrel does: PEM if there is a file with the key, and PKCS #12 otherwise.</summary>
    /// <param name="file">The certificates, and for PKCS #12 the key.</param>
    /// <param name="before">What was read before; it stays if nothing has changed.</param>
    /// <param name="keyFile">The key; null if it is in the first file.</param>
    /// <param name="password">The key's; null if it has none.</param>
    /// <exception cref="FormatException">One of the files is broken, or they do not fit each other, as while they are being replaced.</exception>
    internal static ServerCertificate Read(byte[] file, ServerCertificate? before, string? keyFile, string? password)
    {
        byte[] key = keyFile is null ? [] : ReloadedFile<ServerCertificate>.ReadBytes(keyFile);
        byte[] digest = SHA256.HashData([.. file, .. key]);
        if (before is not null && digest.AsSpan().SequenceEqual(before._digest))
        {
            return before;
        }

        try
        {
            return new ServerCertificate(
                digest,
                keyFile is null
                    ? ReadPkcs12(file, password)
                    : ReadPem(Encoding.UTF8.GetString(file), Encoding.UTF8.GetString(key), password)
            );
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new FormatException(e.Message, e);
        }
    }

    private static SslStreamCertificateContext ReadPem(string certificates, string key, string? password)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(certificates);
        X509Certificate2 own = password is null
            ? X509Certificate2.CreateFromPem(certificates, key)
            : X509Certificate2.CreateFromEncryptedPem(certificates, key, password);
        // Windows does not serve with a key that was never in a store.
        return SslStreamCertificateContext.Create(
            OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null) : own,
            chain
        );
    }

    private static SslStreamCertificateContext ReadPkcs12(byte[] file, string? password) =>
        SslStreamCertificateContext.Create(
            X509CertificateLoader.LoadPkcs12(file, password),
            X509CertificateLoader.LoadPkcs12Collection(file, password)
        );
}
