using LockService.Recipes.Leases;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>Tests that waiters are queued in the order in which they reach the instances.</summary>
public sealed class ArrivalOrderTests
{
    /// <summary>The holder's instance could delay its waiter, in the hope of batching that write with the release.</summary>
    [Fact]
    public Task Waiter_at_the_holders_instance_is_not_overtaken_by_a_request_at_another_instance_10ms_later() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, 1);
            await TestInstances.GrantedAsync(AcquireAsync(instances[1], "warm-up", "other"));
            LeaseGrant grant = await TestInstances.GrantedAsync(AcquireAsync(instances[0], "l", "holder"));
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            Task<AcquireResult> early = AcquireAsync(instances[0], "l", "early");
            await cluster.PassAsync(TimeSpan.FromMilliseconds(10));
            Task<AcquireResult> late = AcquireAsync(instances[1], "l", "late");
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            await instances[0].Locks.ReleaseAsync("l", grant.LeaseId);

            Assert.Same(early, await Task.WhenAny(early, late));
            await instances[0].Locks.ReleaseAsync("l", (await TestInstances.GrantedAsync(early)).LeaseId);
            await TestInstances.GrantedAsync(late);
        });

    private static Task<AcquireResult> AcquireAsync(CoordinationInstance instance, string name, string owner) =>
        instance.Locks.AcquireAsync(name, new AcquireOptions { Owner = owner, Wait = TimeSpan.FromMinutes(1) }, default);
}
