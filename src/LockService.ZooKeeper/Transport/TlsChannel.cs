using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace LockService.ZooKeeper.Transport;

/// <summary>
/// Adds TLS to a connection, and verifies the server by the rules of <see cref="CertificateTrust"/>. <see cref="SslStream"/>
/// allows one thread to block in a read while another writes.
/// </summary>
internal static class TlsChannel
{
    /// <summary>Performs the TLS handshake.</summary>
    /// <param name="inner">The connected socket's stream. Its deadline limits the handshake, and closing it aborts the handshake.</param>
    /// <param name="options">The TLS settings.</param>
    /// <param name="host">The server's name in the connect string.</param>
    /// <exception cref="TlsRefusedException">
    /// The server's certificate is not trusted, the server rejected the client, or the port does not use TLS.
    /// </exception>
    internal static SslStream Open(Stream inner, TlsOptions options, string host)
    {
        string name = options.ServerName ?? host;
        var stream = new SslStream(inner, leaveInnerStreamOpen: true);
        try
        {
            using var material = new TlsMaterial(options);
            SslClientAuthenticationOptions handshake = CertificateTrust.CreateClientOptions(material.Authorities);
            handshake.TargetHost = name;
            handshake.EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;
            if (material.Own is { } own)
            {
                handshake.ClientCertificateContext = SslStreamCertificateContext.Create(own, material.Intermediates, offline: true);
            }

            // A resumed TLS session would skip certificate verification and ignore rotated certificates.
            handshake.AllowTlsResume = false;
            stream.AuthenticateAsClient(handshake);
            return stream;
        }
        catch (Exception e)
        {
            stream.Dispose();
            if (e is SocketException)
            {
                throw;
            }

            // With TLS 1.2, a server that requires a certificate sends only the alert "handshake failure".
            bool mayNeedCertificate = options.ClientCertificateFile is null && e.GetBaseException() is CryptographicException;

            // Wrap every other error, including local ones such as a missing file. SessionLoop treats a TlsRefusedException as a
            // failed attempt and retries, whereas an unexpected exception type would crash its thread.
            throw new TlsRefusedException(name, e, mayNeedCertificate ? " (the server may require a client certificate)" : "");
        }
    }
}
