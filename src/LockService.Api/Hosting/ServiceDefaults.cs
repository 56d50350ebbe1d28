using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Api.Guards;
using LockService.Api.Problems;
using LockService.Contracts;
using LockService.Node;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Configuration.Memory;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging.Console;

namespace LockService.Api.Hosting;

/// <summary>How the service is put together, one method per line of Program.cs.</summary>
internal static class ServiceDefaults
{
    /// <summary>
    /// Larger bodies cut the connection. Those between this and the limit of the contract are read to their end and thrown away, since
    /// many clients look for the answer only after they have sent everything, and would see a broken connection instead of the 413.
    /// </summary>
    private const long MaxDiscardedBytes = 64 * 1024 * 1024;

    /// <summary>
    /// Of a request's first line, and of its headers. They are in memory several times over, without a key and for each connection. A name of 10 KiB is still refused as
    /// a name, with a problem that says so.
    /// </summary>
    private const int MaxHeadBytes = 16 * 1024;

    /// <summary>What a connection may have sent without anybody reading it, such as requests behind one that waits. The server's own limit is 1 MiB.</summary>
    private const int MaxReadAheadBytes = 64 * 1024;

    /// <summary>
    /// Connections that may wait to be accepted. When an instance has ended, all of its clients come to the next one at the same moment, and those for whom there is no room
    /// try again after seconds only. Systems allow no more than this by default.
    /// </summary>
    private const int MaxArriving = 4096;

    /// <summary>
    /// Configuration that everything else overrides.
    /// </summary>
    private static readonly Dictionary<string, string?> s_defaults = new()
    {
        ["Logging:LogLevel:Default"] = "Information",
        ["Logging:LogLevel:Microsoft.AspNetCore"] = "Warning",
        // Where it listens is told by the service itself.
        ["Logging:LogLevel:Microsoft.Hosting.Lifetime"] = "Warning",
        // Refusals are logged elsewhere, in one line and not three.
        ["Logging:LogLevel:LockService.Api.Access.KeyAuthentication"] = "Warning",
        // Of traces that no caller has begun, so many are recorded.
        ["OTEL_TRACES_SAMPLER"] = "parentbased_traceidratio",
        ["OTEL_TRACES_SAMPLER_ARG"] = "0.01",
        // When the service ends it sends what is left, three times. A collector that hangs must not keep it for more than 10 s.
        ["OTEL_EXPORTER_OTLP_TIMEOUT"] = "2000",
        // What keeps the service from starting is told once, on standard error.
        ["Logging:LogLevel:Microsoft.Extensions.Hosting.Internal.Host"] = "None",
    };

    /// <summary>
    /// What the framework logs with the paths or the bytes of requests in it, which have lease ids and keys in them. These are off whatever the settings say.
    /// The level of the first one also decides whether every request gets an activity, wanted or not.
    /// </summary>
    private static readonly string[] s_indiscreet =
    [
        "Microsoft.AspNetCore.Hosting.Diagnostics",
        "Microsoft.AspNetCore.Routing.Matching.DfaMatcher",
        "Microsoft.AspNetCore.Server.Kestrel.BadRequests",
    ];

    internal static WebApplicationBuilder CreateBuilder(string[] args)
    {
        // appsettings.json lies beside the program, from wherever that is started. Nothing watches it: what may change is in the file of settings.
        var options = new WebApplicationOptions
        {
            Args = ["--hostBuilder:reloadConfigOnChange=false", .. args],
            ContentRootPath = AppContext.BaseDirectory,
        };
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(options);
        ((IConfigurationBuilder)builder.Configuration).Sources.Insert(0, new MemoryConfigurationSource { InitialData = s_defaults });
        return builder;
    }

    internal static void AddLogs(this WebApplicationBuilder builder, ApiOptions options)
    {
        builder.Logging.ClearProviders();
        builder.Logging.AddJsonConsole(console =>
        {
            console.UseUtcTimestamp = true;
            console.TimestampFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";
        });
        builder.Logging.AddConsoleFormatter<LogLines, ConsoleFormatterOptions>();
        builder.Services.Configure<ConsoleLoggerOptions>(console =>
        {
            console.FormatterName = options.HasJsonLogs ? ConsoleFormatterNames.Json : LogLines.FormatterName;
            // If nobody takes lines off the output, the service must not wait for that.
            console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite;
        });
        builder.HidePaths<ConsoleLoggerProvider>();
    }

    /// <summary>Keeps what is indiscreet from a receiver of logs.</summary>
    internal static void HidePaths<TProvider>(this WebApplicationBuilder builder)
        where TProvider : ILoggerProvider =>
        // The last rule for a category of this provider counts.
        builder.Services.PostConfigure<LoggerFilterOptions>(filter =>
            Array.ForEach(s_indiscreet, category =>
                filter.Rules.Add(new LoggerFilterRule(typeof(TProvider).FullName, category, LogLevel.None, null))
            )
        );

