using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.RateLimits;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Store.Tests.Idempotency;
using LockService.Store.Turns;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>
/// Tests how <see cref="DocumentWriter{T, TOutcome}"/> retries a failed write, and treats the changes that arrive in the meantime.
/// </summary>
public sealed class DocumentWriterTests
{
    /// <summary>The first write that ends a lease with a bound key always fails, because the writer does not yet know of the key.</summary>
    [Fact]
    public Task Steady_releases_of_leases_with_bound_keys_do_not_starve_each_other() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.StartDistant(1, latencyMs: 4)[0];
            var shared = new AcquireOptions { Owner = "me", Mode = LockMode.Shared };
            var leaseIds = new List<string>();
            for (int i = 0; i < 120; i++)
            {
                LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", shared, default));
                var value = new NewConfig("x"u8.ToArray(), "text/plain", "me", null) { LeaseId = grant.LeaseId };
                await instance.Configuration.PutAsync($"key-{i}", value, StateCondition.None, null);
                leaseIds.Add(grant.LeaseId);
            }

            var releases = new List<Task<TimeSpan>>();
            foreach (string leaseId in leaseIds)
            {
                releases.Add(TimeReleaseAsync(leaseId));
                await cluster.PassAsync(TimeSpan.FromMilliseconds(25));
            }

            Assert.InRange((await Task.WhenAll(releases)).Max(), TimeSpan.Zero, TimeSpan.FromMilliseconds(250));

