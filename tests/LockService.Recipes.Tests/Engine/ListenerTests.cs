using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Feeds;

/// <summary>How many callers may wait for a state to change: in virtual time.</summary>
public sealed class ListenerTests
{
    [Fact]
    public Task As_many_may_wait_for_a_counter_an_election_or_a_group_as_for_locks() =>
        Scenario.PlayAsync(async site =>
        {
            const int allowed = 1_100;
            Coordination instance = site.Start(options => options with { MaxWaiters = allowed });
            TimeSpan wait = TimeSpan.FromMinutes(1);

            foreach (
                Func<Task> waitAsync in new Func<Task>[]
                {
                    () => instance.Counters.WaitAsync("c", 1, 9, null, wait, default),
                    () => instance.Elections.WaitForLeaderAsync("e", 0, wait, default),
                    () => instance.Groups.GetAsync("g", new GroupCondition { Members = 1, Wait = wait }, default),
                }
            )
            {
                Task[] waiting = [.. Enumerable.Range(0, allowed).Select(_ => waitAsync())];
                await site.PassAsync(TimeSpan.FromSeconds(1));

                await Assert.ThrowsAsync<TooManyWaitersException>(waitAsync);
                await Task.WhenAll(waiting);
            }
        });
}
