using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Groups;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Batching;
using LockService.Store.Documents;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.Store.Sessions;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Reads;

/// <summary>
/// Tests that <see cref="StoreClient"/> confirms a read with a transaction, which only a leader with a quorum can commit.
/// </summary>
/// <remarks>The fault suite tests this with a deposed leader.</remarks>
public sealed class LinearizableReadTests
{
    [Theory]
    [InlineData("counter")]
    [InlineData("counters")]
    [InlineData("lock")]
    [InlineData("group")]
    [InlineData("queue")]
    public Task Concurrent_reads_share_their_transactions_and_stale_reads_need_none(string read) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await instance.Counters.IncrementAsync("c", new IncrementOptions(), default);
            Task ReadAsync() =>
                read switch
                {
                    "counter" => instance.Counters.GetAsync("c", default),
                    "counters" => instance.Counters.ListAsync("", "", 10, default),
                    "lock" => instance.Locks.GetAsync("l", default),
                    "group" => instance.Groups.GetAsync("g", new GroupCondition(), default),
                    _ => instance.Queues.GetAsync("q", default),
                };

            long alone = await TransactionsOfAsync(cluster, ReadAsync);
            Assert.InRange(alone, 1, 2);
            Assert.InRange(
                await TransactionsOfAsync(cluster, () => Task.WhenAll(Enumerable.Range(0, 50).Select(_ => ReadAsync()))),
                1,
                alone * (BatchRouter.Batchers + 1)
            );
            ReadConsistency.AllowsStale = true;
            Assert.Equal(0, await TransactionsOfAsync(cluster, ReadAsync));
        });

    [Fact]
    public Task Rejection_is_confirmed_by_a_transaction_even_if_its_request_allows_stale_reads() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            var bounded = new IncrementOptions { Max = 1 };
            await instance.Counters.IncrementAsync("c", bounded, default);

            ReadConsistency.AllowsStale = true;
            Assert.Equal(1, await TransactionsOfAsync(cluster, () => instance.Counters.IncrementAsync("c", bounded, default)));
        });

    [Fact]
    public Task Long_poll_of_a_disconnected_instance_does_not_report_a_changed_key_as_unchanged() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            ConfigurationRecipe polling = cluster.Start(network: network).Configuration;
            ConfigurationRecipe writing = cluster.Start().Configuration;
            var value = new NewConfig("0"u8.ToArray(), "text/plain", "me", null);
            ConfigState known = (await writing.PutAsync("k", value, StateCondition.None, null))!;
            Task<ConfigValue?> poll = polling.GetAsync("k", null, [known.Tag], TimeSpan.FromSeconds(4), default);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            network.Stall(TimeSpan.FromSeconds(30));
            await writing.PutAsync("k", value, StateCondition.None, null);

            await Assert.ThrowsAsync<StoreUnavailableException>(() => poll);
        });

    [Fact]
    public Task Batch_of_reads_with_long_paths_ends_before_it_would_be_split_within_a_read() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await instance.Counters.IncrementAsync("c", new IncrementOptions(), default);
            ZooKeeperClient client = instance.Get<SessionManager>().Current;
            string[] pair = ["/".PadRight(600, 'a'), "/".PadRight(600, 'b')];
            int before = network.Requests;

            long batches = await TransactionsOfAsync(cluster, () =>
                Task.WhenAll(
                    Enumerable.Range(0, 128).Select(_ => instance.Get<BatchedReads>().GetDataAsync(client, pair, Freshness.Latest, default))
                )
            );

            // Each batch is one transaction and one multiRead.
            Assert.Equal(2 * batches, network.Requests - before);
        });

    private static async Task<long> TransactionsOfAsync(VirtualCluster cluster, Func<Task> action)
    {
        Stat before = await cluster.Observer.SetDataAsync("/lockservice/counters", default, -1);
        await action();
        Stat after = await cluster.Observer.SetDataAsync("/lockservice/counters", default, -1);
        return after.ModifiedZxid - before.ModifiedZxid - 1;
    }
}
