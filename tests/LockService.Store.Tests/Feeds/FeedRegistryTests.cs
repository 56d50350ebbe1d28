using LockService.Recipes;
using LockService.Recipes.Preview.Groups;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Feeds;
using Xunit;

namespace LockService.Store.Tests.Feeds;

/// <summary>Tests the limit that <see cref="FeedRegistry{TEvent}"/> puts on long polls.</summary>
public sealed class FeedRegistryTests
{
    [Fact]
    public Task Long_polls_on_counters_elections_and_groups_are_limited_by_MaxWaiters() =>
        Scenario.RunAsync(async cluster =>
        {
            const int allowed = 1_100;
            CoordinationInstance instance = cluster.Start(options => options with { MaxWaiters = allowed });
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
                await cluster.PassAsync(TimeSpan.FromSeconds(1));

                await Assert.ThrowsAsync<TooManyWaitersException>(waitAsync);
                await Task.WhenAll(waiting);
            }
        });
}
