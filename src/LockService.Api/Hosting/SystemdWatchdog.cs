using System.Globalization;
using Microsoft.Extensions.Hosting.Systemd;

namespace LockService.Api.Hosting;

/// <summary>
/// Pings systemd's watchdog from the thread pool, so that a hung process is restarted. Like <c>/livez</c>, it does not check ZooKeeper,
/// because a restart would not bring ZooKeeper back.
/// </summary>
internal sealed class SystemdWatchdog(ISystemdNotifier systemd, TimeProvider clock) : BackgroundService
{
    /// <summary>The unit's <c>WatchdogSec</c>; null if there is none, or if it is meant for another process (sd_watchdog_enabled(3)).</summary>
    internal static TimeSpan? Timeout =>
        long.TryParse(Environment.GetEnvironmentVariable("WATCHDOG_USEC"), CultureInfo.InvariantCulture, out long microseconds)
        && microseconds >= 4_000
        && (Environment.GetEnvironmentVariable("WATCHDOG_PID") is not { } process || process == $"{Environment.ProcessId}")
            ? TimeSpan.FromMicroseconds(microseconds)
            : null;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Timeout!.Value / 4, clock);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            systemd.Notify(new ServiceState("WATCHDOG=1"));
        }
    }
}
