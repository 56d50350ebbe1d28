using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.Testing;

namespace LockService.Api.Tests.Connections;

/// <summary>A connection that can simulate a host that vanishes without closing it, as after a power or network failure.</summary>
internal sealed class VanishingConnection : IDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp);

    internal Stream Stream { get; private set; } = null!;

    /// <param name="service">The service's address.</param>
    /// <param name="authority">The authority that issued the service's certificate, for an https address.</param>
    /// <param name="protocol">The application protocol to negotiate in the TLS handshake.</param>
    internal static async Task<VanishingConnection> ConnectAsync(
        Uri service,
        CertificateAuthority authority,
        SslApplicationProtocol protocol
    )
    {
        var connection = new VanishingConnection();
        await connection._socket.ConnectAsync(service.Host, service.Port);
        connection.Stream = new NetworkStream(connection._socket);
        if (service.Scheme == Uri.UriSchemeHttps)
        {
            var secure = new SslStream(connection.Stream);
            connection.Stream = secure;
            var trusted = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            trusted.CustomTrustStore.Add(authority.Certificate);
            await secure.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = service.Host,
                    ApplicationProtocols = [protocol],
                    CertificateChainPolicy = trusted,
                }
            );
        }

        return connection;
    }

    /// <summary>Sends a request, and reads nothing.</summary>
    internal async Task SendAsync(string head, string body = "") =>
        await Stream.WriteAsync(
            Encoding.ASCII.GetBytes(
                $"{head} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: {body.Length}\r\n\r\n{body}"
            )
        );

    /// <summary>Drops all incoming packets, so that the socket stops acknowledging them.</summary>
    internal void Vanish() => PacketFilter.DropAll(_socket);

    /// <summary>Stops dropping packets.</summary>
    internal void Return() => PacketFilter.Remove(_socket);

    public void Dispose()
    {
        Stream?.Dispose();
        _socket.Dispose();
    }
}
