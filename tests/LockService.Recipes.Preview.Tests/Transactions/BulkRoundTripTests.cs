using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Preview.Tests.Transactions;

/// <summary>
/// Tests that a request for many items takes a few round trips to ZooKeeper, also at an instance that has not seen the items.
/// </summary>
public sealed class BulkRoundTripTests
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Fact]
    public Task Transaction_that_enqueues_to_100_queues() =>
        Scenario.RunAsync(async cluster =>
        {
            TransactionOperation[] fanOut = [.. Names(name => new TransactionOperation.Enqueue(name, [new NewMessage("1"u8.ToArray())]))];
            await cluster.Start().Transactions.RunAsync([], fanOut, [], null, default);

            await AssertFewRoundTripsAsync(cluster, distant => distant.Transactions.RunAsync([], fanOut, [], null, default));
        });

    [Fact]
    public Task Transaction_that_changes_100_bound_keys() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance near = cluster.Start();
            LeaseGrant grant = await TestInstances.GrantedAsync(
                near.Locks.AcquireAsync("lock", new() { Owner = "me", Ttl = s_hour }, default)
            );
            var value = new NewConfig("1"u8.ToArray(), "text/plain", "me", null) { LeaseId = grant.LeaseId };
            TransactionOperation[] puts = [.. Names(name => new TransactionOperation.PutConfig(name, value))];
            await near.Transactions.RunAsync([], puts, [], null, default);

            await AssertFewRoundTripsAsync(cluster, distant => distant.Transactions.RunAsync([], puts, [], null, default));
        });

    [Fact]
    public Task Dequeue_from_90_groups() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe near = cluster.Start().Queues;
            NewMessage[] messages = [.. Names(name => new NewMessage("1"u8.ToArray()) { GroupId = name }).Take(90)];
            await near.EnqueueAsync("q", messages, null, default);
            IReadOnlyList<LeasedMessage> leased = await near.DequeueAsync("q", 90, TimeSpan.Zero, s_hour, default);
            await near.AckAsync("q", [.. leased.Select(message => message.LeaseId)], default);
            await near.EnqueueAsync("q", messages, null, default);

            await AssertFewRoundTripsAsync(cluster, async distant =>
                Assert.Equal(90, (await distant.Queues.DequeueAsync("q", 90, TimeSpan.Zero, s_hour, default)).Count)
            );
        });

    [Fact]
    public Task Purge_that_races_with_a_consumer() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe near = cluster.Start().Queues;
            await near.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(0, 45)]), default);

            await AssertFewRoundTripsAsync(cluster, async distant =>
            {
                Task<long?> purge = distant.Queues.Messages.PurgeAsync("q", null, null, default);
                int leased = 0;
                for (int i = 0; i < 8; i++)
                {
                    await cluster.PassAsync(TimeSpan.FromMilliseconds(15));
                    leased += (await near.DequeueAsync("q", 1, TimeSpan.Zero, s_hour, default)).Count;
                }

                Assert.Equal(45 - leased, await purge);
            });
        });

    private static IEnumerable<T> Names<T>(Func<string, T> create) => Enumerable.Range(0, 100).Select(number => create($"item-{number}"));

    private static async Task AssertFewRoundTripsAsync(VirtualCluster cluster, Func<CoordinationInstance, Task> request)
    {
        CoordinationInstance distant = cluster.StartDistant(1, latencyMs: 10)[0];
        await cluster.PassAsync(TimeSpan.FromSeconds(2));
        TimeSpan start = cluster.Now;

        await request(distant);

        Assert.InRange((cluster.Now - start) / TimeSpan.FromMilliseconds(20), 1, 35);
    }
}
