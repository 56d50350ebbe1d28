using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Quotas;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.ZooKeeper;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static LockService.Store.Tests.Idempotency.KeyedIncrements;

namespace LockService.Store.Tests.Idempotency;

/// <summary>
/// Tests that <see cref="RecordSweeper"/> deletes idempotency records promptly after their retention, and never before it.
/// </summary>
public sealed class RecordSweeperTests
{
    private const string Records = "/lockservice/idempotency";

    private static readonly TimeSpan s_retention = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_maxLateness = TimeSpan.FromSeconds(5);

    [Fact]
    public Task Record_is_kept_for_two_minutes_and_deleted_at_most_5s_later() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await IncrementAsync(instance, "k");

            await cluster.PassAsync(s_retention - s_moment);
            Assert.Equal(1, await IncrementAsync(instance, "k"));
            await cluster.PassAsync(s_maxLateness);

            Assert.Equal(0, await CountAsync(cluster));
            Assert.Equal(2, await IncrementAsync(instance, "k"));
        });

    [Theory]
    [InlineData(20_000)]
    [InlineData(399_999)]
    [InlineData(1_000_000)]
    public void Under_load_a_record_is_listed_at_most_20_times_and_the_sustainable_rate_falls_by_less_than_a_tenth(int records)
    {
        TimeSpan pause = RecordSweeper.PauseFor(records);
        TimeSpan longestLife = s_retention + (2 * pause);
        TimeSpan longestLifeWhenIdle = s_retention + (2 * RecordSweeper.PauseFor(0));

        Assert.InRange(s_retention / pause, 1, 20);
        Assert.InRange(longestLifeWhenIdle / longestLife, 0.9, 1);
    }

    [Fact]
    public Task Retention_of_a_waiting_request_starts_when_another_client_ends_its_wait() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            var options = new AcquireOptions { Owner = "me", Ttl = TimeSpan.FromHours(1) };
            LeaseGrant held = await TestInstances.GrantedAsync(first.Locks.AcquireAsync("l", options, default));
            KeyedRequest key = Key("k");
            Task waiting = second.Locks.AcquireAsync("l", options with { Wait = 2 * s_retention, Key = key }, default);
            await cluster.PassAsync(1.5 * s_retention);

            Assert.True(await first.Locks.ReleaseAsync("l", held.LeaseId));
            await waiting;

            string path = $"{Records}/{key.Shard}/{key.Digest}";
            await cluster.PassAsync(s_retention - s_moment);
            Assert.NotNull(await cluster.Observer.ExistsAsync(path));
            await cluster.PassAsync(s_maxLateness);
            Assert.Null(await cluster.Observer.ExistsAsync(path));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task Age_of_each_record_survives_restarts(int restarts) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            TimeSpan gap = TimeSpan.FromSeconds(30);
            await IncrementAsync(instance, "old");
            TimeSpan oldExpiresAt = cluster.Now + s_retention;
            await cluster.PassAsync(gap);
            await IncrementAsync(instance, "young");
            for (int i = 0; i < restarts; i++)
            {
                await cluster.PassAsync(TimeSpan.FromSeconds(25));
                await instance.DisposeAsync();
                instance = cluster.Start();
            }

            TimeSpan lateness = (restarts + 1) * s_maxLateness;
            await cluster.PassAsync(oldExpiresAt - s_moment - cluster.Now);
            Assert.Equal(2, await CountAsync(cluster));
            await cluster.PassAsync(lateness);
            Assert.Equal(1, await CountAsync(cluster));
            await cluster.PassAsync(oldExpiresAt + gap - s_moment - cluster.Now);
            Assert.Equal(2, await IncrementAsync(instance, "young"));
            await cluster.PassAsync(lateness);
            Assert.Equal(0, await CountAsync(cluster));
        });

    [Fact]
    public Task Time_in_which_no_instance_runs_does_not_age_a_record() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance first = cluster.Start();
            await IncrementAsync(first, "k");
            await cluster.PassAsync(s_retention / 2);
            await first.DisposeAsync();
            await cluster.PassAsync(10 * s_retention);

            CoordinationInstance second = cluster.Start();
            await cluster.PassAsync((s_retention / 2) - s_moment);

            Assert.Equal(1, await IncrementAsync(second, "k"));
        });

    [Fact]
    public Task Stored_ages_keep_their_size_under_a_steady_load_with_a_long_retention() =>
        Scenario.RunAsync(async cluster =>
        {
            TimeSpan retention = TimeSpan.FromHours(24);
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(options =>
                options with
                {
                    IdempotencyRetention = retention,
                }
            );
            var clock = new FakeTimeProvider();
            await using RecordSweeper sweeper = NewSweeper(instance, clock);
            HashSet<int> sizes = [];

            for (int i = 0; i < 200; i++)
            {
                await IncrementAsync(instance, $"{i}");
                await sweeper.SweepAsync(default);
                sizes.Add((await cluster.Observer.ExistsAsync(Records))!.Value.DataLength);
                clock.Advance(retention / 150);
            }

            Assert.Single(sizes);
            Assert.InRange(await CountAsync(cluster), 150, 155);
        });

    [Fact]
    public Task Wall_clock_jumps_delete_nothing() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            var clock = new FaultyClock(cluster.Clock);
            await using RecordSweeper sweeper = NewSweeper(instance, clock);
            await IncrementAsync(instance, "k");

            foreach (int hours in (int[])[1, -2, 48, -100])
            {
                await sweeper.SweepAsync(default);
                clock.WallClockError += TimeSpan.FromHours(hours);
                await sweeper.SweepAsync(default);
            }

            Assert.Equal(1, await CountAsync(cluster));
        });

    [Fact]
    public Task Former_sweeper_does_not_delete_a_new_record_that_reuses_an_expired_key() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await using RecordSweeper former = NewSweeper(instance, cluster.Clock);
            await using RecordSweeper current = NewSweeper(instance, cluster.Clock);
            await IncrementAsync(instance, "k");
            await former.SweepAsync(default);
            await current.SweepAsync(default);
            await cluster.PassAsync(s_retention + s_moment);
            await current.SweepAsync(default);
            Assert.Equal(2, await IncrementAsync(instance, "k"));

            await former.SweepAsync(default);

            Assert.Equal(2, await IncrementAsync(instance, "k"));
        });

    [Fact]
    public Task Delayed_deletion_of_a_former_sweeper_is_fenced_out() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork slow = cluster.NewNetwork();
            await using CoordinationInstance distant = cluster.StartWithoutSweeps(network: slow);
            await using CoordinationInstance near = cluster.StartWithoutSweeps();
            await using RecordSweeper former = NewSweeper(distant, cluster.Clock);
            await using RecordSweeper current = NewSweeper(near, cluster.Clock);
            await IncrementAsync(distant, "k");
            await current.SweepAsync(default);
            await former.SweepAsync(default);
            await cluster.PassAsync(s_retention - (s_moment / 2));
            await former.SweepAsync(default);
            await cluster.PassAsync(s_moment);
            slow.Latency = TimeSpan.FromMilliseconds(200);

            // With a round trip of 400 ms, the former sweeper finishes its two reads after 800 ms, and its delete reaches ZooKeeper after 1
            // s. In between, the current sweeper takes over and deletes the expired record, and a client reuses the key. The late delete
            // must not remove the new record.
            Task delayed = former.SweepAsync(default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(820));
            await current.SweepAsync(default);
            await cluster.PassAsync(s_moment);
            await current.SweepAsync(default);
            Assert.Equal(2, await IncrementAsync(near, "k"));

            await Assert.ThrowsAsync<StoreUnavailableException>(() => delayed);
            Assert.Equal(2, await IncrementAsync(near, "k"));
        });

    [Fact]
    public Task Published_totals_match_small_and_large_records_and_return_to_zero() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            var value = new NewConfig(new byte[300_000], "application/octet-stream", "me", null);
            await instance.Configuration.PutAsync("k", value, StateCondition.None, null);
            TransactionOperation[] read =
            [
                new TransactionOperation.Read(ReadKind.Config, "k"),
                new TransactionOperation.SetCounter("n", 1),
            ];
            for (int i = 0; i < 10; i++)
            {
                await instance.Transactions.RunAsync([], read, [], Key($"large{i}"), default);
            }

            await Task.WhenAll(Enumerable.Range(0, 3_000).Select(i => IncrementAsync(instance, $"{i}")));
            await cluster.PassAsync(s_maxLateness);

            Stat?[] stats = await Task.WhenAll((await ListAsync(cluster)).Select(path => cluster.Observer.ExistsAsync(path)));
            Assert.Equal((3_010, stats.Sum(stat => stat!.Value.DataLength)), await TotalsAsync(cluster));
            await cluster.PassAsync(s_retention);
            Assert.Equal(0, await CountAsync(cluster));
            Assert.Equal((0, 0), await TotalsAsync(cluster));
        });

    [Fact]
    public Task Record_that_is_deleted_directly_in_ZooKeeper_leaves_the_totals_and_the_others_still_expire() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await IncrementAsync(instance, "deleted");
            await IncrementAsync(instance, "kept");
            await cluster.PassAsync(s_maxLateness);
            Assert.Equal(2, (await TotalsAsync(cluster)).Count);

            KeyedRequest key = Key("deleted");
            await cluster.Observer.DeleteAsync($"{Records}/{key.Shard}/{key.Digest}", -1);

            await cluster.PassAsync(s_maxLateness);
            Assert.Equal(1, (await TotalsAsync(cluster)).Count);
            await cluster.PassAsync(s_retention);
            Assert.Equal(0, await CountAsync(cluster));
            Assert.Equal((0, 0), await TotalsAsync(cluster));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Record_or_shard_that_an_ACL_hides_does_not_stop_the_expiry_of_other_records(bool hidesShard) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            var clock = new FakeTimeProvider();
            await using RecordSweeper sweeper = NewSweeper(instance, clock);
            await IncrementAsync(instance, "hidden");
            await IncrementAsync(instance, "k");
            KeyedRequest key = Key("hidden");
            string shard = $"{Records}/{key.Shard}";
            await cluster.Observer.AllowOnlyAsync(hidesShard ? shard : $"{shard}/{key.Digest}", Permissions.None);

            await sweeper.SweepAsync(default);
            clock.Advance(s_retention + s_moment);
            await sweeper.SweepAsync(default);

            Assert.Equal(3, await IncrementAsync(instance, "k"));
        });

    [Fact]
    public Task Totals_return_to_zero_if_the_last_record_is_deleted_directly_in_ZooKeeper() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await using RecordSweeper sweeper = NewSweeper(instance, cluster.Clock);
            await IncrementAsync(instance, "k");
            await sweeper.SweepAsync(default);
            Assert.NotEqual((0, 0), await TotalsAsync(cluster));

            await cluster.Observer.DeleteAsync($"{Records}/{Key("k").Shard}/{Key("k").Digest}");
            await sweeper.SweepAsync(default);

            Assert.Equal((0, 0), await TotalsAsync(cluster));
        });

    private static RecordSweeper NewSweeper(CoordinationInstance instance, TimeProvider clock) =>
        new(
            instance.Get<StoreClient>(),
            instance.Get<CommitPipelines>(),
            instance.Get<CoordinationOptions>(),
            clock,
            instance.Get<BackgroundWork>()
        );

    private static async Task<(long Count, long DataBytes)> TotalsAsync(VirtualCluster cluster)
    {
        RecordTotals totals = RecordTotals.Parse((await cluster.Observer.GetDataAsync(Records))!.Data.Span);
        return (totals.Count, totals.DataBytes);
    }

    private static async Task<int> CountAsync(VirtualCluster cluster) => (await ListAsync(cluster)).Count;

    private static async Task<List<string>> ListAsync(VirtualCluster cluster)
    {
        string[] shards = [.. (await cluster.Observer.GetChildrenAsync(Records))!.Names.Select(name => $"{Records}/{name}")];
        NodeChildren?[] listed = await Task.WhenAll(shards.Select(shard => cluster.Observer.GetChildrenAsync(shard)));
        return [.. shards.Zip(listed).SelectMany(shard => shard.Second!.Names.Select(name => $"{shard.First}/{name}"))];
    }
}
