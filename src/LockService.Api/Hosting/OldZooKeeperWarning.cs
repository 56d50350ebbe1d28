using System.Text.RegularExpressions;
using LockService.ZooKeeper;

namespace LockService.Api.Hosting;

/// <summary>
/// Warns at start of ZooKeeper servers that can lose what they acknowledged: those before 3.9.4 (ZOOKEEPER-4394, 4409, 4712 and 4925). It asks each by the
/// word <c>srvr</c>, which servers answer unless they are set not to. Of one that does not answer nothing is said, and nothing waits for it.
/// </summary>
internal sealed partial class OldZooKeeperWarning(ApiOptions options, TimeProvider clock, ILogger<OldZooKeeperWarning> log)
    : BackgroundService
{
    internal static readonly Version Safe = new(3, 9, 4);

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    /// <summary>Null if the answer to <c>srvr</c> tells none.</summary>
    internal static Version? VersionIn(string answer) =>
        ServerVersion().Match(answer) is { Success: true } match ? Version.Parse(match.Groups[1].Value) : null;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(options.Coordination.ZooKeeper.Servers.Select(server => CheckAsync(server, stoppingToken)));

    private async Task CheckAsync(ServerName server, CancellationToken stoppingToken)
    {
        using var patience = new CancellationTokenSource(s_patience, clock);
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stoppingToken);
        try
        {
            if (VersionIn(await FourLetterWord.AskAsync(server, "srvr", tls: null, ends.Token)) is { } version && version < Safe)
            {
                Log.CanLose(log, server, version);
            }
        }
        catch (IOException)
        {
            // Whether ZooKeeper is there is told by those who need it.
        }
    }

    [GeneratedRegex(@"^Zookeeper version: (\d{1,9}\.\d{1,9}\.\d{1,9})\b")]
    private static partial Regex ServerVersion();

    private static partial class Log
    {
        [LoggerMessage(
            1,
            LogLevel.Warning,
            "ZooKeeper at {Server} is version {Version}. Before 3.9.4 it can lose what it acknowledged when servers fail, and two callers can then hold one lock. See docs/guarantees.md"
        )]
        internal static partial void CanLose(ILogger log, ServerName server, Version version);
    }
}
