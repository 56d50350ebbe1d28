using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace LockService.ZooKeeper;

/// <summary>
/// The certificates for one connection. The files are re-read for every connection, so rotated certificates take effect on the next one. If
/// a rotation is in progress and the certificate and key do not match, only that attempt fails.
/// </summary>
internal sealed class TlsMaterial : IDisposable
{
    private readonly List<X509Certificate2> _read = [];

    /// <exception cref="IOException">A file is missing or invalid. The message names the file.</exception>
    internal TlsMaterial(TlsOptions options)
    {
        try
        {
            Authorities =
                options.AuthorityFile is { } file ? ReadAll(file)
                : options.CertificateAuthorities is { } given ? [.. given]
                : null;
            if (options.ClientCertificateFile is not { } certificates)
            {
                Own = options.ClientCertificate;
                return;
            }

            // The first certificate in the file is the client's own; the rest are intermediates.
            Intermediates = [.. ReadAll(certificates).Skip(1)];
            Own = Reading(options.ClientKeyFile ?? certificates, key => X509Certificate2.CreateFromPemFile(certificates, key));
            _read.Add(Own);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The trusted certificate authorities, or null to use the operating system's trust store.</summary>
    internal X509Certificate2[]? Authorities { get; }

    /// <summary>The client certificate with its private key, or null.</summary>
    internal X509Certificate2? Own { get; }

    /// <summary>The intermediate certificates to send with the client certificate.</summary>
    internal X509Certificate2Collection Intermediates { get; } = [];

    public void Dispose() => _read.ForEach(certificate => certificate.Dispose());

    private X509Certificate2[] ReadAll(string file)
    {
        var found = new X509Certificate2Collection();
        Reading(file, path =>
        {
            found.ImportFromPemFile(path);
            return found.Count > 0 ? found : throw new CryptographicException("there is no certificate in it.");
        });
        _read.AddRange(found);
        return [.. found];
    }

    private static T Reading<T>(string file, Func<string, T> read)
    {
        try
        {
            return read(file);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or UnauthorizedAccessException or IOException)
        {
            throw new IOException($"'{file}' cannot be used: {e.Message}", e);
        }
    }
}
