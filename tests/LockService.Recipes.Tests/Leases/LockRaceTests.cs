using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Transactions;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Races in which another change or a crash falls between two steps of an instance.</summary>
public sealed class LockRaceTests
{
    private static readonly AcquireOptions s_try = new() { Owner = "me", Ttl = TimeSpan.FromHours(1) };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(10) };

    [Fact]
    public Task Attempt_to_expire_a_lease_that_was_just_renewed_fails_promptly() =>
        Scenario.RunAsync(async site =>
        {
            await using Coordination observing = site.StartWithoutUpkeep();
            Coordination renewing = site.Start();
            LeaseGrant grant = await TestInstances.GrantedAsync(renewing.Locks.AcquireAsync("b", s_try, default));
            Lease lease = Lease.Parse(observing.Get<CoordinationOptions>().Root, grant.LeaseId)!;
            SeenLease seen = (await observing.Get<LeaseReader>().FindAsync([lease], observing.Get<CommitPipelines>().NewDeadline()))[0]!;
            Assert.NotNull(await renewing.Locks.RenewAsync("b", grant.LeaseId, null, default));
            TimeSpan began = site.Now;

            Assert.False(
                await observing
                    .Get<LeaseTerminator>()
                    .EndAsync(
                        lease,
                        new LeaseEnd(lease.Node, LeaseEventType.Expired, seen.Version),
                        observing.Get<CommitPipelines>().NewDeadline()
                    )
            );

            Assert.InRange(site.Now - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
            Assert.NotNull(await renewing.Locks.RenewAsync("b", grant.LeaseId, null, default));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Lock_can_be_released_after_a_transaction_failed_to_release_it_and_a_key_bound_to_its_lease_changed(bool inTransaction) =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            string lease = (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("b", s_try, default))).LeaseId;
            await instance.Configuration.PutAsync("k", TestTransactions.Value("0") with { LeaseId = lease }, StateCondition.None, null);
            string ended = (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("c", s_try, default))).LeaseId;
            Assert.True(await instance.Locks.ReleaseAsync("c", ended));
            Assert.IsType<TransactionAnswer.Rejected>(
                await TestTransactions.RunAsync(
                    instance,
                    [],
                    [new TransactionOperation.Release(lease), new TransactionOperation.Release(ended)]
                )
            );
            await instance.Configuration.PutAsync("k", TestTransactions.Value("1") with { LeaseId = lease }, StateCondition.None, null);

            if (inTransaction)
            {
                Assert.IsType<TransactionAnswer.Done>(
                    await TestTransactions.RunAsync(instance, [], [new TransactionOperation.Release(lease)])
                );
            }
            else
            {
                Assert.True(await instance.Locks.ReleaseAsync("b", lease));
            }

            Assert.Empty((await instance.Locks.GetAsync("b", default)).Holders);
        });

    [Fact]
    public Task Remaining_readers_are_granted_after_the_instance_that_granted_the_first_batch_dies() =>
        Scenario.RunAsync(async site =>
        {
            Coordination staying = site.Start();
            Task<AcquireResult>[] readers = await GrantedByDyingInstanceAsync(site, staying, LeaseDocument.MaxGrants + 10);

            await site.PassAsync(TimeSpan.FromSeconds(15));

            Assert.Equal(readers.Length, readers.Count(reader => reader.IsCompletedSuccessfully));
        });

    [Fact]
    public Task New_reader_gets_a_response_after_the_instance_that_was_granting_a_batch_dies() =>
        Scenario.RunAsync(async site =>
        {
            Coordination staying = site.Start();
            await GrantedByDyingInstanceAsync(site, staying, 3 * LeaseDocument.MaxGrants);

            Task<AcquireResult> newcomer = staying.Locks.AcquireAsync("l", s_try with { Mode = LockMode.Shared }, default);
            await site.PassAsync(TimeSpan.FromMilliseconds(500));

            Assert.True(newcomer.IsCompleted);
        });

    [Fact]
    public Task Waiter_of_a_new_instance_is_not_dropped_by_a_concurrent_liveness_check() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork far = site.NewNetwork();
            await using Coordination looking = site.StartWithoutUpkeep(network: far);
            Coordination holding = site.Start();
            await TestInstances.GrantedAsync(holding.Locks.AcquireAsync("l", s_try, default));
            await TestInstances.GrantedAsync(looking.Locks.AcquireAsync("other", s_try, default));
            await site.PassAsync(TimeSpan.FromSeconds(1));
            far.Latency = TimeSpan.FromMilliseconds(100);

            Task looked = looking.Get<WaiterRecovery>().RecoverAsync(LeaseResource.At("/lockservice/locks/l"));
            await site.PassAsync(TimeSpan.FromMilliseconds(120));
            Coordination starting = site.Start();
            Task<AcquireResult> waiting = starting.Locks.AcquireAsync("l", s_wait, default);
            await looked;
            await site.PassAsync(TimeSpan.FromSeconds(1));

            Assert.False(waiting.IsCompleted);
            Assert.Equal(1, (await holding.Locks.GetAsync("l", default)).QueueLength);
        });

    [Fact]
    public Task Write_to_one_lock_is_decided_again_if_a_lock_that_it_only_read_was_recreated_with_the_same_version() =>
        Scenario.RunAsync(async site =>
        {
            await using Coordination stale = site.StartWithoutUpkeep();
            Coordination other = site.Start();
            LeaseGrant first = await TestInstances.GrantedAsync(stale.Locks.AcquireAsync("read", s_try with { Owner = "first" }, default));
            await TestInstances.GrantedAsync(stale.Locks.AcquireAsync("written", s_try, default));
            await other.Locks.ReleaseAsync("read", first.LeaseId);
            await TestInstances.GrantedAsync(other.Locks.AcquireAsync("read", s_try with { Owner = "second" }, default));

            LeaseStore leases = stale.Get<LeaseStore>();
            var ownersSeen = new List<string>();
            var read = leases.Of(LeaseKind.Lock).Documents.Enlist("read");
            var written = leases.Of(LeaseKind.Lock).Documents.Enlist("written");
            await stale
                .Get<TransactionRunner>()
                .RunAsync(
                    [read, written],
                    () =>
                    {
                        ownersSeen.Add(read.Current.Content!.Holders[0].Owner);
                        read.Apply(current => new(false, current.Content, true));
                        return written.Apply(current => new(true, current.Content! with { Account = "other" }, true)).IsEffective;
                    },
                    _ => { },
                    stale.Get<CommitPipelines>().NewDeadline()
                );

            // The first decision used the cached lock, whose znode had version 0 like the new one.
            Assert.Equal(["first", "second"], ownersSeen);
        });

    [Fact]
    public Task Renewal_of_a_cached_lease_that_another_instance_released_fails_after_one_write_and_one_read() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork far = site.NewNetwork();
            await using Coordination stale = site.StartWithoutUpkeep(network: far);
            LeaseGrant grant = await TestInstances.GrantedAsync(stale.Locks.AcquireAsync("l", s_try, default));
            await site.Start().Locks.ReleaseAsync("l", grant.LeaseId);
            far.Latency = TimeSpan.FromMilliseconds(200);
            TimeSpan sent = site.Now;

            Assert.Null(await stale.Locks.RenewAsync("l", grant.LeaseId, null, default));

            site.AssertTook(sent, 4 * far.Latency);
        });

    [Fact]
    public Task Conflicting_renewals_retry_without_backing_off() =>
        Scenario.RunAsync(async site =>
        {
            Coordination[] instances = site.StartDistant(12, latencyMs: 0.1);
            LeaseGrant held = await TestInstances.GrantedAsync(instances[0].Locks.AcquireAsync("report", new() { Owner = "me" }, default));
            foreach (Coordination instance in instances)
            {
                await RenewAsync(instance);
            }

            TimeSpan start = site.Now;
            LeaseGrant?[] renewed = await Task.WhenAll(instances.Select(RenewAsync));

            // One renewal wins each round, so the last one needs twelve attempts of 1 ms in virtual time. A backoff would add at least
            // 10 ms to each attempt after the fourth.
            Assert.All(renewed, Assert.NotNull);
            Assert.InRange((site.Now - start).TotalMilliseconds, 0, 25);

            Task<LeaseGrant?> RenewAsync(Coordination instance) => instance.Locks.RenewAsync("report", held.LeaseId, null, default);
        });

    [Fact]
    public Task Grant_missed_during_a_watch_gap_is_found_although_the_first_read_fails() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(o => o with { SessionTimeout = TimeSpan.FromSeconds(30) }, network);
            Coordination other = site.Start();
            LeaseGrant held = await TestInstances.GrantedAsync(other.Locks.AcquireAsync("l", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("l", s_wait, default);
            await site.PassAsync(TimeSpan.FromSeconds(5));
            int begun = instance.Get<RemoteGrantWatcher>().WatchCount;
            network.Latency = TimeSpan.FromMilliseconds(5);
            network.Refuse(TimeSpan.FromSeconds(1));
            network.Cut();
            await site.PassAsync(TimeSpan.FromMilliseconds(100));
            Assert.True(await other.Locks.ReleaseAsync("l", held.LeaseId));

            while (instance.Get<RemoteGrantWatcher>().WatchCount == begun)
            {
                await site.PassAsync(TimeSpan.FromMilliseconds(1));
            }

            network.Stall(TimeSpan.FromSeconds(5));
            await site.PassAsync(TimeSpan.FromSeconds(30));

            Assert.True(waiting.IsCompleted);
        });

    /// <summary>
    /// Queues many readers, then releases the lock through an instance that dies after its first write. One write grants at most
    /// <c>LeaseDocument.MaxGrants</c> leases, so the remaining readers are left waiting.
    /// </summary>
    private static async Task<Task<AcquireResult>[]> GrantedByDyingInstanceAsync(VirtualSite site, Coordination staying, int count)
    {
        VirtualNetwork network = site.NewNetwork();
        Coordination dying = site.StartWithoutUpkeep(network: network);
        // Warm up: the first grant to another instance creates the parent znodes that later grants need.
        LeaseGrant first = await TestInstances.GrantedAsync(dying.Locks.AcquireAsync("other", s_try, default));
        Task<AcquireResult> second = staying.Locks.AcquireAsync("other", s_wait, default);
        await site.PassAsync(TimeSpan.FromSeconds(1));
        await dying.Locks.ReleaseAsync("other", first.LeaseId);
        await TestInstances.GrantedAsync(second);

        LeaseGrant held = await TestInstances.GrantedAsync(dying.Locks.AcquireAsync("l", s_try, default));
        Task<AcquireResult>[] readers =
        [
            .. Enumerable.Range(0, count).Select(_ => staying.Locks.AcquireAsync("l", s_wait with { Mode = LockMode.Shared }, default)),
        ];
        // Let the cache expire, so that the instance reads the queue before it writes.
        await site.PassAsync(TimeSpan.FromSeconds(12));
        network.DropNextReply(RequestKind.Multi);
        network.Refuse(TimeSpan.FromHours(1));
        _ = dying.Locks.ReleaseAsync("l", held.LeaseId).ContinueWith(release => release.Exception, TaskScheduler.Default);
        await site.PassAsync(TimeSpan.FromMilliseconds(100));
        Assert.Equal(LeaseDocument.MaxGrants, readers.Count(reader => reader.IsCompletedSuccessfully));
        return readers;
    }
}
