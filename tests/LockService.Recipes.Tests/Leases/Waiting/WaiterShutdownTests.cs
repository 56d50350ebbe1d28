using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;
using static LockService.Recipes.Tests.Leases.NetworkFaults;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>
/// Tests what <see cref="Acquisition"/> reports to a waiter whose instance drains, because it shuts down or is cut off from ZooKeeper.
/// </summary>
public sealed class WaiterShutdownTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    [Fact]
    public Task Waiter_that_arrives_late_in_a_shutdown_is_rejected_as_not_applied() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_holderTry, default));
            instance.Drain();
            await cluster.PassAsync(2 * s_second);

            await Assert.ThrowsAsync<DrainingException>(() => instance.Locks.AcquireAsync("a", s_bobWait, default));
        });

    [Fact]
    public Task Waiter_that_was_drained_in_an_outage_is_not_granted_the_lock_afterwards() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance cutOff, CoordinationInstance healthy) = (cluster.Start(network: network), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Locks.AcquireAsync("a", s_holderTry, default));
            Task original = cutOff.Locks.AcquireAsync("a", Keyed(), default);
            await cluster.PassAsync(s_second);
            Disconnect(network, 7 * s_second);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => original);
            await cluster.PassAsync(6 * s_second);

            await healthy.Locks.ReleaseAsync("a", held.LeaseId);

            await TestInstances.GrantedAsync(cutOff.Locks.AcquireAsync("a", s_holderTry, default));
        });

    [Fact]
    public Task Shutdown_before_the_reply_to_a_committed_write_reports_an_unknown_outcome() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance going = await StartSlowAsync(cluster, network);
            AcquireOptions shared = s_tenMinuteWait with { Mode = LockMode.Shared };
            Task<AcquireResult> asking = going.Locks.AcquireAsync("l", shared, default);
            await Eventually.TrueAsync("the write commits", async () =>
                (await cluster.Observer.QueueAsync("l")).Holders is [{ Mode: LockMode.Shared }]
            );

            network.Stall(2 * s_second, ProxyDirections.ToClient);
            going.Drain();

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => asking);
        });
}
