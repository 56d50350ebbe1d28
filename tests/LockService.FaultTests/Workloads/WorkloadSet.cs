using LockService.FaultTests.Clusters;
using LockService.Testing.Histories;

namespace LockService.FaultTests.Workloads;

/// <summary>All clients of a run.</summary>
internal static class WorkloadSet
{
    /// <summary>New ones, on a cluster that nobody has used.</summary>
    /// <param name="cluster">The service.</param>
    /// <param name="seed">Decides what they do and who sends it through a socket, not when.</param>
    /// <param name="start">When the run's history begins, as a timestamp: that of the timeline of its faults.</param>
    internal static IReadOnlyList<IWorkload> All(FaultCluster cluster, int seed, long start)
    {
        Func<ServiceCaller> newCaller = Callers(cluster, seed);
        ServerLogs? logs = cluster.Ensemble is { } ensemble ? new(ensemble) : null;
        return
        [
            new LockFaultWorkload(newCaller(), logs, start, seed),
            new MultiLockFaultWorkload(newCaller(), logs, start, seed),
            new ElectionFaultWorkload(newCaller(), start, seed),
            new SemaphoreFaultWorkload(newCaller(), logs, start, seed),
            new GroupFaultWorkload(newCaller(), start, seed),
            new CounterFaultWorkload(newCaller(), start, seed),
            new BarrierFaultWorkload(newCaller(), start, seed),
            new QueueFaultWorkload(newCaller(), seed),
            new ScheduleFaultWorkload(newCaller(), start, seed),
            new ConfigFaultWorkload(newCaller(), start, seed),
            new RateLimitFaultWorkload(newCaller(), start, seed),
            new OnceFaultWorkload(newCaller(), start, seed),
            new TransferFaultWorkload(newCaller(), start, seed),
            new JobFaultWorkload(cluster, start, seed),
        ];
    }

    /// <summary>Those that use queues, and what puts messages into them.</summary>
    /// <inheritdoc cref="All"/>
    internal static IReadOnlyList<IWorkload> OfQueues(FaultCluster cluster, int seed, long start)
    {
        Func<ServiceCaller> newCaller = Callers(cluster, seed);
        return [new ScheduleFaultWorkload(newCaller(), start, seed), new QueueFaultWorkload(newCaller(), seed)];
    }

    /// <summary>Makes ways to the instances. Of each workload's every third one is a socket.</summary>
    private static Func<ServiceCaller> Callers(FaultCluster cluster, int seed)
    {
        var random = new Random(seed);
        return () => new([.. cluster.Instances.Select(instance => random.Next(3) == 0 ? instance.HttpOverSocket : instance.Http)]);
    }
}
