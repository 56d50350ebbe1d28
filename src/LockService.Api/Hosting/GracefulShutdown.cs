using LockService.Recipes;
using Microsoft.Extensions.Hosting.Systemd;

namespace LockService.Api.Hosting;

/// <summary>
/// Ends the service without failing anybody's request, within 10 s:
/// <list type="number">
/// <item>readiness fails, and whoever waits, or would have to, is answered 503;</item>
/// <item>for a moment all other requests are served as ever, until load balancers have noticed; each answer closes its connection;</item>
/// <item>the server stops listening and finishes the requests in flight;</item>
/// <item>the ZooKeeper sessions are closed, which removes what this instance left waiting there;</item>
/// <item>what is left of metrics, traces and logs is sent to their collector.</item>
/// </list>
/// </summary>
/// <remarks>If systemd has started the service, it is told that it has started, and that it stops.</remarks>
internal sealed class GracefulShutdown(
    Coordination coordination,
    ApiOptions options,
    TimeProvider clock,
    IHostApplicationLifetime lifetime,
    ISystemdNotifier systemd
) : IHostedLifecycleService
{
    /// <summary>How long steps 2 and 3 may take together; the rest of the time is for the last two.</summary>
    internal static readonly TimeSpan RequestDeadline = TimeSpan.FromSeconds(6);

    /// <summary>How long all steps may take. The last second is for the process to end.</summary>
    internal static readonly TimeSpan Deadline = TimeSpan.FromSeconds(9);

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
        systemd.Notify(ServiceState.Stopping);
        await Task.Delay(options.DrainDelay, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => coordination.DisposeAsync().AsTask();
}
