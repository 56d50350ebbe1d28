using LockService.Recipes;
using Microsoft.Extensions.Hosting.Systemd;

namespace LockService.Api.Hosting;

/// <summary>
/// Ends the service without failing anybody's request, within 10 s:
/// <list type="number">
/// <item>readiness fails, and whoever waits, or would have to, is answered 503;</item>
/// <item>for a moment all other requests are served as ever, until load balancers have noticed; each answer closes its connection;</item>
/// <item>the server stops listening and finishes the requests in flight;</item>
/// <item>the ZooKeeper sessions are closed, which removes what this instance left waiting there.</item>
/// </list>
/// </summary>
/// <remarks>If systemd has started the service, it is told that it has started, and that it stops.</remarks>
internal sealed partial class GracefulShutdown(
    Coordination coordination, ApiOptions options, TimeProvider clock, IHostApplicationLifetime lifetime, ISystemdNotifier systemd, ILogger<GracefulShutdown> log)
    : IHostedLifecycleService
{
    /// <summary>How long steps 2 and 3 may take together; the rest of the 10 s is for step 4, the disposal of the coordination.</summary>
    internal static readonly TimeSpan RequestDeadline = TimeSpan.FromSeconds(6);

    /// <summary>How long all steps may take. The last second is for the process to end.</summary>
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(9);

    private long? _began;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        lifetime.ApplicationStopping.Register(coordination.Drain);
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        systemd.Notify(ServiceState.Ready);
        return Task.CompletedTask;
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        _began = clock.GetTimestamp();
        systemd.Notify(ServiceState.Stopping);
        await Task.Delay(options.DrainDelay, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        TimeSpan left = s_deadline - clock.GetElapsedTime(_began ?? clock.GetTimestamp());
        try
        {
            // The token is that of the requests' deadline, which may have passed.
            await coordination.DisposeAsync().AsTask().WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, clock, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            LeftOpen(log);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The session with ZooKeeper could not be closed in time. It ends with its timeout")]
    private static partial void LeftOpen(ILogger log);
}
