namespace LockService.Simulation.Workloads;

/// <summary>The workloads that a simulated run can use.</summary>
internal enum WorkloadKind
{
    Locks,

    /// <summary>Locks with lock delays.</summary>
    LockDelays,

    Elections,

    Semaphores,

    Groups,

    Counters,

    ExpiringCounters,

    Queues,

    Configuration,

    RateLimits,

    Once,

    /// <summary>Transactions that move amounts between counters.</summary>
    Transfers,

    /// <summary>Transactions that acknowledge messages and enqueue their results.</summary>
    Results,

    /// <summary>A queue with a random combination of features, checked against a sequential model.</summary>
    MixedQueues,
}
