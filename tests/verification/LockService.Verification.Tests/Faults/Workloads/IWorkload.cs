using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>The clients of one primitive, which keep working during faults, and the checks on their history.</summary>
internal interface IWorkload
{
    /// <summary>The name in the report, such as "locks".</summary>
    string Name { get; }

    /// <summary>The number of requests so far, excluding retries.</summary>
    long Operations { get; }

    /// <summary>
    /// The number of operations that had an unknown outcome at some point, by how they ended, such as "retried, applied" or "unresolved".
    /// </summary>
    IReadOnlyDictionary<string, int> Unknown { get; }

    /// <summary>Runs the clients until cancelled, and then waits for their outstanding operations.</summary>
    Task RunAsync(CancellationToken stop);

    /// <summary>Whether none of the workload's holders, waiters or messages remain. Polled after the faults have ended.</summary>
    Task<bool> HasSettledAsync();

    /// <summary>Checks the history. Called after the workload has settled.</summary>
    /// <param name="faults">The faults that occurred, for guarantees that are relaxed during outages.</param>
    IReadOnlyList<CheckReport> Check(FaultTimeline faults);
}
