using System.Net;
using System.Net.Sockets;
using LockService.Api.Connections;
using LockService.Api.Http;
using LockService.Api.Requests;
using LockService.Api.Settings;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;

namespace LockService.Api.Hosting;

/// <summary>Sets up Kestrel's listen sockets, its limits and the connection middleware.</summary>
internal static class KestrelSetup
{
    /// <summary>
    /// Kestrel closes the connection for bodies above this size. Smaller oversized bodies are read and discarded, because many clients read
    /// the response only after sending everything, and would see a connection reset instead of the 413.
    /// </summary>
    private const long MaxDiscardedBytes = 64 * 1024 * 1024;

    /// <summary>
    /// The size limit of the request line, and separately of the headers. It is low because unauthenticated connections can hold several
    /// copies in memory, but high enough that a 10 KiB name still gets a specific validation error.
    /// </summary>
    private const int MaxHeadBytes = 16 * 1024;

    /// <summary>
    /// The maximum unread input per connection, such as requests pipelined behind a waiting one. Kestrel's default is 1 MiB.
    /// </summary>
    private const int MaxReadAheadBytes = 64 * 1024;

    /// <summary>
    /// The limit on concurrent requests on one HTTP/2 connection. A waiting request keeps its stream, and many clients open no second
    /// connection when the streams run out. With Kestrel's default of 100, a process's waiters would then block its own renewals and
    /// releases. The limit is far below MaxWaiters, because a client can open streams before it is authenticated.
    /// </summary>
    private const int MaxStreams = 1_000;

    /// <summary>
    /// The listen backlog. When an instance fails, all its clients reconnect to another one at once, and a dropped SYN is retried only
    /// after a second or more. This is also Linux's default maximum.
    /// </summary>
    private const int MaxArriving = 4096;

    internal static void AddKestrel(this WebApplicationBuilder builder)
    {
        // Require CR LF line endings. A proxy that treats a bare LF differently would allow request smuggling.
        AppContext.SetSwitch("Microsoft.AspNetCore.Server.Kestrel.DisableHttp1LineFeedTerminators", true);
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.AddHttps();
        if (ListenAddresses.Read(builder.Configuration).Length == 0)
        {
            builder.WebHost.UseUrls(ListenAddresses.Default);
        }

        builder
            .Services.AddOptions<SocketTransportOptions>()
            .Configure<IOptions<AccessOptions>>(
                (sockets, access) =>
                {
                    sockets.MaxReadBufferSize = MaxReadAheadBytes;
                    sockets.Backlog = MaxArriving;
                    sockets.CreateBoundListenSocket = address => Bind(address, onlyLoopback: access.Value.IsLocalOnly);
                }
            );
        builder.Services.AddHostedService<KestrelProblemWriter>();
        builder.Services.AddSingleton<ConnectionLimiter>();
        builder.Services.AddSingleton<SocketTransportFactory>();
        // Kestrel prefers the transport that was registered last.
        builder.Services.AddSingleton<IConnectionListenerFactory>(services =>
        {
            // Build() already creates Kestrel, starting with its transport. Validate all settings first, or only the errors in the options
            // that Kestrel reads would be reported.
            services.ValidateSettings();
            return new PacedTransport(
                services.GetRequiredService<SocketTransportFactory>(),
                services.GetRequiredService<ConnectionLimiter>()
            );
        });
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            // Kestrel's own connection limit would also reject health probes and renewals.
            ConnectionLimiter limiter = kestrel.ApplicationServices.GetRequiredService<ConnectionLimiter>();
            limiter.WarnIfLowered();
            using var probe = new Socket(SocketType.Stream, ProtocolType.Tcp);
            var deadPeers = new DeadPeerDetection(probe, kestrel.ApplicationServices.GetRequiredService<ILogger<DeadPeerDetection>>());
            kestrel.ConfigureEndpointDefaults(endpoint =>
            {
                endpoint.Use(next => connection => limiter.ServeAsync(connection, next));
                deadPeers.Use(endpoint);
                endpoint.LimitHandshakes();
            });
            KestrelServerLimits limits = kestrel.Limits;
            limits.MaxRequestBodySize = MaxDiscardedBytes;
            limits.MaxRequestLineSize = MaxHeadBytes;
            limits.MaxRequestHeadersTotalSize = MaxHeadBytes;
            limits.Http2.MaxStreamsPerConnection = MaxStreams;
            limits.Http2.InitialConnectionWindowSize = 2 * MaxReadAheadBytes;
            limits.Http2.InitialStreamWindowSize = 2 * MaxReadAheadBytes;
            limits.RequestHeadersTimeout = TimeSpan.FromSeconds(30);
            limits.KeepAliveTimeout = ConnectionLimiter.IdleTime;
            // HTTP/2 gateways close idle connections, and TCP keep-alive does not count as activity for them.
            limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(10);
            limits.MinRequestBodyDataRate = new MinDataRate(bytesPerSecond: 240, gracePeriod: TimeSpan.FromSeconds(5));
            // This covers small responses. Large responses have their own deadline.
            limits.MinResponseDataRate = new MinDataRate(
                ResponseWriter.MaxSmallBytes / ResponseWriter.ReadingTime.TotalSeconds,
                gracePeriod: TimeSpan.FromSeconds(5)
            );
        });
    }

    /// <summary>
    /// Binds a listen socket, and checks the actual address whatever setting it came from. No client can connect before this returns.
    /// </summary>
    private static Socket Bind(EndPoint address, bool onlyLoopback)
    {
        Socket socket;
        try
        {
            socket = SocketTransportOptions.CreateDefaultBoundListenSocket(address);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AccessDenied or SocketError.AddressNotAvailable)
        {
            throw new StartupException([
                $"The service cannot listen at {address}: {e.Message}. Set another address, such as ASPNETCORE_URLS=http://127.0.0.1:8080.",
            ]);
        }

        if (!onlyLoopback || socket.LocalEndPoint is not IPEndPoint bound || IPAddress.IsLoopback(bound.Address))
        {
            return socket;
        }

        socket.Dispose();
        throw new StartupException([ListenAddresses.Unprotected($"{bound}")]);
    }
}
