using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Locks;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Persistence;

/// <summary>
/// Tests that a response that is decided in the same write as a grant shows that grant as it was committed (<see cref="LeaseStore"/>).
/// </summary>
public sealed class PendingGrantTests
{
    private const int Racers = 8;
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly AcquireOptions s_try = new() { Owner = "racer" };
    private static readonly AcquireOptions s_wait = new() { Owner = "waiter", Wait = TimeSpan.FromMinutes(1) };

    [Fact]
    public Task Losers_of_a_race_for_a_lock_see_the_token_of_the_winner() =>
        Scenario.RunAsync(async cluster =>
        {
            LockRecipe locks = cluster.Start().Locks;
            LeaseGrant first = await TestInstances.GrantedAsync(locks.AcquireAsync("l", s_try, default));

            AcquireResult[] results = await RaceAsync(locks.ReleaseAsync("l", first.LeaseId), () =>
                locks.AcquireAsync("l", s_try, default)
            );

            long token = Assert.Single(results.OfType<AcquireResult.Granted>()).Grant.FencingToken;
            AssertAllSaw(token, results.OfType<AcquireResult.Held>().Select(held => Assert.Single(held.State.Holders).FencingToken));
        });

    [Fact]
    public Task Losers_of_a_race_for_a_permit_see_the_token_of_the_winner() =>
        Scenario.RunAsync(async cluster =>
        {
            SemaphoreRecipe semaphores = cluster.Start().Semaphores;
            var permit = new PermitOptions { Owner = "racer", Limit = 1 };
            var first = Assert.IsType<PermitResult.Granted>(await semaphores.AcquireAsync("s", permit, default));

            PermitResult[] results = await RaceAsync(semaphores.ReleaseAsync("s", first.Grant.LeaseId), () =>
                semaphores.AcquireAsync("s", permit, default)
            );

            long token = Assert.Single(results.OfType<PermitResult.Granted>()).Grant.FencingToken;
            AssertAllSaw(token, results.OfType<PermitResult.NoPermits>().Select(held => Assert.Single(held.State.Holders).FencingToken));
        });

    [Fact]
    public Task Losers_of_an_election_see_the_term_of_the_winner() =>
        Scenario.RunAsync(async cluster =>
        {
            ElectionRecipe elections = cluster.Start().Elections;
            Leadership first = await TestElections.ElectedAsync(elections.CampaignAsync("e", TestElections.Candidate("first"), default));

            CampaignResult[] results = await RaceAsync(elections.ResignAsync("e", first.LeaseId), () =>
                elections.CampaignAsync("e", TestElections.Candidate("racer"), default)
            );

            long term = Assert.Single(results.OfType<CampaignResult.Elected>()).Leadership.Term;
            AssertAllSaw(term, results.OfType<CampaignResult.NotElected>().Select(lost => lost.Leader!.Term));
        });

    [Fact]
    public Task Raising_a_limit_returns_the_tokens_of_the_waiters_that_it_admits() =>
        Scenario.RunAsync(async cluster =>
        {
            SemaphoreRecipe semaphores = cluster.Start().Semaphores;
            var permit = new PermitOptions
            {
                Owner = "waiter",
                Limit = 1,
                Wait = s_wait.Wait,
            };
            var first = Assert.IsType<PermitResult.Granted>(await semaphores.AcquireAsync("s", permit, default));
            Task<PermitResult> waiting = semaphores.AcquireAsync("s", permit, default);
            await cluster.PassAsync(s_second);

            SemaphoreState? state = await semaphores.SetAsync("s", 2, StateCondition.None, null, default);

            var second = Assert.IsType<PermitResult.Granted>(await waiting);
            Assert.Equal([first.Grant.FencingToken, second.Grant.FencingToken], state!.Holders.Select(holder => holder.FencingToken));
        });

    [Fact]
    public Task Writer_that_times_out_sees_the_token_of_the_reader_that_it_unblocks() =>
        Scenario.RunAsync(async cluster =>
        {
            LockRecipe locks = cluster.Start().Locks;
            AcquireOptions shared = s_wait with { Mode = LockMode.Shared };
            LeaseGrant first = await TestInstances.GrantedAsync(locks.AcquireAsync("l", shared, default));
            Task<AcquireResult> writer = locks.AcquireAsync("l", s_wait with { Wait = 2 * s_second }, default);
            await cluster.PassAsync(s_second);

            LeaseGrant second = await TestInstances.GrantedAsync(locks.AcquireAsync("l", shared, default));

            LeaseResourceState state = Assert.IsType<AcquireResult.Held>(await writer).State;
            Assert.Equal([first.FencingToken, second.FencingToken], state.Holders.Select(holder => holder.FencingToken));
        });

    [Fact]
    public Task Request_is_not_rejected_because_of_a_waiter_that_leaves_in_the_same_write() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            LockRecipe locks = cluster.Start(network: network).Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("l", s_try, default));
            using var hangUp = new CancellationTokenSource();
            Task leaving = locks.AcquireAsync("l", s_wait, hangUp.Token);
            await cluster.PassAsync(2 * s_second);

            // The next three changes queue up behind the read of this request, and share one write.
            network.Stall(s_second);
            Task<AcquireResult> earlier = locks.AcquireAsync("l", s_try, default);
            await cluster.PassAsync(s_second / 10);
            Task<bool> release = locks.ReleaseAsync("l", held.LeaseId);
            Task<AcquireResult> next = locks.AcquireAsync("l", s_try, default);
            await hangUp.CancelAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving);
            Assert.IsType<AcquireResult.Held>(await earlier);
            Assert.True(await release);
            Assert.IsType<AcquireResult.Granted>(await next);
        });

    /// <summary>Sends the requests while the release of the previous holder is in flight, so that they share the next write.</summary>
    private static async Task<T[]> RaceAsync<T>(Task<bool> release, Func<Task<T>> request)
    {
        T[] results = await Task.WhenAll(Enumerable.Range(0, Racers).Select(_ => request()));
        Assert.True(await release);
        return results;
    }

    private static void AssertAllSaw(long token, IEnumerable<long> seen) => Assert.Equal(Enumerable.Repeat(token, Racers - 1), seen);
}
