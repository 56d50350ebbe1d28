using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.Testing;

namespace LockService.Api.Tests.Hosting;

/// <summary>A connection whose machine may go without a word, as one does that loses its power or its network.</summary>
internal sealed class DoomedConnection : IDisposable
{
    /// <summary>SOL_SOCKET with SO_ATTACH_FILTER and SO_DETACH_FILTER.</summary>
    private const int SocketLevel = 1;
    private const int AttachFilter = 26;
    private const int DetachFilter = 27;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp);

    internal Stream Stream { get; private set; } = null!;

    /// <param name="service">Where to connect to.</param>
    /// <param name="authority">Who has issued the service's certificate, if the address says that it has one.</param>
    /// <param name="protocol">What to speak within TLS.</param>
    internal static async Task<DoomedConnection> ConnectAsync(Uri service, CertificateAuthority authority, SslApplicationProtocol protocol)
    {
        var connection = new DoomedConnection();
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

    /// <summary>Nothing that is sent to the machine arrives any more, so that it answers nothing either.</summary>
    internal void Vanish()
    {
        // One instruction in the language of packet filters: let 0 bytes pass.
        IntPtr program = Marshal.AllocHGlobal(sizeof(long));
        try
        {
            Marshal.WriteInt64(program, 6);
            Span<byte> filter = stackalloc byte[2 * sizeof(long)];
            BitConverter.TryWriteBytes(filter, 1L);
            BitConverter.TryWriteBytes(filter[sizeof(long)..], program.ToInt64());
            _socket.SetRawSocketOption(SocketLevel, AttachFilter, filter);
        }
        finally
        {
            Marshal.FreeHGlobal(program);
        }
    }

    /// <summary>The machine is on the network again.</summary>
    internal void Return() => _socket.SetRawSocketOption(SocketLevel, DetachFilter, new byte[sizeof(int)]);

    public void Dispose()
    {
        Stream?.Dispose();
        _socket.Dispose();
    }
}
