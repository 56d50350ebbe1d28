using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Leases.Termination;

/// <summary>Tests <see cref="LeaseTerminator"/> on a lease that has changed since the instance last read it.</summary>
public sealed class LeaseTerminatorTests
{
    [Fact]
    public Task Attempt_to_expire_a_lease_that_was_just_renewed_fails_promptly() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance observing = cluster.StartWithoutSweeps();
            CoordinationInstance renewing = cluster.Start();
            LeaseGrant grant = await TestInstances.GrantedAsync(renewing.Locks.AcquireAsync("b", s_hourTry, default));
            LeaseId lease = LeaseId.Parse(observing.Get<CoordinationOptions>().Root, grant.LeaseId)!;
            VersionedLease versioned = (
                await observing.Get<LeaseReader>().FindAsync([lease], observing.Get<CommitPipelines>().NewDeadline())
            )[0]!;
            Assert.NotNull(await renewing.Locks.RenewAsync("b", grant.LeaseId, null, default));
            TimeSpan began = cluster.Now;

            Assert.False(
                await observing
                    .Get<LeaseTerminator>()
                    .EndAsync(
                        lease,
                        new HolderRemoval(lease.Node, LeaseEventType.Expired, versioned.Version),
                        observing.Get<CommitPipelines>().NewDeadline()
                    )
            );

            Assert.InRange(cluster.Now - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
            Assert.NotNull(await renewing.Locks.RenewAsync("b", grant.LeaseId, null, default));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Lock_can_be_released_after_a_transaction_failed_to_release_it_and_a_key_bound_to_its_lease_changed(bool inTransaction) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            string lease = (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("b", s_hourTry, default))).LeaseId;
            await instance.Configuration.PutAsync("k", TestTransactions.Value("0") with { LeaseId = lease }, StateCondition.None, null);
            string ended = (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("c", s_hourTry, default))).LeaseId;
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
    public Task Renewal_saves_only_its_own_lease_from_a_write_that_expires_two() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            AcquireOptions shared = s_hourTry with { Mode = LockMode.Shared };
            LeaseGrant abandoned = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("b", shared, default));
            LeaseGrant renewed = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("b", shared, default));
            Assert.NotNull(await instance.Locks.RenewAsync("b", renewed.LeaseId, null, default));

            // Hold back the writes to the lock, so that both expiries are batched.
            Task expiries;
            using (instance.Get<LeaseStore>().Of(LeaseKind.Lock).Documents.Enlist("b").RequestExclusiveAccess())
            {
                expiries = Task.WhenAll(ExpireAsync(abandoned), ExpireAsync(renewed));
            }

            await expiries;
            Assert.Equal(renewed.FencingToken, (await cluster.Observer.HolderAsync("b")).CreatedZxid);

            Task ExpireAsync(LeaseGrant grant)
            {
                LeaseId lease = LeaseId.Parse("/lockservice", grant.LeaseId)!;
                var removal = new HolderRemoval(lease.Node, LeaseEventType.Expired, Version: 0);
                return instance.Get<LeaseTerminator>().EndAsync(lease, removal, instance.Get<CommitPipelines>().NewDeadline());
            }
        });

    [Fact]
    public Task Transaction_is_not_applied_if_its_lease_ends_between_its_read_and_its_write() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance slow = cluster.StartWithoutSweeps(network: network);
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            LeaseGrant held = await TestInstances.GrantedAsync(other.Locks.AcquireAsync("b", s_hourTry, default));
            Assert.True(await IncrementIfHeldAsync());

            network.StallAtNext(RequestKind.MultiRead, TimeSpan.FromSeconds(0.5));
            Task<bool> late = IncrementIfHeldAsync();
            await cluster.PassAsync(TimeSpan.FromSeconds(0.1));
            Assert.True(await other.Locks.ReleaseAsync("b", held.LeaseId));

            Assert.False(await late);
            Assert.Equal(1, (await other.Counters.GetAsync("c", default))!.Value);

            async Task<bool> IncrementIfHeldAsync()
            {
                TransactionAnswer answer = await TestTransactions.RunAsync(
                    slow,
                    [new TransactionCondition.Lease(held.LeaseId)],
                    [new TransactionOperation.Increment("c", new())]
                );
                return Assert.IsType<TransactionAnswer.Done>(answer).Succeeded;
            }
        });

    [Fact]
    public Task Transaction_that_releases_a_lease_twice_is_rejected() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("b", s_hourTry, default));
            var release = new TransactionOperation.Release(held.LeaseId);

            Assert.IsType<TransactionAnswer.Rejected>(await TestTransactions.RunAsync(instance, [], [release, release]));
            Assert.True(await instance.Locks.VerifyAsync("b", held.LeaseId, default));
        });

    [Fact]
    public Task Lease_that_its_lock_does_not_list_still_expires() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("b", s_hourTry, default));
            string node = LeaseId.NewNodeName(LeaseKind.Lock);
            LeaseRecord record = await cluster.Observer.RecordAsync("b") with { TtlMs = 1_000 };
            await cluster.Observer.CreateAsync($"/lockservice/locks/b/{node}", record.ToBytes());
            Assert.NotNull(await instance.Locks.GetLeaseAsync(LeaseIds.Of("b", node), default));

            await cluster.PassAsync(2 * record.Duration);

            Assert.Null(await instance.Locks.GetLeaseAsync(LeaseIds.Of("b", node), default));
        });
}
