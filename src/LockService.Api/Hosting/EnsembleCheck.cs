using System.Globalization;
using LockService.Recipes;
using LockService.ZooKeeper;

namespace LockService.Api.Hosting;

/// <summary>The part of <see cref="CheckCommand"/> that asks ZooKeeper: each server by its four-letter words, and one through a session like those of the service.</summary>
internal sealed class EnsembleCheck(CoordinationOptions options, CheckReport report, TimeProvider clock)
{
    /// <summary>Sessions end at ticks, and a server may take some to notice that it has lost its leader: ZooKeeper's usual <c>syncLimit</c>.</summary>
    private const int FewestTicks = 5;

    /// <summary>For each step.</summary>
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
            report.Judge(
                client.SessionTimeout == options.SessionTimeout,
                $"ZooKeeper grants a session timeout of {client.SessionTimeout.TotalMilliseconds} ms.",
                $"LockService__SessionTimeoutMs asks for {options.SessionTimeout.TotalMilliseconds}. Servers allow 2 to 20 ticks, unless minSessionTimeout and maxSessionTimeout are set."
            );
            await CheckAccessAsync(client).WaitAsync(_timeout, clock);
            // It changes nothing, and goes to the disks of a majority like every transaction.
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

        // The second part is always refused, so that nothing is made.
        string probe = $"{path.TrimEnd('/')}/check-{client.SessionId:x}";
        TransactionResult tried = await client.CommitAsync(new Transaction().Create(probe, default, CreateMode.Ephemeral).Check(probe, 1));
        if (tried.FailedIndex == 0)
        {
            report.Fail(
                $"The service may not create nodes below {path} ({tried.Error}). Check its user and password, and the ACL of that node."
            );
            return;
        }

        IReadOnlyList<Acl> acl = (await client.GetAclAsync(options.Root))?.Entries ?? options.Credentials.OwnNodes;
        bool isOpen = acl.Any(entry => entry.Scheme == "world");
        report.Judge(
            !isOpen,
            $"The ACL of {options.Root} is {(isOpen ? "open" : "closed")} to the world.",
            "Whoever reaches ZooKeeper can take locks away. Let only the service reach it, or set LockService__ZooKeeperDigestUser before the first start."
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
                report.Judge(
                    session.TotalMilliseconds >= FewestTicks * tick,
                    $"{server} has a tick time of {tick} ms.",
                    $"A session of fewer than {FewestTicks} ticks may not outlive the failure of a server. Raise LockService__SessionTimeoutMs to {FewestTicks * tick}."
                );
            }
            else
            {
                report.Warn($"{server} does not tell its tick time. Add conf to its 4lw.commands.whitelist.");
            }

            CheckHeap(server, NumberIn(await AskAsync("envi"), "os.memory.max"));
        }
        catch (IOException e)
        {
            report.Warn($"{server} does not answer: {e.Message}");
        }

        Task<string> AskAsync(string word) => FourLetterWord.AskAsync(server, word, options.Tls, deadline.Token);
    }

    private void CheckVersion(ServerName server, string answer)
    {
        Version? version = OldZooKeeperWarning.VersionIn(answer);
        report.Judge(
            version >= OldZooKeeperWarning.Safe,
            version is null ? $"{server} does not tell its version: it may have no quorum." : $"{server} is version {version}.",
            $"Before {OldZooKeeperWarning.Safe} ZooKeeper can lose what it acknowledged (ZOOKEEPER-4394, 4409, 4712, 4925), and two callers can then hold one lock."
        );
        if (answer.Contains("Mode: standalone", StringComparison.Ordinal))
        {
            report.Warn($"{server} is a single server. Nobody is served while it is away. Run three.");
        }
    }

    private void CheckHeap(ServerName server, long? megabytes) =>
        report.Judge(
            // Some collectors of Java leave up to a ninth out of what they tell.
            megabytes >= options.ZooKeeperMegabytes * 7 / 8,
            megabytes is null ? $"{server} does not tell its heap." : $"{server} has a heap of {megabytes} MiB.",
            megabytes is null
                ? "Add envi to its 4lw.commands.whitelist."
                : $"LockService__ZooKeeperMegabytes says {options.ZooKeeperMegabytes}, so callers may store more than it can hold. Lower that, or raise its -Xmx."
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
