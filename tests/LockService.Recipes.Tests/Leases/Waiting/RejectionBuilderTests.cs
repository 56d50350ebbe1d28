using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>
/// Tests which result <see cref="RejectionBuilder"/> chooses. It never reports a lock as held to the retry of a request that was granted.
/// </summary>
public sealed class RejectionBuilderTests
{
    private static readonly AcquireOptions s_other = new() { Owner = "other" };

    /// <summary>
    /// The retry's requests reach ZooKeeper 20 ms apart, and the first attempt commits in each of the gaps in turn. A retry that relied on
    /// a read of the record from before its read of the document would find no record, and then its own lease as the holder.
    /// </summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public Task Retry_gets_the_lease_whenever_its_first_attempt_commits(bool hasCachedHolder, bool readsRecordFirst) =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance near, CoordinationInstance far) = (cluster.Start(), cluster.StartDistant(1, latencyMs: 10)[0]);
            var retryWasReplayed = new HashSet<bool>();
            for (int delayMs = 0; delayMs <= 100; delayMs += 10)
            {
                string name = $"lock-{delayMs}";
                await cluster.PassAsync(TimeSpan.FromMilliseconds(200));
                if (hasCachedHolder)
                {
                    LeaseGrant earlier = await TestInstances.GrantedAsync(far.Locks.AcquireAsync(name, s_other, default));
                    Assert.True(await near.Locks.ReleaseAsync(name, earlier.LeaseId));
                }

                if (readsRecordFirst)
                {
                    await TestKeys.ExpectRetryAsync(far.Get<IdempotentRequests>(), TestKeys.Request(name));
                }

                AcquireOptions retry = Keyed(name);
                Task<AcquireResult> retrying = far.Locks.AcquireAsync(name, retry, default);
                await cluster.PassAsync(TimeSpan.FromMilliseconds(delayMs));
                LeaseGrant first = await TestInstances.GrantedAsync(near.Locks.AcquireAsync(name, Keyed(name), default));
                LeaseGrant second = await TestInstances.GrantedAsync(retrying);

                Assert.Equal(first.LeaseId, second.LeaseId);
                retryWasReplayed.Add(retry.Key!.Replayed);
            }

            // Each attempt has won at least once, so the delays span the whole race.
            Assert.Equal([false, true], retryWasReplayed.Order());
        });

    [Fact]
    public Task Retry_learns_that_its_lease_has_ended_although_another_client_holds_the_lock() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            LeaseGrant grant = await TestInstances.GrantedAsync(first.Locks.AcquireAsync("a", Keyed("key"), default));
            Assert.True(await first.Locks.ReleaseAsync("a", grant.LeaseId));
            await TestInstances.GrantedAsync(second.Locks.AcquireAsync("a", s_other, default));

            Assert.IsType<AcquireResult.Ended>(await second.Locks.AcquireAsync("a", Keyed("key"), default));
        });

    [Fact]
    public Task Key_of_a_different_request_is_a_mismatch_although_the_lock_is_held() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            await TestInstances.GrantedAsync(first.Locks.AcquireAsync("a", Keyed("key"), default));
            AcquireOptions different = s_other with { Key = TestKeys.Request("key", content: "different") };

            await Assert.ThrowsAsync<IdempotencyMismatchException>(() => second.Locks.AcquireAsync("a", different, default));
        });

    [Fact]
    public Task Waiter_that_times_out_after_the_limit_was_changed_gets_no_limit_conflict() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            var permits = new PermitOptions
            {
                Owner = "me",
                Permits = 2,
                Limit = 2,
                Wait = TimeSpan.FromSeconds(2),
            };
            Assert.IsType<PermitResult.Granted>(await instance.Semaphores.AcquireAsync("s", permits, default));
            Task<PermitResult> waiting = instance.Semaphores.AcquireAsync("s", permits, default);
            await cluster.PassAsync(permits.Wait / 2);

            Assert.NotNull(await instance.Semaphores.SetAsync("s", 3, StateCondition.None, null, default));

            Assert.IsType<PermitResult.NoPermits>(await waiting);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Later_rejection_reads_10_live_holders_and_counts_the_others(bool hasKey) =>
        Scenario.RunAsync(async cluster =>
        {
            const int leaseBytes = 4_000;
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance granting = cluster.Start();
            await using CoordinationInstance rejecting = cluster.StartWithoutSweeps(network: network);
            AcquireOptions dead = s_other with
            {
                Mode = LockMode.Shared,
                Ttl = TimeSpan.FromSeconds(1),
                LockDelay = TimeSpan.FromMinutes(1),
            };
            AcquireOptions live = dead with
            {
                Owner = "live",
                Ttl = TimeSpan.FromHours(1),
                Metadata = new Dictionary<string, string> { ["a"] = new('x', leaseBytes) },
            };
            foreach (AcquireOptions holder in Enumerable.Repeat(dead, 12).Concat(Enumerable.Repeat(live, 30)))
            {
                await TestInstances.GrantedAsync(granting.Locks.AcquireAsync("l", holder, default));
            }

            await cluster.PassAsync(TimeSpan.FromSeconds(3));

            // The first rejection reads the other leases too, to track their expiry.
            Assert.IsType<AcquireResult.Held>(await rejecting.Locks.AcquireAsync("l", s_other, default));
            long bytes = network.BytesReceived;

            var held = Assert.IsType<AcquireResult.Held>(await rejecting.Locks.AcquireAsync("l", hasKey ? Keyed("k") : s_other, default));

            Assert.InRange((network.BytesReceived - bytes) / leaseBytes, 10, 19);
            Assert.Equal(Enumerable.Repeat("live", 10), held.State.Holders.Select(holder => holder.Owner));
            Assert.Equal(30, held.State.HolderCount);
            Assert.InRange(held.RetryAfter, TimeSpan.FromSeconds(50), TimeSpan.FromSeconds(65));
        });

    [Fact]
    public Task Rejection_of_a_semaphore_lists_10_holders_and_counts_all_permits_and_waiters() =>
        Scenario.RunAsync(async cluster =>
        {
            SemaphoreRecipe semaphores = cluster.Start().Semaphores;
            var one = new PermitOptions { Owner = "me", Limit = 13 };
            await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => semaphores.AcquireAsync("s", one, default)));
            Task waiting = semaphores.AcquireAsync("s", one with { Permits = 2, Wait = TimeSpan.FromSeconds(2) }, default);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            SemaphoreState state = Assert.IsType<PermitResult.NoPermits>(await semaphores.AcquireAsync("s", one, default)).State;

            Assert.Equal((10, 1, 1), (state.Holders.Count, state.Available, state.QueueLength));
            await waiting;
        });

    private static AcquireOptions Keyed(string key) => new() { Owner = "me", Key = TestKeys.Request(key) };
}