    internal static void AddCoordination(this WebApplicationBuilder builder, ApiOptions options)
    {
        builder.Services.AddSingleton(options);
        builder.Services.AddSingleton(new CurrentSettings(options));
        builder.Services.AddSingleton(TimeProvider.System);
        builder.Services.AddSingleton<ProblemMapper>();
        CoordinationOptions coordination = options.Coordination;
        if (options.Node is { } node)
        {
            // Disposed of after the coordination, which needs it and is made later.
            builder.Services.AddSingleton(services =>
                EmbeddedStore.Open(node, services.GetRequiredService<TimeProvider>(), services.GetRequiredService<ILogger<ZooKeeperNode>>())
            );
        }
        else if (coordination.Tls is null)
        {
            builder.Services.AddHostedService<OldZooKeeperWarning>();
        }

        builder.Services.AddSingleton(services => new Coordination(
            services.GetService<ZooKeeperNode>() is { } inside
                ? coordination with
                {
                    InProcess = inside.Connect,
                    ZooKeeperMegabytes = (int)(options.Node!.MaxBytes >> 20),
                }
                : coordination,
            services.GetRequiredService<TimeProvider>(),
            services.GetRequiredService<ILoggerFactory>()
        ));
        builder.Services.AddSingleton<ISystemdNotifier, SystemdNotifier>();
        if (SystemdWatchdog.Timeout is not null)
        {
            builder.Services.AddHostedService<SystemdWatchdog>();
        }

        builder.Services.AddHostedService<GracefulShutdown>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = GracefulShutdown.RequestDeadline);
    }

    internal static void AddContractJson(this WebApplicationBuilder builder) =>
        builder.Services.Configure<JsonOptions>(json =>
        {
            JsonSerializerOptions contract = ContractJson.Options;
            json.SerializerOptions.TypeInfoResolverChain.Insert(0, contract.TypeInfoResolver!);
            foreach (JsonConverter converter in contract.Converters)
            {
                json.SerializerOptions.Converters.Add(converter);
            }

            json.SerializerOptions.Encoder = contract.Encoder;
            json.SerializerOptions.NumberHandling = contract.NumberHandling;
            json.SerializerOptions.DefaultIgnoreCondition = contract.DefaultIgnoreCondition;
            json.SerializerOptions.RespectNullableAnnotations = true;
        });

    internal static void AddKestrel(this WebApplicationBuilder builder, ApiOptions options)
    {
        // Lines end with CR LF. What takes a bare LF for an end and what does not would see different requests in the same bytes.
        AppContext.SetSwitch("Microsoft.AspNetCore.Server.Kestrel.DisableHttp1LineFeedTerminators", true);
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.AddHttps(options.Access);
        builder.Services.AddHostedService<ServerRejections>();
        if (ListenAddresses.Read(builder.Configuration).Length == 0)
        {
            builder.WebHost.UseUrls(ListenAddresses.Default);
        }

        bool strangersMayDoAll = !options.Access.IsOn && !options.Access.Anonymous;
        builder.WebHost.UseSockets(sockets =>
        {
            sockets.MaxReadBufferSize = MaxReadAheadBytes;
            sockets.Backlog = MaxArriving;
            sockets.CreateBoundListenSocket = address => Bind(address, onlyLoopback: strangersMayDoAll);
        });
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            // The server's own limit would cut everybody alike.
            var admission = new ConnectionAdmission(
                options.MaxConnections,
                kestrel.ApplicationServices.GetRequiredService<TimeProvider>(),
                kestrel.ApplicationServices.GetRequiredService<ILogger<ConnectionAdmission>>()
            );
            kestrel.ConfigureEndpointDefaults(endpoint =>
            {
                endpoint.Use(next => connection => admission.ServeAsync(connection, next));
                DeadPeerDetection.Use(endpoint);
            });
            KestrelServerLimits limits = kestrel.Limits;
            limits.MaxRequestBodySize = MaxDiscardedBytes;
            limits.MaxRequestLineSize = MaxHeadBytes;
            limits.MaxRequestHeadersTotalSize = MaxHeadBytes;
            // Sockets it counts apart from the others.
            limits.MaxConcurrentUpgradedConnections = options.MaxConnections;
            limits.Http2.InitialConnectionWindowSize = 2 * MaxReadAheadBytes;
            limits.Http2.InitialStreamWindowSize = 2 * MaxReadAheadBytes;
            limits.RequestHeadersTimeout = TimeSpan.FromSeconds(30);
            limits.KeepAliveTimeout = ConnectionAdmission.IdleTime;
            // Gateways that speak HTTP/2 close what is idle, and count only its own messages.
            limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(10);
            limits.MinRequestBodyDataRate = new MinDataRate(bytesPerSecond: 240, gracePeriod: TimeSpan.FromSeconds(5));
            // Longer answers have a deadline of their own.
            limits.MinResponseDataRate = new MinDataRate(
                UnreadAnswers.LongBytes / UnreadAnswers.ReadingTime.TotalSeconds,
                gracePeriod: TimeSpan.FromSeconds(5)
            );
        });
    }

    /// <summary>Called for every address of the server, whatever setting it comes from. Nobody can connect before it returns.</summary>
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
        throw new StartupException([ListenAddresses.Strangers($"{bound}")]);
    }
}
