using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Documents;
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
}
