using LockService.Testing;
using org.apache.zookeeper;
using Xunit;

namespace LockService.ZooKeeper.Tests.Reference;

/// <summary>
/// Checks this project's client against ZooKeeperNetEx, an independent port of the Java client. Both send the same random operations, one
/// at a time, each below a root of its own.
/// </summary>
public abstract class ZooKeeperNetExTests(ZooKeeperFixture zookeeper, ITestOutputHelper output, int sequences)
{
    private const int OperationsInSequence = 150;

    private readonly HashSet<ErrorCode> _errors = [];
    private readonly HashSet<WatchEventType> _events = [];

    [Fact]
    public async Task Both_clients_get_the_same_results_metadata_errors_and_watch_events()
    {
        var random = new Random(Seeds.Draw(output.WriteLine, usual: 1));
        for (int i = 0; i < sequences; i++)
        {
            await CompareWithRepeatsAsync(
                [.. Enumerable.Range(0, OperationsInSequence).Select(_ => Operation.Draw(random))],
                maxAttempts: 2
            );
        }

        // Two clients that never reached these cases would also agree.
        Assert.Equal(
            [
                ErrorCode.NotEmpty,
                ErrorCode.NodeExists,
                ErrorCode.NoChildrenForEphemerals,
                ErrorCode.BadVersion,
                ErrorCode.NoNode,
                ErrorCode.Ok,
            ],
            _errors.Order()
        );
        Assert.Equal(
            [WatchEventType.NodeCreated, WatchEventType.NodeDeleted, WatchEventType.NodeDataChanged, WatchEventType.NodeChildrenChanged],
            _events.Order()
        );
    }

    /// <summary>ZooKeeperNetEx may drop its connection on any large reply, so these sequences are short and cheap to repeat.</summary>
    [Fact]
    public async Task Both_clients_get_the_same_data_from_a_reply_of_several_segments()
    {
        byte[] data = new byte[70_000];
        new Random(1).NextBytes(data);
        var create = new Operation.Create("/a", data, CreateMode.Persistent);
        var read = new Operation.Read("/a", ReadKind.Data, Watches: false);

        await CompareWithRepeatsAsync([create, read], maxAttempts: 30);
        await CompareWithRepeatsAsync(
            [new Operation.Multi([create, new Operation.SetData("/a", data[1..], Version: 0)]), read],
            maxAttempts: 30
        );

        Assert.Equal([ErrorCode.Ok], _errors);
    }

    /// <summary>
    /// On Linux, the package may drop a healthy connection when data arrives in several segments (shayhatsor/zookeeper#45). Its sequence then
    /// starts again. Many attempts would hide drops by our own embedded server. Results that differ fail in any attempt.
    /// </summary>
    private async Task CompareWithRepeatsAsync(Operation[] operations, int maxAttempts)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await CompareAsync(operations);
                return;
            }
            catch (KeeperException.ConnectionLossException) when (attempt < maxAttempts)
            {
                output.WriteLine($"ZooKeeperNetEx dropped its connection in attempt {attempt}.");
            }
        }
    }

    private async Task CompareAsync(Operation[] operations)
    {
        string ownRoot = zookeeper.Server.ConnectString + await zookeeper.NewRootAsync();
        await using var own = new OwnClient(ownRoot);
        await using var witness = new NetExClient(ownRoot);
        await using var reference = new NetExClient(zookeeper.Server.ConnectString + await zookeeper.NewRootAsync());
        foreach (Operation operation in operations)
        {
            Outcome actual = await own.SendAsync(operation);
            Outcome expected = await reference.SendAsync(operation);

            Assert.Equal((operation, expected.Portable()), (operation, actual.Portable()));
            _errors.Add(actual.Error);
            if (operation is Operation.Read read)
            {
                // On the same znode, the zxids, the times and the owner must be equal too.
                Assert.Equal((operation, await witness.SendAsync(read with { Watches = false })), (operation, actual));
            }
        }

        WatchEvent?[] events = await own.EventsAsync();
        Assert.Equal(await reference.EventsAsync(), events);
        _events.UnionWith(events.OfType<WatchEvent>().Select(fired => fired.Type));
    }

    public sealed class OnEmbeddedStore(ZooKeeperFixture zookeeper, ITestOutputHelper output)
        : ZooKeeperNetExTests(zookeeper, output, sequences: 4),
            IClassFixture<ZooKeeperFixture>;

    [Collection(SharedZooKeeper.Name)]
    [Trait("Category", "Integration")]
    public sealed class OnApache(ApacheFixture zookeeper, ITestOutputHelper output) : ZooKeeperNetExTests(zookeeper, output, sequences: 20);
}
