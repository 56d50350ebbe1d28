using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace LockService.Client.Calls;

/// <summary>Creates the HTTP handler that the client uses unless <see cref="LockServiceOptions.Handler"/> is set.</summary>
internal static class DefaultHandler
{
    /// <summary>How long an address may take to accept a connection, if the host has further addresses.</summary>
    private static readonly TimeSpan s_addressTimeout = TimeSpan.FromSeconds(2);

    internal static HttpMessageHandler Create(LockServiceOptions options) =>
        options is { ClientCertificateFile: null, CaFile: null }
            ? CreatePool(CreateTlsOptions())
            : new TlsFilesHandler(options.ClientCertificateFile, options.ClientKeyFile, options.CaFile);

    /// <summary>By default, .NET downloads from URLs in the server's certificate before it is trusted, and blocks a pool thread meanwhile.</summary>
    internal static SslClientAuthenticationOptions CreateTlsOptions() =>
        new()
        {
            CertificateChainPolicy = new X509ChainPolicy
            {
                DisableCertificateDownloads = true,
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };

    internal static ConnectionPool CreatePool(SslClientAuthenticationOptions tls) =>
        new(generation => new SocketsHttpHandler
        {
            ConnectTimeout = ServiceCaller.MaxSilence,
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            EnableMultipleHttp2Connections = true,
            UseCookies = false,
            AllowAutoRedirect = false,
            Proxy = new LoopbackBypassProxy(HttpClient.DefaultProxy),
            ConnectCallback = (context, cancellationToken) => ConnectAsync(context.DnsEndPoint, generation, cancellationToken),
            SslOptions = tls,

            // A response is abandoned only to end a wait. Draining it would keep the request in progress at the service for 2 s.
            MaxResponseDrainSize = 0,
        });

    /// <summary>
    /// Tries the addresses in turn. <see cref="Socket"/> does that too, but waits for minutes at an address that drops packets. Each
    /// generation starts at another address, because a frozen instance still accepts connections.
    /// </summary>
    internal static async ValueTask<Stream> ConnectAsync(
        IPAddress[] addresses,
        int port,
        long generation,
        CancellationToken cancellationToken
    )
    {
        for (int i = 0; i < addresses.Length; i++)
        {
            bool isLast = i == addresses.Length - 1;
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(isLast ? Timeout.InfiniteTimeSpan : s_addressTimeout);
            try
            {
                return await ConnectAsync(new IPEndPoint(addresses[(generation + i) % addresses.Length], port), limit.Token)
                    .ConfigureAwait(false);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException && !isLast)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }

        throw new SocketException((int)SocketError.HostNotFound);
    }

    private static async ValueTask<Stream> ConnectAsync(DnsEndPoint host, long generation, CancellationToken cancellationToken)
    {
        IPAddress[] addresses = IPAddress.TryParse(host.Host, out IPAddress? literal)
            ? [literal]
            : await ResolveAsync(host.Host, cancellationToken).ConfigureAwait(false);
        return await ConnectAsync(addresses, host.Port, generation, cancellationToken).ConfigureAwait(false);
    }

    private static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(host, cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // Without a file descriptor, the resolver reports a misleading error. Opening a socket then throws the real one.
            new Socket(SocketType.Stream, ProtocolType.Tcp).Dispose();
            throw;
        }
    }

    private static async ValueTask<Stream> ConnectAsync(IPEndPoint address, CancellationToken cancellationToken)
    {
        Socket socket = address.Address.IsIPv4MappedToIPv6
            ? new(SocketType.Stream, ProtocolType.Tcp)
            : new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            await socket.ConnectAsync(address, cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

/// <summary>
/// Applies the system's proxy settings (<c>HTTP_PROXY</c>, <c>HTTPS_PROXY</c>, <c>NO_PROXY</c>) to every host except this machine.
/// .NET itself sends loopback requests to the proxy too, which would disclose the API key and reach the wrong machine.
/// </summary>
internal sealed class LoopbackBypassProxy(IWebProxy proxy) : IWebProxy
{
    /// <summary>curl, Go and Python read <c>NO_PROXY=*</c> as "never use a proxy". .NET does not.</summary>
    private readonly bool _bypassesAll =
        (Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY"))?.Trim() == "*";

    public ICredentials? Credentials
    {
        get => proxy.Credentials;
        set => proxy.Credentials = value;
    }

    public Uri? GetProxy(Uri destination) => IsBypassed(destination) ? null : proxy.GetProxy(destination);

    public bool IsBypassed(Uri host) => _bypassesAll || IsThisMachine(host) || proxy.IsBypassed(host);

    private static bool IsThisMachine(Uri url)
    {
        string host = url.IdnHost.TrimEnd('.');
        if (!IPAddress.TryParse(host, out IPAddress? address))
        {
            return host == "localhost" || host.EndsWith(".localhost", StringComparison.Ordinal);
        }

        address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
    }
}
