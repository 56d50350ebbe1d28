using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Quotas;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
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
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            await IncrementAsync(instance, "k");

            await site.PassAsync(s_retention - s_moment);
            Assert.Equal(1, await IncrementAsync(instance, "k"));
            await site.PassAsync(s_maxLateness);

            Assert.Equal(0, await CountAsync(site));
            Assert.Equal(2, await IncrementAsync(instance, "k"));
        });

    [Fact]
    public Task Retention_of_a_waiting_request_starts_when_another_client_ends_its_wait() =>
        Scenario.RunAsync(async site =>
        {
            (Coordination first, Coordination second) = (site.Start(), site.Start());
            var options = new AcquireOptions { Owner = "me", Ttl = TimeSpan.FromHours(1) };
            LeaseGrant held = await TestInstances.GrantedAsync(first.Locks.AcquireAsync("l", options, default));
            KeyedRequest key = Key("k");
            Task waiting = second.Locks.AcquireAsync("l", options with { Wait = 2 * s_retention, Key = key }, default);
            await site.PassAsync(1.5 * s_retention);

            Assert.True(await first.Locks.ReleaseAsync("l", held.LeaseId));
            await waiting;

            string path = $"{Records}/{key.Shard}/{key.Digest}";
            await site.PassAsync(s_retention - s_moment);
            Assert.NotNull(await site.Observer.ExistsAsync(path));
            await site.PassAsync(s_maxLateness);
            Assert.Null(await site.Observer.ExistsAsync(path));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task Age_of_each_record_survives_restarts(int restarts) =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            TimeSpan gap = TimeSpan.FromSeconds(30);
            await IncrementAsync(instance, "old");
            TimeSpan oldExpiresAt = site.Now + s_retention;
            await site.PassAsync(gap);
            await IncrementAsync(instance, "young");
            for (int i = 0; i < restarts; i++)
            {
                await site.PassAsync(TimeSpan.FromSeconds(25));
                await instance.DisposeAsync();
                instance = site.Start();
            }

            TimeSpan lateness = (restarts + 1) * s_maxLateness;
            await site.PassAsync(oldExpiresAt - s_moment - site.Now);
            Assert.Equal(2, await CountAsync(site));
            await site.PassAsync(lateness);
            Assert.Equal(1, await CountAsync(site));
            await site.PassAsync(oldExpiresAt + gap - s_moment - site.Now);
            Assert.Equal(2, await IncrementAsync(instance, "young"));
            await site.PassAsync(lateness);
            Assert.Equal(0, await CountAsync(site));
        });

    [Fact]
    public Task Time_in_which_no_instance_runs_does_not_age_a_record() =>
        Scenario.RunAsync(async site =>
        {
            Coordination first = site.Start();
            await IncrementAsync(first, "k");
            await site.PassAsync(s_retention / 2);
            await first.DisposeAsync();
            await site.PassAsync(10 * s_retention);

            Coordination second = site.Start();
            await site.PassAsync((s_retention / 2) - s_moment);

            Assert.Equal(1, await IncrementAsync(second, "k"));
        });

    [Fact]
    public Task Stored_ages_keep_their_size_under_a_steady_load_with_a_long_retention() =>
        Scenario.RunAsync(async site =>
        {
            TimeSpan retention = TimeSpan.FromHours(24);
            await using Coordination instance = site.StartWithoutSweeps(options => options with { IdempotencyRetention = retention });
            var clock = new FakeTimeProvider();
            await using RecordSweeper sweeper = NewSweeper(instance, clock);
            HashSet<int> sizes = [];

            for (int i = 0; i < 200; i++)
            {
                await IncrementAsync(instance, $"{i}");
                await sweeper.SweepAsync(default);
                sizes.Add((await site.Observer.ExistsAsync(Records))!.Value.DataLength);
                clock.Advance(retention / 150);
            }

            Assert.Single(sizes);
            Assert.InRange(await CountAsync(site), 150, 155);
        });

    [Fact]
    public Task Wall_clock_jumps_delete_nothing() =>
        Scenario.RunAsync(async site =>
        {
            await using Coordination instance = site.StartWithoutSweeps();
            var clock = new FaultyClock(site.Clock);
            await using RecordSweeper sweeper = NewSweeper(instance, clock);
            await IncrementAsync(instance, "k");

            foreach (int hours in (int[])[1, -2, 48, -100])
            {
                await sweeper.SweepAsync(default);
                clock.WallClockError += TimeSpan.FromHours(hours);
                await sweeper.SweepAsync(default);
            }

            Assert.Equal(1, await CountAsync(site));
        });

    [Fact]
    public Task Former_sweeper_does_not_delete_a_new_record_that_reuses_an_expired_key() =>
        Scenario.RunAsync(async site =>
        {
            await using Coordination instance = site.StartWithoutSweeps();
            await using RecordSweeper former = NewSweeper(instance, site.Clock);
            await using RecordSweeper current = NewSweeper(instance, site.Clock);
            await IncrementAsync(instance, "k");
            await former.SweepAsync(default);
            await current.SweepAsync(default);
            await site.PassAsync(s_retention + s_moment);
            await current.SweepAsync(default);
            Assert.Equal(2, await IncrementAsync(instance, "k"));

            await former.SweepAsync(default);

            Assert.Equal(2, await IncrementAsync(instance, "k"));
        });

    [Fact]
    public Task Delayed_deletion_of_a_former_sweeper_is_fenced_out() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork slow = site.NewNetwork();
            await using Coordination distant = site.StartWithoutSweeps(network: slow);
            await using Coordination near = site.StartWithoutSweeps();
            await using RecordSweeper former = NewSweeper(distant, site.Clock);
            await using RecordSweeper current = NewSweeper(near, site.Clock);
            await IncrementAsync(distant, "k");
            await current.SweepAsync(default);
            await former.SweepAsync(default);
            await site.PassAsync(s_retention - (s_moment / 2));
            await former.SweepAsync(default);
            await site.PassAsync(s_moment);
            slow.Latency = TimeSpan.FromMilliseconds(200);

            // With a round trip of 400 ms, the former sweeper finishes its two reads after 800 ms, and its delete reaches ZooKeeper after 1
            // s. In between, the current sweeper takes over and deletes the expired record, and a client reuses the key. The late delete
            // must not remove the new record.
            Task delayed = former.SweepAsync(default);
            await site.PassAsync(TimeSpan.FromMilliseconds(820));
            await current.SweepAsync(default);
            await site.PassAsync(s_moment);
            await current.SweepAsync(default);
            Assert.Equal(2, await IncrementAsync(near, "k"));

            await Assert.ThrowsAsync<StoreUnavailableException>(() => delayed);
            Assert.Equal(2, await IncrementAsync(near, "k"));
        });

    [Fact]
    public Task Published_totals_match_small_and_large_records_and_return_to_zero() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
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
            await site.PassAsync(s_maxLateness);

            Stat?[] stats = await Task.WhenAll((await ListAsync(site)).Select(path => site.Observer.ExistsAsync(path)));
            Assert.Equal((3_010, stats.Sum(stat => stat!.Value.DataLength)), await TotalsAsync(site));
            await site.PassAsync(s_retention);
            Assert.Equal(0, await CountAsync(site));
            Assert.Equal((0, 0), await TotalsAsync(site));
        });

    private static RecordSweeper NewSweeper(Coordination instance, TimeProvider clock) =>
        new(
            instance.Get<StoreReader>(),
            instance.Get<CommitPipelines>(),
            instance.Get<CoordinationOptions>(),
            clock,
            NullLogger<RecordSweeper>.Instance
        );

    private static async Task<(long Count, long DataBytes)> TotalsAsync(VirtualSite site)
    {
        RecordTotals totals = RecordTotals.Parse((await site.Observer.GetDataAsync(Records))!.Data.Span);
        return (totals.Count, totals.DataBytes);
    }

    private static async Task<int> CountAsync(VirtualSite site) => (await ListAsync(site)).Count;

    private static async Task<List<string>> ListAsync(VirtualSite site)
    {
        string[] shards = [.. (await site.Observer.GetChildrenAsync(Records))!.Names.Select(name => $"{Records}/{name}")];
        NodeChildren?[] listed = await Task.WhenAll(shards.Select(shard => site.Observer.GetChildrenAsync(shard)));
        return [.. shards.Zip(listed).SelectMany(shard => shard.Second!.Names.Select(name => $"{shard.First}/{name}"))];
    }
}
