using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Sessions;

/// <summary>
/// Runs the checks of the <see cref="ServerMonitor"/>, and logs an outage as one story: an error with each server's state when it begins, a
/// reminder every minute, and a line when it ends. One loop calls <see cref="CheckAsync"/>.
/// </summary>
/// <param name="outages">The instance's outages.</param>
/// <param name="servers">The servers' states.</param>
/// <param name="cause">Returns why the instance is unready, as far as the session knows; null if there is nothing to log.</param>
/// <param name="clock">The source of time.</param>
/// <param name="logger">The logger.</param>
internal sealed partial class OutageLog(
    OutageHistory outages,
    ServerMonitor servers,
    Func<string?> cause,
    TimeProvider clock,
    ILogger<OutageLog> logger
)
{
    /// <summary>The pause between calls of <see cref="CheckAsync"/>.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The failover after the loss of one server, including a leader election, takes less than this and is no error.</summary>
    private static readonly TimeSpan s_failover = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_reminderInterval = TimeSpan.FromMinutes(1);

    private long? _checkedAt;

    /// <summary>When the current outage was last logged; null if it has not been.</summary>
    private long? _loggedAt;

    /// <summary>The total length of the outages before the logged one.</summary>
    private TimeSpan _earlier;

    /// <summary>Logs whatever is due.</summary>
    internal async Task CheckAsync(CancellationToken stop)
    {
        bool hasEnded = _loggedAt is not null && outages.Current is null;
        TimeSpan earlier = outages.Total;
        string? due = outages.Current >= s_failover && HasPassed(s_reminderInterval, _loggedAt) ? cause() : null;
        if (hasEnded || due is not null || HasPassed(ServerMonitor.Interval, _checkedAt))
        {
            await servers.CheckAsync(logsChanges: due is null && _loggedAt is null, stop);
            _checkedAt = clock.GetTimestamp();
        }

        if (hasEnded)
        {
            _loggedAt = null;
            long seconds = (long)(outages.Total - _earlier).TotalSeconds;
            string states = DescribeServers();
            Log.Ended(logger, seconds, states);
        }
        else if (due is not null)
        {
            // The outage may have ended while the servers were checked. It is logged all the same.
            long seconds = (long)(outages.Current ?? (outages.Total - earlier)).TotalSeconds;
            if (_loggedAt is null)
            {
                _earlier = earlier;
                Log.Began(logger, seconds, Diagnose() ?? due, DescribeServers());
            }
            else
            {
                Log.Continues(logger, seconds, Diagnose() ?? due, DescribeServers());
            }

            _loggedAt = clock.GetTimestamp();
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

    private string DescribeServers() => string.Join(", ", servers.Reports.Select(server => $"{server.Address} {server.Describe()}"));

    private bool HasPassed(TimeSpan time, long? since) => since is null || clock.GetElapsedTime(since.Value) >= time;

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

        [LoggerMessage(16, LogLevel.Information, "The outage ended after {Seconds} s, which count towards no TTL. Servers: {Servers}")]
        internal static partial void Ended(ILogger logger, long seconds, string servers);
    }
}
