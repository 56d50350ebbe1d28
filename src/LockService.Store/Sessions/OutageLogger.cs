using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Sessions;

/// <summary>
/// Logs an outage: an error when it begins, a reminder every minute, and a line when it ends, each with the current state of every server.
/// One loop calls <see cref="LogIfDueAsync"/>; any thread may read <see cref="IsReporting"/>.
/// </summary>
/// <param name="outages">The instance's outages.</param>
/// <param name="servers">The servers' states.</param>
/// <param name="cause">Returns why the instance is unready, as far as the session knows; null if there is nothing to log.</param>
internal sealed partial class OutageLogger(
    OutageHistory outages,
    ServerMonitor servers,
    Func<string?> cause,
    TimeProvider clock,
    ILogger<OutageLogger> logger
)
{
    /// <summary>The pause between calls of <see cref="LogIfDueAsync"/>.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The failover after the loss of one server, including a leader election, takes less than this and is no error.</summary>
    private static readonly TimeSpan s_failover = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_reminderInterval = TimeSpan.FromMinutes(1);

    private volatile bool _isReporting;

    /// <summary>When the current outage was last logged.</summary>
    private long _loggedAt;

    /// <summary>The total length of the outages before the logged one.</summary>
    private TimeSpan _earlier;

    /// <summary>Whether the beginning of an outage has been logged, but not yet its end.</summary>
    internal bool IsReporting => _isReporting;

    /// <summary>Logs whatever is due.</summary>
    internal async Task LogIfDueAsync(CancellationToken stop)
    {
        TimeSpan total = outages.Total;
        TimeSpan? current = outages.Current;
        if (!_isReporting && current >= s_failover && cause() is { } first)
        {
            (_isReporting, _earlier, _loggedAt) = (true, total, clock.GetTimestamp());
            string states = await DescribeServersAsync(stop);
            Log.Began(logger, (long)(current.Value + clock.GetElapsedTime(_loggedAt)).TotalSeconds, Diagnose() ?? first, states);
        }
        else if (_isReporting && current is null)
        {
            long seconds = (long)(outages.Total - _earlier).TotalSeconds;
            string states = await DescribeServersAsync(stop);
            Log.Ended(logger, seconds, states);
            _isReporting = false;
        }
        else if (_isReporting && current is { } length && clock.GetElapsedTime(_loggedAt) >= s_reminderInterval && cause() is { } latest)
        {
            _loggedAt = clock.GetTimestamp();
            string states = await DescribeServersAsync(stop);
            Log.Continues(logger, (long)length.TotalSeconds, Diagnose() ?? latest, states);
        }
    }

    /// <returns>The cause of the outage, if the servers' states reveal it.</returns>
    private string? Diagnose()
    {
        ServerMode[] states = [.. servers.Reports.Select(server => server.State)];
        if (!states.Any(state => state.IsServing()) && states.Contains(ServerMode.NoQuorum))
        {
            return "ZooKeeper has no quorum: a majority of its servers must run and reach each other";
        }

        return states.All(state => state == ServerMode.Unreachable) ? "No ZooKeeper server responds" : null;
    }

    private async Task<string> DescribeServersAsync(CancellationToken stop)
    {
        await servers.PollAsync(logsChanges: false, stop);
        return string.Join(", ", servers.Reports.Select(server => $"{server.Address} {server.Describe()}"));
    }

    private static partial class Log
    {
        [LoggerMessage(
            15,
            LogLevel.Error,
            "An outage began {Seconds} s ago. {Cause}. Until it ends, requests to this instance fail and it expires no lease. Servers: {Servers}"
        )]
        internal static partial void Began(ILogger logger, long seconds, string cause, string servers);

        [LoggerMessage(18, LogLevel.Warning, "The outage has lasted {Seconds} s. {Cause}. Servers: {Servers}")]
        internal static partial void Continues(ILogger logger, long seconds, string cause, string servers);

        [LoggerMessage(
            16,
            LogLevel.Information,
            "The outage ended after {Seconds} s. This instance gives lease holders that much extra time to renew. Servers: {Servers}"
        )]
        internal static partial void Ended(ILogger logger, long seconds, string servers);
    }
}
