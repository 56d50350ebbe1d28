using System.Globalization;
using LockService.Recipes;
using LockService.ZooKeeper;

namespace LockService.Api.Hosting;

/// <summary>
/// The ZooKeeper part of <see cref="CheckCommand"/>. It opens a session as the service would, and queries each server with four-letter
/// commands.
/// </summary>
internal sealed class EnsembleCheck(CoordinationOptions options, CheckReport report, TimeProvider clock)
{
    /// <summary>
    /// The minimum session timeout in ticks. It equals ZooKeeper's usual <c>syncLimit</c>, the time that a server may need to detect the
    /// loss of its leader.
    /// </summary>
    private const int FewestTicks = 5;

    /// <summary>The timeout of each step.</summary>
    private readonly TimeSpan _timeout = 4 * options.StoreDeadline;

    internal async Task RunAsync()
    {
        await using var client = new ZooKeeperClient(
            new ZooKeeperOptions
            {
                Servers = options.ZooKeeper,
                SessionTimeout = options.SessionTimeout,
                Tls = options.Tls,
                Credentials = options.Credentials,
            }
        );
        try
        {
            await client.WhenConnectedAsync().WaitAsync(_timeout, clock);
            report.Check(
                client.SessionTimeout == options.SessionTimeout,
                $"ZooKeeper grants a session timeout of {client.SessionTimeout.TotalMilliseconds} ms.",
                $"LockService__SessionTimeoutMs asks for {options.SessionTimeout.TotalMilliseconds} ms. ZooKeeper limits the session "
                    + "timeout to between 2 and 20 times its tickTime, unless minSessionTimeout and maxSessionTimeout are set."
            );
            await CheckAccessAsync(client).WaitAsync(_timeout, clock);
            // A check-only transaction changes nothing, but is written to a quorum of disks like any other.
            await report.MeasureAsync("ZooKeeper's disks", () =>
                client.CommitAsync(new Transaction().Check("/", -1)).WaitAsync(_timeout, clock)
            );
        }
        catch (Exception e) when (e is ZooKeeperException or TimeoutException)
        {
            report.Fail($"ZooKeeper at {string.Join(',', options.ZooKeeper.Servers)} cannot be used: {client.Status.Failure ?? e.Message}");
        }

        foreach (ServerName server in options.ZooKeeper.Servers)
        {
            await CheckServerAsync(server, client.SessionId == 0 ? options.SessionTimeout : client.SessionTimeout);
        }
    }

    private async Task CheckAccessAsync(ZooKeeperClient client)
    {
        string path = options.Root;
        while (await client.ExistsAsync(path) is null)
        {
            path = path[..Math.Max(1, path.LastIndexOf('/'))];
        }

        // The version check always fails, so the transaction tests the create permission without creating anything.
        string probe = $"{path.TrimEnd('/')}/check-{client.SessionId:x}";
        TransactionResult tried = await client.CommitAsync(new Transaction().Create(probe, default, CreateMode.Ephemeral).Check(probe, 1));
        if (tried.FailedIndex == 0)
        {
            report.Fail(
                $"The service is not allowed to create znodes below {path} ({tried.Error}). Check its user and password, and the ACL of "
                    + "that znode."
            );
            return;
        }

        IReadOnlyList<Acl> acl = (await client.GetAclAsync(options.Root))?.Entries ?? options.Credentials.OwnNodes;
        bool isOpen = acl.Any(entry => entry.Scheme == "world");
        report.Check(
            !isOpen,
            $"The ACL of {options.Root} is {(isOpen ? "open" : "closed")} to the world.",
            "Anyone who can reach ZooKeeper can delete locks. Restrict network access to ZooKeeper, or set "
                + "LockService__ZooKeeperDigestUser before the first start."
        );
    }

    private async Task CheckServerAsync(ServerName server, TimeSpan session)
    {
        using var deadline = new CancellationTokenSource(_timeout, clock);
        try
        {
            CheckVersion(server, await AskAsync("srvr"));
            if (NumberIn(await AskAsync("conf"), "tickTime") is { } tick)
            {
                report.Check(
                    session.TotalMilliseconds >= FewestTicks * tick,
                    $"{server} has a tick time of {tick} ms.",
                    $"With a session timeout of fewer than {FewestTicks} ticks, the session may expire when a server fails. Raise "
                        + $"LockService__SessionTimeoutMs to {FewestTicks * tick}."
                );
            }
            else
            {
                report.Warn($"{server} does not report its tick time. Add conf to its 4lw.commands.whitelist.");
            }

            CheckHeap(server, NumberIn(await AskAsync("envi"), "os.memory.max"));
        }
        catch (IOException e)
        {
            report.Warn($"{server} does not respond: {e.Message}");
        }

        Task<string> AskAsync(string word) => FourLetterWord.AskAsync(server, word, options.Tls, deadline.Token);
    }

    private void CheckVersion(ServerName server, string answer)
    {
        Version? version = OldZooKeeperWarning.VersionIn(answer);
        report.Check(
            version >= OldZooKeeperWarning.Safe,
            version is null ? $"{server} does not report its version: it may have no quorum." : $"{server} is version {version}.",
            $"Before {OldZooKeeperWarning.Safe}, ZooKeeper can lose acknowledged writes (ZOOKEEPER-4394, 4409, 4712, 4925), and two "
                + "clients can then hold the same lock."
        );
        if (answer.Contains("Mode: standalone", StringComparison.Ordinal))
        {
            report.Warn($"{server} is a single server, so the service is unavailable whenever it is down. Run three servers.");
        }
    }

    private void CheckHeap(ServerName server, long? megabytes) =>
        report.Check(
            // Some Java garbage collectors report up to a ninth less than the configured heap.
            megabytes >= options.ZooKeeperMegabytes * 7 / 8,
            megabytes is null ? $"{server} does not report its heap size." : $"{server} has a heap of {megabytes} MiB.",
            megabytes is null
                ? "Add envi to its 4lw.commands.whitelist."
                : $"LockService__ZooKeeperMegabytes is {options.ZooKeeperMegabytes}, so clients may store more than this server can "
                    + "hold. Lower the setting, or raise the server's -Xmx."
        );

    private static long? NumberIn(string answer, string name) =>
        long.TryParse(
            answer
                .Split('\n')
                .FirstOrDefault(line => line.StartsWith($"{name}=", StringComparison.Ordinal))
                ?[(name.Length + 1)..].TrimEnd('\r', 'M', 'B'),
            CultureInfo.InvariantCulture,
            out long number
        )
            ? number
            : null;
}
