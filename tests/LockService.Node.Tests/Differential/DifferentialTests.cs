using System.Globalization;
using LockService.Node.Tests.Wire;
using LockService.Testing;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using Xunit.Abstractions;

namespace LockService.Node.Tests.Differential;

/// <summary>
/// The node and Apache ZooKeeper get the same random requests from several clients, and must say the same: results, errors, Stats, the parts of
/// transactions, and notifications in their places among the replies. Halfway both are started again, and must go on as if nothing had been.
/// </summary>
/// <remarks>
/// <para>What may differ, and is made equal by <see cref="ReplyText"/> and <see cref="Contestant"/>: times, ids of sessions, where zxids begin, the order of
/// children, of identities, and of nodes that one session's end deletes.</para>
/// <para>What does differ, and is not asked by <see cref="RandomRequests"/>: a change with null for a path is refused by both, but Apache counts a transaction;
/// watches at a null path, which Apache accepts and never fires; the descendants of an empty path, among which Apache counts the root; a time to live
/// without its flag, which ends Apache's process; operations that only its servers send; quotas and reconfiguration, which the node does not have.</para>
/// <para>ZooKeeper before 3.9.3, such as Debian's 3.8.0, differs from later ones in more, so fewer kinds of request are compared with it.</para>
/// </remarks>
public sealed class DifferentialTests(ITestOutputHelper output) : IDisposable
{
    private const int Clients = 6;

    /// <summary>20,000, a million with LOCKSERVICE_LONG=1, or as many as LOCKSERVICE_DIFFERENTIAL says.</summary>
    private static readonly int s_requests =
        Environment.GetEnvironmentVariable("LOCKSERVICE_DIFFERENTIAL") is { Length: > 0 } given
            ? int.Parse(given, CultureInfo.InvariantCulture)
        : Environment.GetEnvironmentVariable("LOCKSERVICE_LONG") == "1" ? 1_000_000
        : 20_000;

    private static readonly int s_seed =
        Environment.GetEnvironmentVariable("LOCKSERVICE_SEED") is { Length: > 0 } given ? int.Parse(given, CultureInfo.InvariantCulture)
        : s_requests > 20_000 ? Random.Shared.Next()
        : 1;

    /// <summary>Where <c>tests/run.sh</c> puts a newer ZooKeeper than this machine's.</summary>
    private static readonly string s_fetched = Repository.File("artifacts/zookeeper");

    private static readonly (OpCode, ErrorCode)[] s_expected =
    [
        .. new[]
        {
            OpCode.Create,
            OpCode.Create2,
            OpCode.CreateContainer,
            OpCode.CreateTtl,
            OpCode.Delete,
            OpCode.SetData,
            OpCode.SetAcl,
            OpCode.Exists,
            OpCode.GetData,
            OpCode.GetChildren,
            OpCode.GetChildren2,
            OpCode.GetAcl,
            OpCode.Multi,
            OpCode.MultiRead,
            OpCode.SetWatches,
            OpCode.CloseSession,
        }.Select(op => (op, ErrorCode.Ok)),
        .. new[]
        {
            ErrorCode.NoNode,
            ErrorCode.NodeExists,
            ErrorCode.BadVersion,
            ErrorCode.NotEmpty,
            ErrorCode.NoChildrenForEphemerals,
            ErrorCode.BadArguments,
        }.Select(error => (OpCode.Error, error)),
    ];

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-node-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task The_node_answers_as_Apache_ZooKeeper_does()
    {
        var options = new ZooKeeperServerOptions();
        await using ZooKeeperServer apache = await ZooKeeperServer.StartNewAsync(
            options with
            {
                Jars = options.Jars ?? (Directory.Exists(s_fetched) ? s_fetched : null),
                Config = new Dictionary<string, string> { ["maxSessionTimeout"] = "600000" },
                SystemProperties = new Dictionary<string, string>
                {
                    ["znode.container.checkIntervalMs"] = "3600000",
                    ["zookeeper.digest.enabled"] = "false",
                    // It tells of each refusal otherwise.
                    ["org.slf4j.simpleLogger.defaultLogLevel"] = "off",
                },
            }
        );
        var nodeOptions = new NodeOptions
        {
            Directory = _directory,
            Port = FreePort.Next(),
            SweepInterval = TimeSpan.FromHours(1),
        };
        string version = await apache.VersionAsync();
        bool isOld = Version.Parse(version) < new Version(3, 9, 3);
        using var duel = new Duel(apache.Port, nodeOptions.Port.Value, Clients, isOld);
        long start = TimeProvider.System.GetTimestamp();

        var random = new RandomRequests(s_seed, Clients, isOld);
        using (Start(nodeOptions))
        {
            duel.Begin();
            duel.Run(random, s_requests / 2);
            duel.Disconnect();
        }

        await apache.RestartAsync();
        using (Start(nodeOptions))
        {
            duel.Begin();
            duel.Run(random, s_requests / 2);
        }

        string run =
            $"{s_requests} requests with LOCKSERVICE_SEED={s_seed}, ZooKeeper {version}, "
            + $"{TimeProvider.System.GetElapsedTime(start).TotalSeconds:f1} s";
        output.WriteLine(run);
        output.WriteLine(
            string.Join(
                ", ",
                duel.Results.OrderBy(result => result.Key).Select(result => $"{result.Key.Op} {result.Key.Error} {result.Value}")
            )
        );
        if (duel.Difference is not null)
        {
            using ZooKeeperNode node = Start(nodeOptions);
            IReadOnlyList<Request> few = new Shortening(apache.Port, nodeOptions.Port.Value, Clients, isOld).Shorten(duel.History);
            Assert.Fail(
                $"{run}\n{duel.Difference}\nThese make a difference, too:\n{string.Join('\n', few)}".Replace(
                    "\0",
                    "\\0",
                    StringComparison.Ordinal
                )
            );
        }

        // Servers that refuse everything would agree, too.
        Assert.All(s_expected, result => Assert.Contains(result, duel.Results.Keys));
    }

    private static ZooKeeperNode Start(NodeOptions options) => new(options, TimeProvider.System, NullLogger<ZooKeeperNode>.Instance);
}
