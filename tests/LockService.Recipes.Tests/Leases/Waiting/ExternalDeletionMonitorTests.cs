using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>
/// Tests <see cref="ExternalDeletionMonitor"/> by deleting a part of the service's tree directly in ZooKeeper while clients wait.
/// </summary>
public sealed class ExternalDeletionMonitorTests
{
    private static readonly AcquireOptions s_hold = new() { Owner = "holder", Ttl = TimeSpan.FromMinutes(10) };
    private static readonly AcquireOptions s_wait = new() { Owner = "waiter", Wait = TimeSpan.FromMinutes(1) };

    [Theory]
    [InlineData("/lockservice", 500)]
    [InlineData("/lockservice/locks", 500)]
    [InlineData("/lockservice/locks/l", 10_000)]
    public Task Waiters_are_woken_and_their_retry_gets_the_free_lock(string deleted, int withinMs) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await TestInstances.GrantedAsync(cluster.Start().Locks.AcquireAsync("l", s_hold, default));
            Task<AcquireResult>[] waiting = [.. Enumerable.Range(0, 2).Select(_ => instance.Locks.AcquireAsync("l", s_wait, default))];
            await cluster.PassAsync(TimeSpan.FromSeconds(2));

            await DeleteAsync(cluster.Observer, deleted);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(withinMs));

            Assert.All(waiting, request => Assert.IsType<StoreUnavailableException>(request.Exception?.InnerException));
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_wait, default));
        });

    [Fact]
    public Task Waiters_are_still_granted_after_the_ephemeral_znode_of_their_instance_was_deleted() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            CoordinationInstance other = cluster.Start();
            LeaseGrant held = await TestInstances.GrantedAsync(other.Locks.AcquireAsync("l", s_hold, default));
            await cluster.PassAsync(TimeSpan.FromSeconds(2));
            await DeleteAsync(cluster.Observer, "/lockservice/sessions");
            await cluster.PassAsync(TimeSpan.FromSeconds(2));

            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("l", s_wait, default);
            await cluster.Observer.WaitForHoldersAndWaitersAsync("l", 2);
            await other.Locks.ReleaseAsync("l", held.LeaseId);

            await TestInstances.GrantedAsync(waiting);
        });

    /// <summary>Deletes a subtree in one transaction, so that the instances cannot re-create a part of it in between.</summary>
    private static async Task DeleteAsync(ZooKeeperClient client, string top)
    {
        List<string> paths = [top];
        for (int i = 0; i < paths.Count; i++)
        {
            string parent = paths[i];
            paths.AddRange((await client.GetChildrenAsync(parent))!.Names.Select(name => $"{parent}/{name}"));
        }

        var all = new Transaction();
        paths.Reverse();
        paths.ForEach(path => all.Delete(path, -1));
        Assert.True((await client.CommitAsync(all)).Committed);
    }
}
