using System.Net;
using LockService.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Logging.Testing;

namespace LockService.Api.Tests;

/// <summary>
/// The service hosted in the test process, on Kestrel and a real port. All such instances share their JIT-compiled code, so one starts in a
/// fraction of the time of a <see cref="ServiceProcess"/>. They also share static meters and activity sources, so tests of metrics and
/// traces need a process.
/// </summary>
internal sealed class InProcessService : TestService
{
    /// <summary>The setting that opens a second port for <see cref="Http2"/>. Without TLS, one port cannot serve both protocols.</summary>
    internal const string WithHttp2 = "--Kestrel:Endpoints:Http2:Protocols=Http2";

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-").FullName;
    private readonly ServiceFactory _factory;

    private InProcessService(string zooKeeper, string[] arguments, Uri? secure, Action<IServiceCollection>? configure)
    {
        _factory = new ServiceFactory(host =>
        {
            host.UseSetting("urls", secure is null ? $"{Address}" : $"{Address};{secure}");
            host.UseSetting("LockService:AuditFile", AuditFile);
            host.UseSetting("LockService:ZooKeeper", zooKeeper);
            if (zooKeeper.Length == 0)
            {
                host.UseSetting("LockService:Store", "memory");
            }

            if (arguments.Contains(WithHttp2))
            {
                Http2.BaseAddress = new Uri($"http://127.0.0.1:{FreePort.Next()}");
                host.UseSetting("Kestrel:Endpoints:Http:Url", $"{Address}");
                host.UseSetting("Kestrel:Endpoints:Http2:Url", $"{Http2.BaseAddress}");
            }

            foreach (string[] setting in arguments.Select(argument => argument.TrimStart('-').Split('=', 2)))
            {
                host.UseSetting(setting[0], setting[1]);
            }

            host.ConfigureServices(services =>
            {
                CaptureLog(services);
                configure?.Invoke(services);
            });
        });
        _factory.UseKestrel();
    }

    internal Caller Caller => new(Http);

    internal HttpClient Http2 { get; } =
        new() { DefaultRequestVersion = HttpVersion.Version20, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };

    internal IServiceProvider Services => _factory.Services;

    private string AuditFile => Path.Combine(_directory, "audit");

    /// <summary>Starts an instance with an in-memory store of its own, and waits until it is ready.</summary>
    /// <param name="settings">Settings without their section, such as <c>MaxWaiters=5</c>.</param>
    internal static async Task<InProcessService> StartAsync(params string[] settings)
    {
        string[] arguments = [.. settings.Select(setting => $"--LockService:{setting}")];
        InProcessService service = await StartOnAsync("", arguments);
        await service.ReadyAsync();
        return service;
    }

    /// <summary>Starts an instance, which may not be ready yet.</summary>
    /// <param name="zooKeeper">The connect string, or empty for an in-memory store of its own.</param>
    /// <param name="arguments">Settings as on the command line, such as <c>--LockService:SessionTimeoutMs=4000</c>.</param>
    internal static Task<InProcessService> StartOnAsync(string zooKeeper, params string[] arguments) =>
        StartOnAsync(zooKeeper, arguments, secure: null, configure: null);

    /// <summary>Starts an instance, which may not be ready yet.</summary>
    /// <param name="zooKeeper">The connect string, or empty for an in-memory store of its own.</param>
    /// <param name="arguments">Settings as on the command line.</param>
    /// <param name="secure">An additional HTTPS address to listen on.</param>
    /// <param name="configure">Replaces services or changes options after the service has registered its own.</param>
    internal static async Task<InProcessService> StartOnAsync(
        string zooKeeper,
        string[] arguments,
        Uri? secure,
        Action<IServiceCollection>? configure
    )
    {
        var service = new InProcessService(zooKeeper, arguments, secure, configure);

        // StartServer blocks until the host has started, and the hosts that already run need the thread pool.
        await Task.Factory.StartNew(
            service._factory.StartServer,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        return service;
    }

    public override IReadOnlyList<string> AuditTail()
    {
        using var reader = new StreamReader(new FileStream(AuditFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));

        // The text after the last line feed is empty, or a line that is still being written.
        return reader.ReadToEnd().Split('\n')[..^1];
    }

    public override async ValueTask DisposeAsync()
    {
        Http.Dispose();
        Http2.Dispose();
        await _factory.DisposeAsync();

        // Program.cs disposes of the host concurrently with the factory, and Windows cannot delete files that are still open.
        await Eventually.TrueAsync("the service has closed its files", TryDeleteDirectory);
    }

    private bool TryDeleteDirectory()
    {
        try
        {
            Directory.Delete(_directory, recursive: true);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Replaces the console logger with one that has the same filter rules and JSON format.</summary>
    private void CaptureLog(IServiceCollection services)
    {
        services.Remove(services.Single(service => service.ImplementationType == typeof(ConsoleLoggerProvider)));
        services.AddSingleton<ILoggerProvider>(provider =>
        {
            ConsoleFormatter json = provider
                .GetServices<ConsoleFormatter>()
                .First(formatter => formatter.Name == ConsoleFormatterNames.Json);
            var options = new FakeLogCollectorOptions
            {
                OutputFormatter = record => json.Format(record).TrimEnd(),
                OutputSink = AddLogLine,
            };
            return new FakeLoggerProvider(FakeLogCollector.Create(options));
        });
        services.PostConfigure<LoggerFilterOptions>(filter =>
        {
            foreach (LoggerFilterRule rule in filter.Rules.ToArray())
            {
                if (rule.ProviderName == "Console" || rule.ProviderName == typeof(ConsoleLoggerProvider).FullName)
                {
                    filter.Rules.Add(
                        new LoggerFilterRule(typeof(FakeLoggerProvider).FullName, rule.CategoryName, rule.LogLevel, rule.Filter)
                    );
                }
            }
        });
    }
}
