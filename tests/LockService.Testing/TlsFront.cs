using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace LockService.Testing;

/// <summary>A TLS-terminating proxy in front of a plaintext server, so that tests can present any certificate.</summary>
public sealed class TlsFront : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly int _targetPort;
    private readonly SslServerAuthenticationOptions _options;
    private int _attempts;
    private int _established;

    /// <summary>Starts to listen.</summary>
    /// <param name="targetPort">The port to forward to.</param>
    /// <param name="certificate">The server certificate to present.</param>
    /// <param name="protocols">The TLS versions to accept.</param>
    /// <param name="clientsFrom">The CA that must have signed the client's certificate, or null to require none.</param>
    public TlsFront(int targetPort, X509Certificate2 certificate, SslProtocols protocols, CertificateAuthority? clientsFrom = null)
    {
        _targetPort = targetPort;
        _options = new SslServerAuthenticationOptions
        {
            ServerCertificate = certificate,
            EnabledSslProtocols = protocols,
            ClientCertificateRequired = clientsFrom is not null,
        };
        if (clientsFrom is not null)
        {
            _options.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            _options.CertificateChainPolicy.CustomTrustStore.Add(clientsFrom.Certificate);
        }

        _listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>The port.</summary>
    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The number of TCP connections accepted.</summary>
    public int Attempts => Volatile.Read(ref _attempts);

    /// <summary>The number of connections that completed the handshake and sent data.</summary>
    public int Established => Volatile.Read(ref _established);

    /// <summary>Stops listening. Open connections end when their clients close them.</summary>
    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                TcpClient client = await _listener.AcceptTcpClientAsync();
                Interlocked.Increment(ref _attempts);
                _ = ServeAsync(client);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The listener was disposed.
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using TcpClient accepted = client;
        using var server = new TcpClient();
        try
        {
            await using var secure = new SslStream(accepted.GetStream());
            await secure.AuthenticateAsServerAsync(_options);
            byte[] first = new byte[4096];
            int received = await secure.ReadAsync(first);
            if (received > 0)
            {
                Interlocked.Increment(ref _established);
                await server.ConnectAsync(IPAddress.Loopback, _targetPort);
                await server.GetStream().WriteAsync(first.AsMemory(0, received));
                await Task.WhenAny(secure.CopyToAsync(server.GetStream()), server.GetStream().CopyToAsync(secure));
            }
        }
        catch (Exception e) when (e is IOException or AuthenticationException or SocketException or ObjectDisposedException)
        {
            // The handshake failed or the connection closed, which tests provoke on purpose.
        }
    }
}
