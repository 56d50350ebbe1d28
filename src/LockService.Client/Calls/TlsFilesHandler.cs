using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LockService.Shared;

namespace LockService.Client.Calls;

/// <summary>Connects with a client certificate and trusted authorities from PEM files, and follows changes to those files.</summary>
/// <remarks>
/// A connection keeps the certificate of its handshake, and the service rejects its requests once that certificate has expired. So each
/// change starts a new connection pool. The previous pool is not disposed, because requests may still be waiting on it. Its connections
/// close when they have been idle for a minute.
/// </remarks>
internal sealed class TlsFilesHandler : HttpMessageHandler
{
    private readonly WatchedFiles<HttpMessageInvoker> _pool;

    /// <exception cref="ArgumentException">A file does not contain what it should.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    internal TlsFilesHandler(string? certificateFile, string? keyFile, string? caFile)
    {
        _pool = new WatchedFiles<HttpMessageInvoker>([certificateFile, keyFile ?? certificateFile, caFile], CreatePool);

        HttpMessageInvoker CreatePool(string?[] pems)
        {
            SslClientAuthenticationOptions tls = DefaultHandler.CreateTlsOptions();
            if (pems[0] is { } certificate)
            {
                tls.ClientCertificateContext = ReadIdentity(certificateFile!, certificate, pems[1]!);
            }

            if (pems[2] is { } authorities)
            {
                TrustOnly(tls.CertificateChainPolicy!, caFile!, authorities);
            }

            return new HttpMessageInvoker(DefaultHandler.CreatePool(tls));
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpMessageInvoker pool = _pool.Get(mustRead: false);
        HttpResponseMessage response = await pool.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (response.StatusCode != HttpStatusCode.Unauthorized)
        {
            return response;
        }

        HttpMessageInvoker reloaded = _pool.Get(mustRead: true);
        if (reloaded == pool)
        {
            return response;
        }

        response.Dispose();
        return await _pool.Last.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _pool.Last.Dispose();
        }

        base.Dispose(disposing);
    }

    private static SslStreamCertificateContext ReadIdentity(string file, string certificates, string key)
    {
        try
        {
            X509Certificate2Collection chain = Pem.ReadCertificates(certificates);
            return SslStreamCertificateContext.Create(ForHandshakes(Pem.ReadWithKey(certificates, key)), chain, offline: true);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new ArgumentException($"The client certificate in '{file}' and its private key cannot be loaded: {e.Message}", e);
        }
    }

    private static void TrustOnly(X509ChainPolicy policy, string file, string authorities)
    {
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        try
        {
            policy.CustomTrustStore.AddRange(Pem.ReadCertificates(authorities));
        }
        catch (CryptographicException e)
        {
            throw new ArgumentException($"The CA file '{file}' cannot be loaded: {e.Message}", e);
        }
    }

    /// <summary>The TLS stack of Windows cannot use a private key that exists only in memory, as one from a PEM file does.</summary>
    private static X509Certificate2 ForHandshakes(X509Certificate2 certificate)
    {
        if (!OperatingSystem.IsWindows())
        {
            return certificate;
        }

        using (certificate)
        {
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
        }
    }
}
