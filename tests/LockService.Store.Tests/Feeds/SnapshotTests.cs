using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Feeds;
using Xunit;

namespace LockService.Store.Tests.Feeds;

/// <summary>Tests how new the snapshot of a <see cref="Subscription{TEvent}"/> is, and what it costs.</summary>
public sealed class SnapshotTests
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);
    private static readonly NewConfig s_value = new("v"u8.ToArray(), "text/plain", "", null);

    [Fact]
    public Task Snapshots_of_a_lock_share_their_round_trips() =>
        Scenario.RunAsync(cluster =>
            AssertSharedAsync(
                cluster,
                (near, i) =>
                    near.Locks.AcquireAsync(
                        "l",
                        new()
                        {
                            Owner = $"{i}",
                            Mode = LockMode.Shared,
                            Ttl = s_hour,
                        },
                        default
                    ),
                far => far.Locks.ListenAsync("l", null, default),
                snapshot => snapshot.State!.Holders.Count(holder => holder.Remaining > s_hour / 2)
            )
        );

    [Fact]
    public Task Snapshots_of_a_semaphore_share_their_round_trips() =>
        Scenario.RunAsync(cluster =>
            AssertSharedAsync(
                cluster,
                (near, i) => near.Semaphores.AcquireAsync("s", new PermitOptions { Owner = $"{i}", Limit = 9 }, default),
                far => far.Semaphores.ListenAsync("s", null, default),
                snapshot => snapshot.State!.Holders.Count
            )
        );

    [Fact]
    public Task Snapshots_of_a_group_share_their_round_trips() =>
        Scenario.RunAsync(cluster =>
            AssertSharedAsync(
                cluster,
                (near, i) => near.Groups.JoinAsync("g", new JoinOptions { Member = $"{i}" }, default),
                far => far.Groups.ListenAsync("g", null, default),
                snapshot => snapshot.State!.Members.Count
            )
        );

    [Fact]
    public Task Snapshots_of_configuration_keys_share_their_round_trips() =>
        Scenario.RunAsync(cluster =>
            AssertSharedAsync(
                cluster,
                (near, i) => near.Configuration.PutAsync($"k{i}", s_value, StateCondition.None, null),
                far => far.Configuration.ListenAsync("k", _ => true, null, default),
                snapshot => snapshot.All!.Count
            )
        );

    [Fact]
    public Task Snapshot_of_a_lock_shows_its_lock_delay() =>
        Scenario.RunAsync(async cluster =>
        {
            TimeSpan minute = TimeSpan.FromMinutes(1);
            var options = new AcquireOptions
            {
                Owner = "dead",
                Ttl = TimeSpan.FromSeconds(1),
                LockDelay = minute,
            };
            await TestInstances.GrantedAsync(cluster.Start().Locks.AcquireAsync("l", options, default));
            await cluster.PassAsync(TimeSpan.FromSeconds(3));

            using Subscription<LeaseEvent> stream = await cluster.Start().Locks.ListenAsync("l", null, default);

            LeaseResourceState state = Assert.Single(await stream.ReadAsync(s_hour, default)).State!;
            Assert.Empty(state.Holders);
            Assert.InRange(state.RemainingDelay!.Value, minute * 0.9, minute * 1.1);
        });

    /// <summary>The feed reads the first key because of an earlier change, and that read can see the transaction before its events.</summary>
    [Fact]
    public Task Configuration_snapshot_does_not_show_half_of_a_transaction() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance far, CoordinationInstance near) = (cluster.StartDistant(1, latencyMs: 20)[0], cluster.Start());
            using Subscription<ConfigEvent> earlier = await far.Configuration.ListenAsync("", _ => true, null, default);
            for (int delayMs = 0; delayMs < 120; delayMs += 10)
            {
                string prefix = $"{delayMs}.";
                using Subscription<ConfigEvent> stream = await far.Configuration.ListenAsync(prefix, _ => true, null, default);
                Task<IReadOnlyList<ConfigEvent>> reading = stream.ReadAsync(s_hour, default);
                await near.Configuration.PutAsync(prefix + "a", s_value, StateCondition.None, null);
                await cluster.PassAsync(TimeSpan.FromMilliseconds(delayMs));
                TransactionOperation[] both =
                [
                    new TransactionOperation.PutConfig(prefix + "a", s_value),
                    new TransactionOperation.PutConfig(prefix + "b", s_value),
                ];
                await near.Transactions.RunAsync([], both, [], null, default);

                IReadOnlyList<ConfigState> keys = Assert.Single(await reading).All!;
                Assert.Equal(keys is [{ Version: 2 }, ..], keys.Count == 2);
                await cluster.PassAsync(TimeSpan.FromSeconds(1));
            }
        });

    [Fact]
    public Task Constant_writes_do_not_starve_a_configuration_snapshot() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance far, CoordinationInstance near) = (cluster.StartDistant(1, latencyMs: 20)[0], cluster.Start());
            using Subscription<ConfigEvent> stream = await far.Configuration.ListenAsync("", _ => true, null, default);

            Task<IReadOnlyList<ConfigEvent>> reading = stream.ReadAsync(s_hour, default);
            while (!reading.IsCompleted)
            {
                await near.Configuration.PutAsync("k", s_value, StateCondition.None, null);
                await cluster.PassAsync(TimeSpan.FromMilliseconds(10));
            }

            Assert.True(Assert.Single(await reading).IsResync);
        });

    /// <summary>
    /// Asserts that 200 streams need only a few requests to ZooKeeper, all before their turn, and that their snapshots have every write that
    /// was acknowledged before the streams were opened, although the feed is behind.
    /// </summary>
    private static async Task AssertSharedAsync<TEvent>(
        VirtualCluster cluster,
        Func<CoordinationInstance, int, Task> add,
        Func<CoordinationInstance, Task<Subscription<TEvent>>> subscribe,
        Func<TEvent, int> count
    )
        where TEvent : CoordinationEvent
    {
        VirtualNetwork network = cluster.NewNetwork();
        network.Latency = TimeSpan.FromMilliseconds(10);
        (CoordinationInstance near, CoordinationInstance far) = (cluster.Start(), cluster.Start(network: network));
        await add(near, 1);
        using Subscription<TEvent> earlier = await subscribe(far);
        await earlier.ReadAsync(s_hour, default);
        await cluster.PassAsync(TimeSpan.FromSeconds(2));
        await add(near, 2);
        int requests = network.Requests;

        Subscription<TEvent>[] streams = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => subscribe(far)));
        await Task.WhenAll(streams.Select(stream => stream.PrepareSnapshotAsync(default)));

        Assert.InRange(network.Requests - requests, 1, 30);
        foreach (Subscription<TEvent> stream in streams)
        {
            Task<IReadOnlyList<TEvent>> reading = stream.ReadAsync(s_hour, default);
            Assert.True(reading.IsCompleted, "The snapshot waits for ZooKeeper.");
            Assert.Equal(2, count(Assert.Single(await reading)));
            stream.Dispose();
        }
    }
}
