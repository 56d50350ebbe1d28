using LockService.Api.Hosting;
using LockService.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace LockService.TestHost;

/// <summary>
/// The real service inside the test process, with its state in memory and on a free loopback port. It runs from construction to disposal, so
/// it can be an xUnit fixture as it is: <c>IClassFixture&lt;LockServiceTestHost&gt;</c>. Each instance has its own state.
/// </summary>
/// <remarks>It ignores environment variables and <c>appsettings.json</c>, which belong to the application under test.</remarks>
public class LockServiceTestHost : IDisposable, IAsyncDisposable
{
    private static readonly string[] s_arguments =
    [
        "--urls=http://127.0.0.1:0",
        "--environment=Production",
        "--applicationName=LockService.Api",
        "--LockService:Store=memory",
        "--LockService:DrainDelayMs=0",
        "--Logging:LogLevel:Default=Warning",
        $"--Logging:LogLevel:{Api.Audit.AuditMiddleware.Category}=None",
    ];

    private readonly WebApplication _app;
    private int _isDisposed;

    /// <summary>Starts the service with its default settings, and blocks until it is listening.</summary>
    public LockServiceTestHost()
        : this(new Dictionary<string, string?>()) { }

    /// <summary>Starts the service with other settings. It is protected because xUnit allows a fixture only one public constructor.</summary>
    /// <param name="settings">The service's settings by their full keys, such as <c>LockService:MaxWaiters</c>.</param>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">A setting is unknown or invalid.</exception>
    protected LockServiceTestHost(IReadOnlyDictionary<string, string?> settings)
    {
        WebApplicationBuilder builder = ServiceDefaults.CreateBuilder(s_arguments);
        IList<IConfigurationSource> sources = builder.Configuration.Sources;
        foreach (IConfigurationSource source in sources.Where(IsOfApplication).ToArray())
        {
            sources.Remove(source);
        }

        builder.Configuration.AddInMemoryCollection(settings);
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        _app = Program.Build(builder, args: []);

        // On the thread pool, because a test framework's synchronization context may have no thread to spare.
        Task.Run(StartAsync).GetAwaiter().GetResult();
        Url = new Uri(_app.Urls.First());
    }

    /// <summary>The service's base URL, for <see cref="LockServiceOptions.Url"/>.</summary>
    public Uri Url { get; }

    /// <summary>Creates a client of this service. The caller disposes it.</summary>
    public LockServiceClient CreateClient() => new(new LockServiceOptions { Url = Url });

    /// <summary>Stops the service and discards its state.</summary>
    public void Dispose()
    {
        Task.Run(() => DisposeAsync().AsTask()).GetAwaiter().GetResult();
        GC.SuppressFinalize(this);
    }

    /// <inheritdoc cref="Dispose"/>
    public virtual async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            await _app.StopAsync().ConfigureAwait(false);
            await _app.DisposeAsync().ConfigureAwait(false);
        }

        GC.SuppressFinalize(this);
    }

    private static bool IsOfApplication(IConfigurationSource source) =>
        source is EnvironmentVariablesConfigurationSource or FileConfigurationSource;

    private async Task StartAsync()
    {
        try
        {
            await _app.StartAsync().ConfigureAwait(false);
        }
        catch
        {
            await _app.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The default lifetime would intercept Ctrl+C and SIGTERM, which are meant for the test runner.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
