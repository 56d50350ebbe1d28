using LockService.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace LockService.TestHost;

/// <summary>
/// The real service inside the test process, with its state in memory and on a free loopback port. It runs from construction to disposal, so
/// it can be an xUnit fixture as it is: <c>IClassFixture&lt;LockServiceTestHost&gt;</c>. Each instance has its own state.
/// </summary>
/// <remarks>
/// It ignores environment variables and <c>appsettings.json</c>, which belong to the application under test. It exports no telemetry, and
/// does not include the native library that the embedded store needs to write to a disk.
/// </remarks>
public class LockServiceTestHost : IDisposable, IAsyncDisposable
{
    private static readonly TimeSpan s_maxStartTime = TimeSpan.FromMinutes(1);

    private readonly WebApplication _app;
    private int _isDisposed;

    /// <summary>Starts the service with its default settings, and blocks until it is ready.</summary>
    public LockServiceTestHost()
        : this(new Dictionary<string, string?>()) { }

    /// <summary>Starts the service with other settings. It is protected because xUnit allows a fixture only one public constructor.</summary>
    /// <param name="settings">The service's settings by their full keys, such as <c>LockService:MaxWaiters</c>.</param>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">A setting is unknown or invalid.</exception>
    /// <exception cref="TimeoutException">The service was not ready after a minute, for example because its ZooKeeper is unreachable.</exception>
    protected LockServiceTestHost(IReadOnlyDictionary<string, string?> settings)
    {
        _app = ServerLoadContext.BuildServer(settings);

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

    private async Task StartAsync()
    {
        try
        {
            await _app.StartAsync().ConfigureAwait(false);
            await WaitUntilReadyAsync().ConfigureAwait(false);
        }
        catch
        {
            await _app.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The service listens before its store has started, so a test's first health check could otherwise fail.</summary>
    private async Task WaitUntilReadyAsync()
    {
        HealthCheckService health = _app.Services.GetRequiredService<HealthCheckService>();
        long start = TimeProvider.System.GetTimestamp();
        while (await health.CheckHealthAsync().ConfigureAwait(false) is { Status: HealthStatus.Unhealthy } report)
        {
            if (TimeProvider.System.GetElapsedTime(start) > s_maxStartTime)
            {
                throw new TimeoutException($"LockService did not become ready. {report.Entries.Values.First().Description}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System).ConfigureAwait(false);
        }
    }
}
