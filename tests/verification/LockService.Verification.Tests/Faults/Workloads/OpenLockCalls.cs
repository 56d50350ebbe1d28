using LockService.Testing.Histories;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>Counts the lock operations that were retried or had an unknown outcome, grouped by how they ended.</summary>
internal static class OpenLockCalls
{
    internal static IReadOnlyDictionary<string, int> Of(LockHistory history) =>
        history
            .Operations.Where(operation => operation.Outcome == CallOutcome.Unknown || operation.Repeated is not null)
            .GroupBy(operation =>
                operation switch
                {
                    { Outcome: CallOutcome.Done } => "retried, applied",
                    { Outcome: CallOutcome.Rejected } => "retried, rejected",
                    { HungUp: not null } => "disconnected",
                    _ => "unresolved",
                }
            )
            .ToDictionary(same => same.Key, same => same.Count());
}
