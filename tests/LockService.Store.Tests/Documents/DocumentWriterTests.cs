using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Store.Tests.Idempotency;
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

    /// <summary>A turn lasts at most 250 ms, so here each turn has timed out when its read returns.</summary>
    [Fact]
    public Task Change_is_rejected_in_time_if_a_read_takes_longer_than_a_turn() =>
        Scenario.RunAsync(async cluster =>
        {
            TimeSpan latency = TimeSpan.FromMilliseconds(130);
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance slow = cluster.Start(network: network);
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

    private static Task<IncrementResult> IncrementAsync(CoordinationInstance instance, long max = long.MaxValue) =>
        instance.Counters.IncrementAsync("c", new IncrementOptions { Max = max }, default);
}
