using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>The part of the system that a nemesis (a fault injector) affects. At most one nemesis is active per target.</summary>
internal enum NemesisTarget
{
    /// <summary>The ZooKeeper servers.</summary>
    Servers,

    /// <summary>The service's instances.</summary>
    Instances,

    /// <summary>The network links.</summary>
    Links,

    /// <summary>The instances' ZooKeeper sessions.</summary>
    Sessions,
}

/// <summary>Injects one kind of fault. The term comes from Jepsen.</summary>
internal interface INemesis
{
    /// <summary>A description for the report, such as "kill -9 of the leader".</summary>
    string Kind { get; }

    /// <summary>The part of the system that it affects.</summary>
    NemesisTarget Target { get; }

    /// <summary>Whether the fault makes the service unavailable to all clients, because no quorum or no instance is left.</summary>
    bool EndsService => false;

    /// <summary>Injects the fault, keeps it for a random time, and undoes it. The fault must be undone even if the task fails.</summary>
    /// <param name="cluster">The cluster to inject faults into.</param>
    /// <param name="random">The only source of randomness, so that a seed reproduces the same choices.</param>
    /// <param name="endEarly">Cancelled when the run ends, to undo the fault early.</param>
    Task StrikeAsync(FaultCluster cluster, Random random, CancellationToken endEarly);
}
