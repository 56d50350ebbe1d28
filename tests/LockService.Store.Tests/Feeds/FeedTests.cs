using LockService.Recipes;
using LockService.Simulation.Scenarios;
using LockService.Store.Feeds;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Feeds;

/// <summary>Tests a <see cref="Feed{TEvent}"/> whose directory is large, like that of all configuration keys or of a busy semaphore.</summary>
public sealed class FeedTests
{
    private const string Directory = "/large";

    /// <summary>Reading the directory takes 20 round trips, during which 2,000 watch events arrive.</summary>
    [Fact]
    public Task Feed_of_a_large_directory_catches_up_while_its_znodes_keep_changing() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance far = cluster.StartDistant(1, latencyMs: 10)[0];
            await CreateChildrenAsync(cluster, 4_000);

            Task catchingUp = CatchUpAsync();
            while (!catchingUp.IsCompleted)
            {
                await ChangeChildrenAsync(cluster, 100);
                await cluster.PassAsync(TimeSpan.FromMilliseconds(20));
            }

            await catchingUp;

            async Task CatchUpAsync()
            {
                using FeedRegistry<DocumentEvent>.Listener listener = await ListenAsync(far);
                await listener.Feed.CatchUpAsync(default);
            }
        });

    [Theory]
    [InlineData(1_500, 1_500)]
    [InlineData(2_500, 1)]
    public Task Feed_buffers_at_most_two_events_for_each_znode_and_then_resynchronizes(int changes, int published) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await CreateChildrenAsync(cluster, 1_100);
            using FeedRegistry<DocumentEvent>.Listener listener = await ListenAsync(instance);
            await listener.Feed.CatchUpAsync(default);

            // The feed waits for its read, which is held up, so it takes no events from its buffer.
            network.Stall(TimeSpan.FromSeconds(1), ProxyDirections.ToServer);
            Task catchingUp = listener.Feed.CatchUpAsync(default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(10));
            for (int sent = 0; sent < changes; sent += 100)
            {
                await ChangeChildrenAsync(cluster, 100);
            }

            await catchingUp;

            // This feed publishes each change. After an overflow, one resync event replaces them all.
            Assert.Equal(published, listener.Feed.Log.End);
        });

    private static Task<FeedRegistry<DocumentEvent>.Listener> ListenAsync(CoordinationInstance instance) =>
        instance.Get<FeedRegistry<DocumentEvent>>().ListenAsync(Directory, () => new DocumentFeed(Directory), default);

    private static async Task CreateChildrenAsync(VirtualCluster cluster, int count)
    {
        var transaction = new Transaction().Create(Directory, default, CreateMode.Persistent);
        for (int i = 0; i < count; i++)
        {
            transaction.Create($"{Directory}/{i}", default, CreateMode.Persistent);
        }

        Assert.True((await cluster.Observer.CommitAsync(transaction)).Committed);
    }

    private static async Task ChangeChildrenAsync(VirtualCluster cluster, int count)
    {
        var transaction = new Transaction();
        for (int i = 0; i < count; i++)
        {
            transaction.SetData($"{Directory}/{i}", default, -1);
        }

        Assert.True((await cluster.Observer.CommitAsync(transaction)).Committed);
    }
}
