using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Slows down or cuts the network between an instance and ZooKeeper.</summary>
internal static class NetworkFaults
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    /// <summary>Options for an instance whose session expires well before its requests time out.</summary>
    internal static readonly Func<CoordinationOptions, CoordinationOptions> s_patient = options =>
        options with
        {
            SessionTimeout = TimeSpan.FromSeconds(2),
            StoreDeadline = TimeSpan.FromSeconds(20),
        };

    /// <summary>
    /// An outage that expires the session of an instance started with <see cref="s_patient"/>, but does not make it drain.
    /// </summary>
    internal static readonly TimeSpan s_expired = TimeSpan.FromSeconds(3);

    internal static void Disconnect(VirtualNetwork network, TimeSpan time)
    {
        network.Refuse(time);
        network.Cut();
    }

    /// <summary>Starts an instance, lets it create the znodes that a first request needs, and then slows its network down.</summary>
    internal static async Task<CoordinationInstance> StartSlowAsync(VirtualCluster cluster, VirtualNetwork network)
    {
        CoordinationInstance instance = cluster.Start(network: network);
        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("other", s_tenMinuteWait, default));
        await cluster.PassAsync(s_second);
        network.Latency = s_second / 10;
        return instance;
    }
}
