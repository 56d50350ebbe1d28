using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Sweeping;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Tests that <see cref="RecipeRegistration"/> builds a working instance without the previews.</summary>
/// <remarks>The compiler does not notice if a stable component needs a service that only a preview registers.</remarks>
public sealed class RecipeRegistrationTests
{
    [Fact]
    public Task Instance_without_previews_serves_the_five_calls_and_sweeps() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start(options => options with { AddServices = null });

            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", new() { Owner = "ann" }, default));
            Assert.IsType<AcquireResult.Held>(await instance.Locks.AcquireAsync("a", new() { Owner = "bob" }, default));
            Assert.NotNull(await instance.Locks.RenewAsync("a", grant.LeaseId, null, default));
            Assert.True(await instance.Locks.ReleaseAsync("a", grant.LeaseId));
            await instance.Counters.IncrementAsync("c", new IncrementOptions(), default);
            Assert.Single(await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(1), default));
            await instance.Get<SweepRunner>().RunAsync(default);
        });
}
