using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Instances;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>A request with a minimum hold time waits only for a run that is still in progress.</summary>
public sealed class AlreadyRanTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_hold = TimeSpan.FromSeconds(18);
    private static readonly AcquireOptions s_job = new()
    {
        Owner = "other",
        MinHold = s_hold,
        Ttl = TimeSpan.FromMinutes(1),
        Wait = TimeSpan.FromMinutes(5),
    };

    [Theory]
    [InlineData(1, 17)]
    [InlineData(25, 0)]
    public Task Waiters_on_every_instance_are_told_who_ran_the_job(int jobSeconds, int restSeconds) =>
        Scenario.RunAsync(async site =>
        {
            LockRecipe[] instances = [site.Start().Locks, site.Start().Locks];
            LockGrant run = await StartRunAsync(instances[0]);
            Task<AcquireResult>[] waiters = [.. instances.Select(locks => locks.AcquireAsync("job", s_job, default))];
            await site.PassAsync(jobSeconds * s_second);
            Assert.DoesNotContain(waiters, waiter => waiter.IsCompleted);

            Assert.True(await instances[0].ReleaseAsync("job", run.LeaseId));

            foreach (AcquireResult result in await Task.WhenAll(waiters).WaitAsync(s_second / 2, site.Clock))
            {
                Assert.InRange(AssertRan(run, result).AvailableIn.TotalSeconds, Math.Max(0, restSeconds - 1), restSeconds * 1.1);
            }

            await site.PassAsync(s_hold + s_second);
            Assert.Null(await site.Observer.ExistsAsync("/lockservice/locks/job"));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public Task Request_is_rejected_during_the_hold_and_starts_a_new_run_after_it(int waitSeconds) =>
        Scenario.RunAsync(async site =>
        {
            (LockRecipe one, LockRecipe two) = (site.Start().Locks, site.Start().Locks);
            AcquireOptions late = s_job with { Wait = waitSeconds * s_second };
            LockGrant run = await StartRunAsync(one);
            Assert.IsType<AcquireResult.Held>(await two.AcquireAsync("job", s_job with { Wait = TimeSpan.Zero }, default));
            Assert.True(await one.ReleaseAsync("job", run.LeaseId));

            AssertRan(run, await two.AcquireAsync("job", late, default));

            await site.PassAsync(s_hold + s_second);
            await TestInstances.GrantedAsync(two.AcquireAsync("job", late, default));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Hold_that_no_instance_has_expired_does_not_skip_the_next_run(bool isExpirySlow) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination next = site.StartWithoutUpkeep(network: network);
            next.Get<SharedClock>().Start(() => true);
            await TestInstances.GrantedAsync(next.Locks.AcquireAsync("starts-the-clock", s_job, default));
            await using (Coordination gone = site.Start())
            {
                Assert.True(await gone.Locks.ReleaseAsync("job", (await StartRunAsync(gone.Locks)).LeaseId));
            }

            await site.PassAsync(2 * s_hold);
            Assert.True(Assert.Single((await site.Observer.QueueAsync("job")).Holders).IsDelay);
            if (isExpirySlow)
            {
                network.Latency = TimeSpan.FromMilliseconds(150);
                await Assert.ThrowsAsync<StoreUnavailableException>(() => next.Locks.AcquireAsync("job", s_job, default));
                network.Latency = TimeSpan.FromMilliseconds(1);
            }

            await TestInstances.GrantedAsync(next.Locks.AcquireAsync("job", s_job, default));
        });

    [Theory]
    [InlineData("reopened")]
    [InlineData("expired")]
    [InlineData("force-released")]
    public Task Next_waiter_takes_over_a_run_that_failed_and_the_others_keep_waiting(string how) =>
        Scenario.RunAsync(async site =>
        {
            (LockRecipe one, LockRecipe two) = (site.Start().Locks, site.Start().Locks);
            LockGrant failed = await StartRunAsync(one);
            Task<AcquireResult> second = two.AcquireAsync("job", s_job with { Owner = "second" }, default);
            await site.PassAsync(s_second);
            Task<AcquireResult> third = one.AcquireAsync("job", s_job, default);
            await site.PassAsync(s_second);

            await (
                how switch
                {
                    "reopened" => one.ReleaseAsync("job", failed.LeaseId, reopens: true),
                    "expired" => site.PassAsync(s_job.Ttl),
                    _ => one.ForceReleaseAsync("job", new ForceReleaseOptions { Caller = "admin" }),
                }
            );

            LockGrant run = await TestInstances.GrantedAsync(second);
            await site.PassAsync(s_second);
            Assert.False(third.IsCompleted);
            Assert.True(await two.ReleaseAsync("job", run.LeaseId));
            AssertRan(run, await third);
        });

    [Theory]
    [InlineData("disconnected")]
    [InlineData("frozen instance")]
    [InlineData("drained instance")]
    [InlineData("lost response")]
    public Task Retry_does_not_run_a_job_that_completed_after_its_hold_while_the_first_attempt_waited(string fault) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination first, LockRecipe other) = (site.Start(network: network), site.Start().Locks);
            LockGrant run = await StartRunAsync(other);
            using var hangUp = new CancellationTokenSource();
            Task attempt = Record.ExceptionAsync(() => first.Locks.AcquireAsync("job", Keyed(), hangUp.Token)).AsTask();
            await site.PassAsync(s_hold + s_second);
            switch (fault)
            {
                case "disconnected":
                    await hangUp.CancelAsync();
                    break;
                case "frozen instance":
                    network.Stall(6 * s_second);
                    break;
                case "drained instance":
                    first.Drain();
                    await attempt;
                    await first.DisposeAsync();
                    break;
            }

            await site.PassAsync(s_second);
            Assert.True(await other.ReleaseAsync("job", run.LeaseId));
            await site.PassAsync(3 * s_second);

            Assert.Equal(TimeSpan.Zero, AssertRan(run, await other.AcquireAsync("job", Keyed(), default)).AvailableIn);
            Assert.Equal(0, (await other.GetAsync("job", default)).QueueLength);
            await attempt;
            await site.PassAsync(15 * s_second);
            Assert.Null(await site.Observer.ExistsAsync("/lockservice/locks/job"));
        });

    [Fact]
    public Task Waiter_that_arrives_after_a_run_waits_for_the_next_run() =>
        Scenario.RunAsync(async site =>
        {
            LockRecipe locks = site.Start().Locks;
            LockGrant first = await StartRunAsync(locks);
            Task<AcquireResult> plain = locks.AcquireAsync("job", s_job with { MinHold = TimeSpan.Zero }, default);
            await site.PassAsync(s_second);
            Assert.True(await locks.ReleaseAsync("job", first.LeaseId));
            LockGrant between = await TestInstances.GrantedAsync(plain);

            Task<AcquireResult> later = locks.AcquireAsync("job", s_job, default);
            await site.PassAsync(s_second);
            Assert.True(await locks.ReleaseAsync("job", between.LeaseId));

            await TestInstances.GrantedAsync(later);
        });

    [Fact]
    public Task Release_in_a_transaction_rejects_more_waiters_than_one_write_notifies() =>
        Scenario.RunAsync(async site =>
        {
            (Coordination one, LockRecipe two, LockRecipe three) = (site.Start(), site.Start().Locks, site.Start().Locks);
            LockGrant run = await StartRunAsync(one.Locks);
            Task<AcquireResult[]> many = Task.WhenAll(Enumerable.Range(0, 220).Select(_ => two.AcquireAsync("job", s_job, default)));
            await site.PassAsync(2 * s_second);
            Task<AcquireResult> last = three.AcquireAsync("job", s_job, default);
            await site.PassAsync(2 * s_second);

            Assert.IsType<TransactionAnswer.Done>(
                await TestTransactions.RunAsync(one, [], [new TransactionOperation.Release(run.LeaseId)])
            );

            Assert.All(await many.WaitAsync(s_second, site.Clock), result => AssertRan(run, result));
            AssertRan(run, await last.WaitAsync(11 * s_second, site.Clock));
        });

    private static AcquireOptions Keyed() => s_job with { Key = TestKeys.Request("k") };

    private static Task<LockGrant> StartRunAsync(LockRecipe locks) =>
        TestInstances.GrantedAsync(locks.AcquireAsync("job", s_job with { Owner = "first" }, default));

    private static AcquireResult.AlreadyRan AssertRan(LockGrant run, AcquireResult result)
    {
        var ran = Assert.IsType<AcquireResult.AlreadyRan>(result);
        Assert.Equal((run.Owner, run.FencingToken), (ran.Owner, ran.FencingToken));
        return ran;
    }
}
