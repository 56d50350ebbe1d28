using LockService.Testing;
using LockService.Testing.Histories;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>The ensemble's merged transaction log. It is read on first use, which must be after all servers have caught up.</summary>
internal sealed class ServerLogs(ZooKeeperEnsemble zooKeeper)
{
    private readonly Lazy<(EnsembleLog Log, int Gaps)> _merged = new(() =>
    {
        IReadOnlyList<LoggedTransaction>[] logs = [.. zooKeeper.Servers.Select(server => server.ReadTransactions())];
        EnsembleLog merged = EnsembleLog.Merge(logs);
        return (merged, zooKeeper.Servers.Select((server, i) => merged.MissingFrom(logs[i], server.Snapshots())).Sum());
    });

    /// <summary>
    /// The lower 32 bits of the last zxid that a leader assigns before those bits would overflow and force an election (a roll-over).
    /// </summary>
    private const uint LastInEpoch = uint.MaxValue - 1;

    /// <summary>The placeholder report for embedded mode, which has no ZooKeeper log.</summary>
    internal static CheckReport None { get; } =
        new("log (not checked, the embedded store keeps none)", [], new Dictionary<string, double>());

    /// <summary>Checks the locks against the log, and checks that the servers' logs agree.</summary>
    internal CheckReport Check(LockHistory history)
    {
        (EnsembleLog log, int gaps) = _merged.Value;
        CheckReport report = LockLogChecker.Check(log.Transactions, "/lockservice/locks", history);
        return report with
        {
            Violations = [.. report.Violations, .. log.Violations],
            Figures = new Dictionary<string, double>(report.Figures)
            {
                ["transactions"] = log.Transactions.Count,
                ["not in all logs"] = log.Missing,
                ["logged by only one server"] = log.Discarded,
                ["gaps in servers' logs"] = gaps,
                ["roll-overs"] = log.Transactions.Count(transaction => unchecked((uint)transaction.Zxid) == LastInEpoch),
            },
        };
    }

    /// <summary>Checks the semaphores against the log.</summary>
    internal CheckReport Check(LockHistory history, IEnumerable<PermitChange> changes) =>
        PermitLogChecker.Check(_merged.Value.Log.Transactions, "/lockservice/semaphores", history, changes);

    /// <summary>Checks that no replay of the log over a fuzzy snapshot could lose a znode.</summary>
    internal CheckReport CheckReplay() => ReplayChecker.Check(_merged.Value.Log.Transactions);

    /// <inheritdoc cref="LockLogChecker.Orphans" path="/summary"/>
    internal IReadOnlySet<(string Owner, long Token)> LockOrphans() =>
        LockLogChecker.Orphans(_merged.Value.Log.Transactions, "/lockservice/locks");

    /// <summary>The owners of all lock leases in the log.</summary>
    internal IEnumerable<string> LockOwners() => LockLogChecker.Owners(_merged.Value.Log.Transactions, "/lockservice/locks");
}
