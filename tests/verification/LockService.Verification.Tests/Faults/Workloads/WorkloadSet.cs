using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>The sets of workloads that runs use.</summary>
internal static class WorkloadSet
{
    /// <summary>Creates the workloads of every primitive.</summary>
    /// <param name="cluster">A cluster that has not been used yet.</param>
    /// <param name="seed">The seed for the clients' choices.</param>
    /// <param name="start">The run's start timestamp, which is time zero of its histories.</param>
    internal static IReadOnlyList<IWorkload> All(FaultCluster cluster, int seed, long start)
    {
        Func<ServiceCaller> newCaller = Callers(cluster);
        ServiceCaller NewIdleCaller() => new([cluster.Idle!.Http]);
        ServerLogs? logs = cluster.Ensemble is { } ensemble ? new(ensemble) : null;
        return
        [
            new LockFaultWorkload(newCaller(), logs, start, seed),
            new ElectionFaultWorkload(newCaller(), start, seed),
            new SemaphoreFaultWorkload(newCaller(), logs, start, seed),
            new GroupFaultWorkload(newCaller(), start, seed),
            new CounterFaultWorkload(newCaller(), NewIdleCaller(), start, seed),
            new QueueFaultWorkload(newCaller(), seed),
            new ConfigFaultWorkload(newCaller(), NewIdleCaller(), start, seed),
            new RateLimitFaultWorkload(newCaller(), start, seed),
            new OnceFaultWorkload(newCaller(), start, seed),
            new TransferFaultWorkload(newCaller(), start, seed),
            new JobFaultWorkload(cluster, start, seed),
            new StandbyWorkload(cluster, start),
            new HeldLockWorkload(cluster, NewIdleCaller(), seed),
        ];
    }

    /// <summary>Creates <see cref="All"/>, and the workloads that need several minutes.</summary>
    /// <inheritdoc cref="All"/>
    internal static IReadOnlyList<IWorkload> Long(FaultCluster cluster, int seed, long start) =>
        [.. All(cluster, seed, start), new FrozenInstanceWorkload(cluster)];

    /// <summary>Creates only the queue workload.</summary>
    /// <inheritdoc cref="All"/>
    internal static IReadOnlyList<IWorkload> OfQueues(FaultCluster cluster, int seed, long start) =>
        [new QueueFaultWorkload(Callers(cluster)(), seed)];

    private static Func<ServiceCaller> Callers(FaultCluster cluster) => () => new([.. cluster.Instances.Select(instance => instance.Http)]);
}