            async Task<TimeSpan> TimeReleaseAsync(string leaseId)
            {
                TimeSpan began = cluster.Now;
                Assert.True(await instance.Locks.ReleaseAsync("l", leaseId));
                return cluster.Now - began;
            }
        });

    [Fact]
    public Task Expiry_of_a_lease_with_a_bound_key_requests_no_turn() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.StartDistant(1, latencyMs: 4)[0];
            var options = new AcquireOptions { Owner = "me", Ttl = TimeSpan.FromSeconds(2) };
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", options, default));
            var value = new NewConfig("x"u8.ToArray(), "text/plain", "me", null) { LeaseId = grant.LeaseId };
            await instance.Configuration.PutAsync("key", value, StateCondition.None, null);

            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", options with { Wait = TimeSpan.FromMinutes(1) }, default));

            // The first request for a turn creates this directory.
            Assert.Null(await cluster.Observer.ExistsAsync("/lockservice/turns"));
        });

    [Fact]
    public Task New_change_does_not_time_out_with_a_retry_whose_deadline_is_near() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance slow = cluster.Start(network: network);
            CoordinationInstance other = cluster.Start();
            for (int i = 0; i < 3; i++)
            {
                await IncrementAsync(slow);
                await IncrementAsync(other);
            }

            // The conflict is reported 50 ms before the deadline, and the reply to the retry takes 200 ms.
            network.Stall(TimeSpan.FromMilliseconds(2_450), ProxyDirections.ToClient);
            Task old = IncrementAsync(slow);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(2_440));
            network.Latency = TimeSpan.FromMilliseconds(100);
            Task<IncrementResult> recent = IncrementAsync(slow);

            await Assert.ThrowsAnyAsync<CoordinationException>(() => old);
            Assert.InRange((await recent).Value, 7, 8);
        });

    /// <summary>A turn lasts at most three times the limit for a slow server, so each turn has timed out when its read returns.</summary>
    [Fact]
    public Task Change_is_rejected_in_time_if_a_read_takes_longer_than_a_turn() =>
        Scenario.RunAsync(async cluster =>
        {
            TimeSpan latency = 1.6 * SlowServerFailover.Limit;
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance slow = cluster.Start(options => options with { StoreDeadline = 20 * latency }, network);
            CoordinationInstance other = cluster.Start();
            await IncrementAsync(slow);
            await IncrementAsync(other);
            await IncrementAsync(slow);
            network.Latency = latency;

            await IncrementAsync(other);
            Task<IncrementResult> bounded = IncrementAsync(slow, max: 8);
            for (int i = 0; i < 4; i++)
            {
                await cluster.PassAsync(latency);
                await IncrementAsync(other);
            }

            Assert.Equal(new IncrementResult(8, 8, false), await bounded);
        });

    [Fact]
    public Task One_write_creates_at_most_150_idempotency_records() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await KeyedIncrements.IncrementAsync(instance, "warm-up");
            KeyedRequest[] keys = [.. Enumerable.Range(0, 200).Select(i => KeyedIncrements.Key($"{i}"))];

            await Task.WhenAll(keys.Select(key => instance.Counters.IncrementAsync("c", new IncrementOptions { Key = key }, default)));

            Stat?[] records = await Task.WhenAll(
                keys.Select(key => cluster.Observer.ExistsAsync($"/lockservice/idempotency/{key.Shard}/{key.Digest}"))
            );
            Assert.Equal(150, records.CountBy(record => record!.Value.CreatedZxid).Max(write => write.Value));
        });

    [Fact]
    public Task Increment_that_arrives_during_an_outage_does_not_revive_a_cached_counter_that_has_expired() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance other = cluster.Start();
            await other.Counters.SetAsync("c", 5, StateCondition.None, null, default, ttl: TimeSpan.FromSeconds(5));
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(
                options => options with { SessionTimeout = TimeSpan.FromSeconds(30), StoreDeadline = TimeSpan.FromSeconds(10) },
                network
            );
            Assert.Equal(6, (await IncrementAsync(instance)).Value);

            network.Refuse(TimeSpan.FromSeconds(9));
            network.Cut();
            await cluster.PassAsync(TimeSpan.FromSeconds(8.5));

            // Unlike a read, a list does not store the expiry, so the cached version stays valid.
            Assert.Empty((await other.Counters.ListAsync("", "", 10, default)).Items);
            Assert.Equal(1, (await IncrementAsync(instance)).Value);
        });

    /// <summary>The writer guesses that an uncached lock is free, and the quota rejects the creation of its document.</summary>
    [Fact]
    public Task Acquire_of_a_held_lock_in_a_full_store_reports_the_holder_instead_of_the_quota() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance holder = cluster.StartWithoutSweeps();
            CoordinationInstance full = cluster.Start(options => options with { DiskHeadroom = () => 0 });
            var acquire = new AcquireOptions { Owner = "me" };
            await TestInstances.GrantedAsync(holder.Locks.AcquireAsync("held", acquire, default));
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            await Assert.ThrowsAsync<QuotaExceededException>(() => full.Locks.AcquireAsync("free", acquire, default));
            Assert.IsType<AcquireResult.Held>(await full.Locks.AcquireAsync("held", acquire, default));
        });

    /// <summary>Each grant re-creates the document at version 0, so the distant write fails only on the znode of the previous lease.</summary>
    [Fact]
    public Task Distant_waiter_is_not_starved_by_a_client_that_keeps_reacquiring_the_lock() =>
        Scenario.RunAsync(async cluster =>
        {
            TimeSpan roundTrip = TimeSpan.FromMilliseconds(40);
            CoordinationInstance near = cluster.Start();
            CoordinationInstance distant = cluster.StartDistant(1, roundTrip.TotalMilliseconds / 2)[0];
            var options = new AcquireOptions { Owner = "me" };
            await TestInstances.GrantedAsync(distant.Locks.AcquireAsync("warm-up", options, default));

            Task<AcquireResult> waiter = distant.Locks.AcquireAsync("l", options with { Wait = TimeSpan.FromMinutes(1) }, default);
            int overtakes = 0;
            while (await near.Locks.AcquireAsync("l", options, default) is AcquireResult.Granted(var grant))
            {
                overtakes++;
                Assert.InRange(overtakes, 1, 15);
                await cluster.PassAsync(roundTrip * 0.95);
                Assert.True(await near.Locks.ReleaseAsync("l", grant.LeaseId));
            }

            await TestInstances.GrantedAsync(waiter);
        });

    [Fact]
    public Task Full_disk_admits_the_use_of_an_existing_rate_limit_but_not_the_creation_of_a_new_one() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance other = cluster.Start();
            CoordinationInstance full = cluster.Start(options => options with { DiskHeadroom = () => 1_000_000 });
            var limit = new TakeOptions
            {
                Limit = 10,
                Burst = 10,
                Window = TimeSpan.FromHours(1),
            };
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            await other.RateLimits.TakeAsync("old", limit, null, default);

            await full.RateLimits.TakeAsync("old", limit, null, default);
            await Assert.ThrowsAsync<QuotaExceededException>(() => full.RateLimits.TakeAsync("new", limit, null, default));
        });

    /// <summary>The sweep would never delete a znode that was created empty.</summary>
    [Fact]
    public Task Creation_and_removal_that_share_a_write_leave_no_znode() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();

            // The first request is rejected, and keeps the writer busy so that the other two share a write.
            Task increments = Task.WhenAll(IncrementAsync(instance, max: 0), IncrementAsync(instance));
            Assert.Equal(RemoveResult.Removed, await instance.Counters.RemoveAsync("c", StateCondition.None, null, default));

            await increments;
            Assert.Null(await cluster.Observer.ExistsAsync("/lockservice/counters/c"));
        });

    /// <summary>With a shared version, a write that is conditional on the result of the set would overwrite the increment.</summary>
    [Fact]
    public Task Set_that_waits_for_a_turn_does_not_share_its_version_with_a_later_increment() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await IncrementAsync(instance);
            var turn = new TurnNotice("/lockservice/counters/c", "other", TimeSpan.FromMilliseconds(200));
            Assert.True(await instance.Get<TurnTaking>().TrySendAsync([turn]));
            await cluster.PassAsync(TimeSpan.FromMilliseconds(10));

            Task<CounterState?> set = instance.Counters.SetAsync("c", 5, StateCondition.None, null, default);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(10));
            Assert.False(set.IsCompleted);
            Assert.Equal(6, (await IncrementAsync(instance)).Value);

            Assert.NotEqual((await set)!.Version, (await instance.Counters.GetAsync("c", default))!.Version);
        });

    private static Task<IncrementResult> IncrementAsync(CoordinationInstance instance, long max = long.MaxValue) =>
        instance.Counters.IncrementAsync("c", new IncrementOptions { Max = max }, default);
}
