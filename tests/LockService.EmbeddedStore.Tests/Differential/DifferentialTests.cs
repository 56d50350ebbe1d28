using System.Globalization;
using LockService.Testing;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Differential;

/// <summary>
/// Sends the same random requests from several clients to the embedded store and to Apache ZooKeeper, and compares results, errors, znode
/// metadata and the order of notifications. Both servers are restarted halfway.
/// </summary>
/// <remarks>
/// <para>
/// <see cref="ReplyText"/> and <see cref="ServerClients"/> normalize what may legitimately differ: timestamps, session ids, the first zxid,
/// and the order of children, of identities, and of the deletions when a session closes.
/// </para>
/// <para>
/// <see cref="RandomRequests"/> does not generate the requests on which the servers are known to differ. Unlike the embedded store, Apache
/// ZooKeeper consumes a zxid for a write with a null path, accepts watches on a null path, counts the root as a descendant of the empty
/// path, and crashes on a createTTL request that lacks the TTL flag. Server-to-server operations, quota enforcement and reconfiguration do
/// not exist in the embedded store.
/// </para>
/// <para>ZooKeeper before 3.9.3, such as Debian's 3.8.0, differs in more ways, so fewer kinds of request are compared with it.</para>
/// </remarks>
public sealed class DifferentialTests(ITestOutputHelper output) : IDisposable
{
    private const int Clients = 6;

    /// <summary>The directory in which <c>tests/run.sh</c> installs a recent ZooKeeper.</summary>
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

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-store-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    [Trait("Category", "Integration")]
    public Task Responses_match_those_of_Apache_ZooKeeper() => CompareAsync(20_000, Seeds.Draw(output.WriteLine, 1));

    /// <summary>The environment variable <c>LOCKSERVICE_DIFFERENTIAL</c> overrides the number of requests.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public Task Responses_match_those_of_Apache_ZooKeeper_for_a_million_requests()
    {
        string? given = Environment.GetEnvironmentVariable("LOCKSERVICE_DIFFERENTIAL");
        int requests = string.IsNullOrEmpty(given) ? 1_000_000 : int.Parse(given, CultureInfo.InvariantCulture);
        return CompareAsync(requests, Seeds.Draw(output.WriteLine));
    }

    private async Task CompareAsync(int requests, int seed)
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
                    // Otherwise ZooKeeper logs every rejected request.
                    ["org.slf4j.simpleLogger.defaultLogLevel"] = "off",
                },
            }
        );
        var storeOptions = new EmbeddedStoreOptions
        {
            Directory = _directory,
            Port = FreePort.Next(),
            SweepInterval = TimeSpan.FromHours(1),
        };
        string version = await apache.VersionAsync();
        bool isOld = Version.Parse(version) < new Version(3, 9, 3);
        using var comparison = new ServerComparison(apache.Port, storeOptions.Port.Value, Clients, isOld);
        long start = TimeProvider.System.GetTimestamp();

        var random = new RandomRequests(seed, Clients, isOld);
        using (Start(storeOptions))
        {
            comparison.Begin();
            comparison.Run(random, requests / 2);
            comparison.Disconnect();
        }

        await apache.RestartAsync();
        using (Start(storeOptions))
        {
            comparison.Begin();
            comparison.Run(random, requests / 2);
        }

        string run =
            $"{requests} requests with LOCKSERVICE_SEED={seed}, ZooKeeper {version}, "
            + $"{TimeProvider.System.GetElapsedTime(start).TotalSeconds:f1} s";
        output.WriteLine(run);
        output.WriteLine(
            string.Join(
                ", ",
                comparison.Results.OrderBy(result => result.Key).Select(result => $"{result.Key.Op} {result.Key.Error} {result.Value}")
            )
        );
        if (comparison.Difference is not null)
        {
            using EmbeddedServer store = Start(storeOptions);
            IReadOnlyList<Request> few = new SequenceShrinker(apache.Port, storeOptions.Port.Value, Clients, isOld).Shrink(
                comparison.History
            );
            Assert.Fail(
                $"{run}\n{comparison.Difference}\nShorter sequence that also shows a difference:\n{string.Join('\n', few)}".Replace(
                    "\0",
                    "\\0",
                    StringComparison.Ordinal
                )
            );
        }

        // Guard against a vacuous pass: two servers that rejected every request would also agree.
        Assert.All(s_expected, result => Assert.Contains(result, comparison.Results.Keys));
    }

    private static EmbeddedServer Start(EmbeddedStoreOptions options) =>
        new(options, TimeProvider.System, NullLogger<EmbeddedServer>.Instance);
}
