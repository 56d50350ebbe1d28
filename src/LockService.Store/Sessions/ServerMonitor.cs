using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Sessions;

/// <summary>
/// Tracks the state of every ZooKeeper server. A session notices only the failure of its own server, so an ensemble could otherwise lose a
/// server unnoticed, and its quorum with the next one. The states are for operators; no decision depends on them. Thread-safe.
/// </summary>
internal sealed partial class ServerMonitor(
    Func<IEnumerable<ServerName>> servers,
    TlsOptions? tls,
    TimeProvider clock,
    ILogger<ServerMonitor> logger
)
{
    /// <summary>The pause between checks.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>How long a server has to respond before it counts as unreachable.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<ServerName, ServerReport> _reports = new();

    /// <summary>The result of the last check of each server.</summary>
    internal IReadOnlyList<ServerReport> Reports => [.. servers().Distinct().Select(ReportOf)];

    /// <summary>Checks all servers at once.</summary>
    /// <param name="logsChanges">False if the caller logs the states itself.</param>
    /// <param name="stop">Cancels the check.</param>
    internal Task PollAsync(bool logsChanges, CancellationToken stop) =>
        Task.WhenAll(servers().Distinct().Select(server => PollAsync(server, logsChanges, stop)));

    /// <summary>Registers a gauge with one series for each server and state, which is 1 for the current state and 0 for the others.</summary>
    internal void AddTo(Meter meter) =>
        meter.CreateObservableGauge(
            "lockservice.zookeeper.server.state",
            () =>
                from report in Reports
                from state in Enum.GetValues<ServerMode>()
                select new Measurement<int>(state == report.State ? 1 : 0, new("server", report.Address), new("state", state.ToText())),
            description: "1 for the state in which this instance last found a ZooKeeper server, and 0 for the other states"
        );

    private ServerReport ReportOf(ServerName server) => _reports.GetValueOrDefault(server) ?? new(server.ToString(), ServerMode.Unknown);

    private async Task PollAsync(ServerName server, bool logsChanges, CancellationToken stop)
    {
        ServerMode before = ReportOf(server).State;
        ServerReport report = await AskAsync(server, stop);
        _reports[server] = report;
        if (logsChanges && report.State != before && (before != ServerMode.Unknown || !report.State.IsServing()))
        {
            LogLevel level = report.State.IsServing() ? LogLevel.Information : LogLevel.Warning;
            string state = report.Describe();
            string previous = before.ToText();
            Log.Changed(logger, level, report.Address, previous, state);
        }
    }

    private async Task<ServerReport> AskAsync(ServerName server, CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(s_timeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stop);
        try
        {
            ServerMode state = ServerModes.Parse(await FourLetterWord.AskAsync(server, "srvr", tls, either.Token));
            return new(server.ToString(), state, state == ServerMode.Unreachable ? "Connection closed without a response" : null);
        }
        catch (IOException e)
        {
            stop.ThrowIfCancellationRequested();
            return new(server.ToString(), ServerMode.Unreachable, e.Message);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(EventId = 17, Message = "The state of the ZooKeeper server {Server} changed from {Previous} to {State}")]
        internal static partial void Changed(ILogger logger, LogLevel level, string server, string previous, string state);
    }
}
