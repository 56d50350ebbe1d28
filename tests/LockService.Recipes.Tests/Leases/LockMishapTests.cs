using LockService.Recipes.Leases;
using LockService.Simulation.Scenarios;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Something else happens just between two steps of an instance.</summary>
public sealed class LockMishapTests
{
    private static readonly AcquireOptions s_try = new() { Owner = "me", Ttl = TimeSpan.FromHours(1) };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(10) };

    [Fact]
    public Task A_lease_on_several_locks_that_is_renewed_at_its_last_moment_keeps_nobody_waiting() =>
        Scenario.PlayAsync(async site =>
        {
            await using Coordination observing = site.StartWithoutUpkeep();
            Coordination renewing = site.Start();
            LockGrant grant = await MultiLockTests.GrantedAsync(
                renewing.MultiLocks.AcquireAsync(MultiLockTests.Locks("a", "b"), s_try, default)
            );
            Lease lease = Lease.Parse(observing.Held.Options.Root, grant.LeaseId)!;
            SeenLease seen = (await new LeaseReader(observing.Held).FindAsync([lease], observing.Held.Lanes.NewDeadline()))[0]!;
            Assert.NotNull(await renewing.MultiLocks.RenewAsync(grant.LeaseId, null, null, default));
            TimeSpan began = site.Now;

            Assert.False(
                await observing.Held.EndAsync(
                    lease,
                    seen.Held.Record,
                    new Ending("", LockEventType.Expired, seen.Version),
                    observing.Held.Lanes.NewDeadline()
                )
            );

            Assert.InRange(site.Now - began, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
            Assert.NotNull(await renewing.MultiLocks.RenewAsync(grant.LeaseId, null, null, default));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_lease_can_end_although_a_key_that_goes_with_it_has_changed_since_a_transaction_that_was_refused(bool inTransaction) =>
        Scenario.PlayAsync(async site =>
        {
            Coordination instance = site.Start();
            string lease = (
                await MultiLockTests.GrantedAsync(instance.MultiLocks.AcquireAsync(MultiLockTests.Locks("a", "b"), s_try, default))
            ).LeaseId;
            await instance.Configuration.PutAsync("k", TransactionTests.Value("0") with { LeaseId = lease }, StateCondition.None, null);
            string ended = (await Instances.GrantedAsync(instance.Locks.AcquireAsync("c", s_try, default))).LeaseId;
            Assert.True(await instance.Locks.ReleaseAsync("c", ended, null));
            Assert.IsType<TransactionAnswer.Refused>(
                await TransactionTests.RunAsync(
                    instance,
                    [],
                    [new TransactionOperation.Release(lease), new TransactionOperation.Release(ended)]
                )
            );
            await instance.Configuration.PutAsync("k", TransactionTests.Value("1") with { LeaseId = lease }, StateCondition.None, null);

            if (inTransaction)
            {
                Assert.IsType<TransactionAnswer.Done>(
                    await TransactionTests.RunAsync(instance, [], [new TransactionOperation.Release(lease)])
                );
            }
            else
            {
                Assert.True(await instance.MultiLocks.ReleaseAsync(lease, null));
            }

            Assert.Empty((await instance.Locks.GetAsync("b", default)).Holders);
        });

    [Fact]
    public Task All_who_fit_get_the_lock_although_the_instance_dies_that_has_granted_the_first_leases() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination staying = site.Start();
            Task<AcquireResult>[] readers = await GrantedByDyingInstanceAsync(site, staying, LeaseQueue.MaxGrants + 10);

            await site.PassAsync(TimeSpan.FromSeconds(15));

            Assert.Equal(readers.Length, readers.Count(one => one.IsCompletedSuccessfully));
        });

    [Fact]
    public Task A_newcomer_is_answered_although_the_instance_died_that_was_to_grant_the_leases_before_it() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination staying = site.Start();
            await GrantedByDyingInstanceAsync(site, staying, 3 * LeaseQueue.MaxGrants);

            Task<AcquireResult> newcomer = staying.Locks.AcquireAsync("l", s_try with { Mode = LockMode.Shared }, default);
            await site.PassAsync(TimeSpan.FromMilliseconds(500));

            Assert.True(newcomer.IsCompleted);
        });

    [Fact]
    public Task A_conversion_that_travels_with_the_end_of_its_lease_is_answered() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination instance = site.Start();
            await Instances.GrantedAsync(instance.Locks.AcquireAsync("l", s_try with { Mode = LockMode.Shared }, default));
            LockGrant own = await Instances.GrantedAsync(instance.Locks.AcquireAsync("l", s_try with { Mode = LockMode.Shared }, default));

            Task<AcquireResult> converting = instance.Locks.ConvertAsync("l", s_wait with { LeaseId = own.LeaseId }, default);
            await site.PassAsync(TimeSpan.FromMilliseconds(10));
            await instance.Locks.ReleaseAsync("l", own.LeaseId);
            await site.PassAsync(TimeSpan.FromSeconds(30));

            Assert.True(converting.IsCompleted);
            Assert.IsType<AcquireResult.Ended>(await converting);
        });

    [Fact]
    public Task A_waiter_of_a_new_instance_keeps_its_place_while_others_look_for_those_of_dead_ones() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork far = site.NewNetwork();
            await using Coordination looking = site.StartWithoutUpkeep(network: far);
            Coordination holding = site.Start();
            await Instances.GrantedAsync(holding.Locks.AcquireAsync("l", s_try, default));
            await Instances.GrantedAsync(looking.Locks.AcquireAsync("other", s_try, default));
            await site.PassAsync(TimeSpan.FromSeconds(1));
            far.Latency = TimeSpan.FromMilliseconds(100);

            Task looked = looking.Held.Of(LeaseKind.Lock).ReviveAsync("l", looking.Held.Lanes.NewDeadline());
            await site.PassAsync(TimeSpan.FromMilliseconds(120));
            Coordination starting = site.Start();
            Task<AcquireResult> waiting = starting.Locks.AcquireAsync("l", s_wait, default);
            await looked;
            await site.PassAsync(TimeSpan.FromSeconds(1));

            Assert.False(waiting.IsCompleted);
            Assert.Equal(1, (await holding.Locks.GetAsync("l", default)).QueueLength);
        });

    [Fact]
    public Task A_waiter_that_is_called_and_then_taken_out_of_a_queue_steps_in_again_as_one_that_lives() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination holding = site.Start();
            await using Coordination waiting = site.StartWithoutUpkeep();
            LockGrant a = await Instances.GrantedAsync(holding.Locks.AcquireAsync("a", s_try, default));
            LockGrant b = await Instances.GrantedAsync(holding.Locks.AcquireAsync("b", s_try, default));
            Task<AcquireResult> both = waiting.MultiLocks.AcquireAsync(MultiLockTests.Locks("a", "b"), s_wait, default);
            await site.PassAsync(TimeSpan.FromSeconds(1));
            LeaseQueue queue = await site.Observer.QueueAsync("a");
            await site.Observer.SetDataAsync("/lockservice/locks/a", (queue with { Waiters = [] }).ToBytes(), -1);

            Assert.Single(waiting.Held.Callers.All).Call(isDropped: false);
            await site.PassAsync(TimeSpan.FromSeconds(1));

            Assert.True(await holding.Locks.ReleaseAsync("a", a.LeaseId, null));
            Assert.True(await holding.Locks.ReleaseAsync("b", b.LeaseId, null));
            await MultiLockTests.GrantedAsync(both);
        });

    [Fact]
    public Task A_grant_from_a_gap_is_heard_of_although_the_first_look_behind_it_fails() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(o => o with { SessionTimeout = TimeSpan.FromSeconds(30) }, network);
            Coordination other = site.Start();
            LockGrant held = await Instances.GrantedAsync(other.Locks.AcquireAsync("l", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("l", s_wait, default);
            await site.PassAsync(TimeSpan.FromSeconds(5));
            int begun = instance.Held.Grants.Begun;
            network.Latency = TimeSpan.FromMilliseconds(5);
            network.Refuse(TimeSpan.FromSeconds(1));
            network.Cut();
            await site.PassAsync(TimeSpan.FromMilliseconds(100));
            Assert.True(await other.Locks.ReleaseAsync("l", held.LeaseId, null));

            while (instance.Held.Grants.Begun == begun)
            {
                await site.PassAsync(TimeSpan.FromMilliseconds(1));
            }

            network.Stall(TimeSpan.FromSeconds(5));
            await site.PassAsync(TimeSpan.FromSeconds(30));

            Assert.True(waiting.IsCompleted);
        });

    /// <summary>Has many wait for a lock whose holder releases it through an instance that dies at that moment.</summary>
    private static async Task<Task<AcquireResult>[]> GrantedByDyingInstanceAsync(VirtualSite site, Coordination staying, int count)
    {
        VirtualNetwork network = site.NewNetwork();
        Coordination dying = site.StartWithoutUpkeep(network: network);
        // The first grant to another instance makes what later ones need.
        LockGrant first = await Instances.GrantedAsync(dying.Locks.AcquireAsync("other", s_try, default));
        Task<AcquireResult> second = staying.Locks.AcquireAsync("other", s_wait, default);
        await site.PassAsync(TimeSpan.FromSeconds(1));
        await dying.Locks.ReleaseAsync("other", first.LeaseId, null);
        await Instances.GrantedAsync(second);

        LockGrant held = await Instances.GrantedAsync(dying.Locks.AcquireAsync("l", s_try, default));
        Task<AcquireResult>[] readers =
        [
            .. Enumerable.Range(0, count).Select(_ => staying.Locks.AcquireAsync("l", s_wait with { Mode = LockMode.Shared }, default)),
        ];
        // So long that the instance reads the queue before it changes that.
        await site.PassAsync(TimeSpan.FromSeconds(12));
        network.DropNextReply(RequestKind.Multi);
        network.Refuse(TimeSpan.FromHours(1));
        _ = dying.Locks.ReleaseAsync("l", held.LeaseId, null).ContinueWith(one => one.Exception, TaskScheduler.Default);
        await site.PassAsync(TimeSpan.FromMilliseconds(100));
        Assert.Equal(LeaseQueue.MaxGrants, readers.Count(one => one.IsCompletedSuccessfully));
        return readers;
    }
}
