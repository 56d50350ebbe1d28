using LockService.Api.Settings;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Logging.Console;

namespace LockService.Api.Hosting;

/// <summary>Runs the application and logs where to find it.</summary>
internal static partial class ServiceRunner
{
    /// <summary>The environment variables that exist only for the fault tests, which run the released executable.</summary>
    private static readonly (string Name, string Effect)[] s_testVariables =
    [
        ("TEST_LOCKSERVICE_STORE_PORT", "It opens a loopback port to the embedded store, without authentication"),
        ("TEST_LOCKSERVICE_PAGE_ENTRIES", "It changes the page size of long lists of holders and waiters"),
    ];

    /// <summary>
    /// Calls <see cref="WebApplication.RunAsync"/>, but returns at the latest <see cref="GracefulShutdown.Deadline"/> after the shutdown
    /// began. <see cref="HostOptions.ShutdownTimeout"/> cannot enforce that limit, because it does not cover the disposal of services,
    /// where the telemetry exporters block on an unresponsive collector.
    /// </summary>
    /// <returns>The exit code: 1 if the service failed after its start, otherwise 0.</returns>
    /// <exception cref="StartupException">The store cannot be opened, or was written by an incompatible version.</exception>
    internal static async Task<int> RunWithShutdownDeadlineAsync(this WebApplication app)
    {
        ILogger log = app.Logger;
        CoordinationHost store = app.Services.GetRequiredService<CoordinationHost>();
        ConsoleLoggerProvider? console = app.Services.GetServices<ILoggerProvider>().OfType<ConsoleLoggerProvider>().FirstOrDefault();
        using var deadline = new CancellationTokenSource();
        CancellationToken started = app.Lifetime.ApplicationStarted;
        using CancellationTokenRegistration logsStart = started.Register(() => LogStarted(app));
        using CancellationTokenRegistration stopping = app.Lifetime.ApplicationStopping.Register(() =>
            deadline.CancelAfter(GracefulShutdown.Deadline)
        );
        try
        {
            await app.RunAsync().WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            Log.DeadlineExceeded(log);

            // Flushes the warning before the process exits.
            console?.Dispose();
        }
        catch (Exception e) when (started.IsCancellationRequested)
        {
            // Usually a bug in a background service. StartupException.From would report it as a configuration error.
            Log.Failed(log, e);
            return 1;
        }

        return store.Failure is { } failure ? throw failure : 0;
    }

    private static void LogStarted(WebApplication app)
    {
        ILogger log = app.Logger;
        foreach ((string name, string effect) in s_testVariables)
        {
            if (Environment.GetEnvironmentVariable(name) is { Length: > 0 } value)
            {
                Log.TestVariable(log, name, value, effect);
            }
        }

        StoreOptions store = app.Services.GetOptions<StoreOptions>();
        switch (store.ToEmbeddedStoreOptions())
        {
            case { Directory: { } directory }:
                Log.UsesEmbeddedStore(log, directory);
                break;
            case not null:
                Log.UsesMemory(log);
                break;
            default:
                Log.UsesZooKeeper(log, store.ZooKeeper!, store.Root);
                break;
        }

        ICollection<string> addresses = app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        foreach (string address in addresses)
        {
            Log.Listening(log, address);
        }

        if (addresses.Select(BindingAddress.Parse).FirstOrDefault(address => !address.IsUnixPipe && !address.IsNamedPipe) is { } first)
        {
            // A browser cannot open a wildcard address.
            string host = first.Host is "0.0.0.0" or "[::]" or "*" or "+" ? "localhost" : first.Host;
            string url = $"{first.Scheme}://{host}:{first.Port}{app.Services.GetOptions<ServerOptions>().Prefix}";
            Log.Pages(log, $"{url}/swagger", $"{url}/console");
        }
    }

    private static partial class Log
    {
        // IDEs and dotnet watch wait for this wording before they open the browser.
        [LoggerMessage(1, LogLevel.Information, "Now listening on: {Address}")]
        internal static partial void Listening(ILogger log, string address);

        [LoggerMessage(
            2,
            LogLevel.Information,
            "The state is in the embedded store at {Directory}. To use Apache ZooKeeper, set LockService__ZooKeeper=host:2181"
        )]
        internal static partial void UsesEmbeddedStore(ILogger log, string directory);

        [LoggerMessage(3, LogLevel.Information, "The state is in ZooKeeper at {Servers}, under {Root}")]
        internal static partial void UsesZooKeeper(ILogger log, string servers, string root);

        [LoggerMessage(4, LogLevel.Information, "Try the API in Swagger UI at {Swagger} or watch it in the web console at {Console}")]
        internal static partial void Pages(ILogger log, string swagger, string console);

        [LoggerMessage(5, LogLevel.Information, "The state is in memory and is lost when the service stops")]
        internal static partial void UsesMemory(ILogger log);

        [LoggerMessage(6, LogLevel.Warning, "The shutdown was cut short: ZooKeeper or the telemetry collector did not respond in time")]
        internal static partial void DeadlineExceeded(ILogger log);

        [LoggerMessage(7, LogLevel.Warning, "The variable {Name}={Value} is only for LockService's own tests. {Effect}. Unset it")]
        internal static partial void TestVariable(ILogger log, string name, string value, string effect);

        [LoggerMessage(8, LogLevel.Critical, "The service stopped because of an unexpected error. Please report it")]
        internal static partial void Failed(ILogger log, Exception exception);
    }
}
