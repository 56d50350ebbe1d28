using System.Text.RegularExpressions;
using LockService.ZooKeeper;

namespace LockService.Api.Hosting;

/// <summary>
/// Logs a warning at start-up for each ZooKeeper server older than 3.9.4, because those versions can lose acknowledged writes
/// (ZOOKEEPER-4394, 4409, 4712 and 4925). It sends the <c>srvr</c> command, which is enabled by default. The check runs in the background
/// and ignores servers that do not respond.
/// </summary>
internal sealed partial class OldZooKeeperWarning(
    IReadOnlyList<ServerName> servers,
    TlsOptions? tls,
    Task connected,
    TimeProvider clock,
    ILogger<OldZooKeeperWarning> log
) : BackgroundService
{
    internal static readonly Version Safe = new(3, 9, 4);

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    /// <summary>Creates the check for the configured servers. With the embedded store it does nothing.</summary>
    internal static OldZooKeeperWarning Create(IServiceProvider services) =>
        new(
            services.GetOptions<StoreOptions>().ZooKeeper is { } servers ? ConnectString.Parse(servers).Servers : [],
            services.GetCoordinationOptions().Tls,
            services.GetRequiredService<CoordinationHost>().Coordination.Layout,
            services.GetRequiredService<TimeProvider>(),
            services.GetRequiredService<ILogger<OldZooKeeperWarning>>()
        );

    /// <summary>Parses the version from a response to <c>srvr</c>, or returns null if it has none.</summary>
    internal static Version? VersionIn(string answer) =>
        ServerVersion().Match(answer) is { Success: true } match ? Version.Parse(match.Groups[1].Value) : null;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Wait for the first session, so that an ensemble that starts after this instance is checked too.
        await connected.WaitAsync(stoppingToken);
        await Task.WhenAll(servers.Select(server => CheckAsync(server, stoppingToken)));
    }

    private async Task CheckAsync(ServerName server, CancellationToken stoppingToken)
    {
        using var timeout = new CancellationTokenSource(s_timeout, clock);
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stoppingToken);
        try
        {
            if (VersionIn(await FourLetterWord.AskAsync(server, "srvr", tls, ends.Token)) is { } version && version < Safe)
            {
                Log.CanLose(log, server, version);
            }
        }
        catch (IOException)
        {
            // The ZooKeeper client reports unreachable servers.
        }
    }

    [GeneratedRegex(@"^Zookeeper version: (\d{1,9}\.\d{1,9}\.\d{1,9})\b")]
    private static partial Regex ServerVersion();

    private static partial class Log
    {
        [LoggerMessage(
            1,
            LogLevel.Warning,
            "ZooKeeper at {Server} is version {Version}. Before 3.9.4 it can lose acknowledged writes when servers fail, and two "
                + "clients can then hold the same lock. See docs/concepts/guarantees.md"
        )]
        internal static partial void CanLose(ILogger log, ServerName server, Version version);
    }
}
