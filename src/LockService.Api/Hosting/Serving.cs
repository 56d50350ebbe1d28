using LockService.Recipes;
using Microsoft.Extensions.Logging.Console;

namespace LockService.Api.Hosting;

/// <summary>What the service does between its start and its end.</summary>
internal static partial class Serving
{
    /// <summary>
    /// Tells where it is, and serves until it is told to end or turns out to have been started on the store of another version. It has served nobody then.
    /// What is not done at the <see cref="GracefulShutdown.Deadline"/> is left undone.
    /// </summary>
    /// <returns>What the operator has to mend; null if the service was told to end.</returns>
    internal static async Task<StartupException?> ServeAsync(this WebApplication app)
    {
        ILogger log = app.Logger;
        ConsoleLoggerProvider console = app.Services.GetServices<ILoggerProvider>().OfType<ConsoleLoggerProvider>().Single();
        using var overdue = new CancellationTokenSource();
        using CancellationTokenRegistration stopping = app.Lifetime.ApplicationStopping.Register(() =>
            overdue.CancelAfter(GracefulShutdown.Deadline)
        );
        try
        {
            // On another thread: exporters block theirs while they are disposed.
            return await Task.Run(async () =>
                {
                    await using (app)
                    {
                        return await ServeUntilEndAsync(app);
                    }
                })
                .WaitAsync(overdue.Token);
        }
        catch (OperationCanceledException) when (overdue.IsCancellationRequested)
        {
            Log.Overdue(log);

            // Waits until its thread has written the line.
            console.Dispose();
            return null;
        }
    }

    private static async Task<StartupException?> ServeUntilEndAsync(WebApplication app)
    {
        Task ended = app.WaitForShutdownAsync();
        Task<StoreLayoutException?> layout = app.Services.GetRequiredService<Coordination>().Layout;
        if (!layout.IsCompletedSuccessfully || await layout is null)
        {
            Tell(app.Logger, app.Urls, app.Services.GetRequiredService<ApiOptions>());
        }

        // A shutdown before there ever was a connection cancels the look at the layout.
        await Task.WhenAny(ended, layout);
        if (layout.IsCompletedSuccessfully && await layout is { } refusal)
        {
            return new StartupException([$"{ApiOptions.Section}:Root: {refusal.Message}"]);
        }

        await ended;
        return null;
    }

    private static void Tell(ILogger log, ICollection<string> addresses, ApiOptions options)
    {
        Log.Listens(log, string.Join(", ", addresses));
        switch (options.Node)
        {
            case { Directory: { } directory }:
                Log.KeepsState(log, directory);
                break;
            case not null:
                Log.KeepsNothing(log);
                break;
            default:
                Log.UsesZooKeeper(log, string.Join(',', options.Coordination.ZooKeeper.Servers), options.Coordination.Root);
                break;
        }

        if (addresses.FirstOrDefault() is { } address)
        {
            // Where it listens on all addresses, this machine's own is one that a browser can open.
            var found = BindingAddress.Parse(address);
            string host = found.Host is "0.0.0.0" or "[::]" or "*" or "+" ? "localhost" : found.Host;
            Log.HasConsole(log, $"{found.Scheme}://{host}:{found.Port}/console");
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Information, "LockService listens at {Address}")]
        internal static partial void Listens(ILogger log, string address);

        [LoggerMessage(2, LogLevel.Information, "The state is in the embedded store, in {Directory}")]
        internal static partial void KeepsState(ILogger log, string directory);

        [LoggerMessage(3, LogLevel.Information, "The state is in ZooKeeper at {Servers}, under {Root}")]
        internal static partial void UsesZooKeeper(ILogger log, string servers, string root);

        [LoggerMessage(4, LogLevel.Information, "The console is at {Address}")]
        internal static partial void HasConsole(ILogger log, string address);

        [LoggerMessage(5, LogLevel.Information, "The state is in memory, and gone when the service ends")]
        internal static partial void KeepsNothing(ILogger log);

        [LoggerMessage(6, LogLevel.Warning, "The shutdown was cut short: ZooKeeper or the collector of telemetry did not answer in time")]
        internal static partial void Overdue(ILogger log);
    }
}
