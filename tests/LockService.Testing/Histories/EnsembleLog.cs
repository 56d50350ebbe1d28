namespace LockService.Testing.Histories;

/// <summary>The merged transaction logs of an ensemble. All servers must be running and up to date when the logs are read.</summary>
/// <param name="Transactions">The committed transactions, in zxid order.</param>
/// <param name="Violations">One message per transaction on which the logs disagree.</param>
/// <param name="Missing">The number of transactions that are missing from at least one log.</param>
/// <param name="Discarded">The number of transactions that were dropped as uncommitted.</param>
public sealed record EnsembleLog(
    IReadOnlyList<LoggedTransaction> Transactions,
    IReadOnlyList<string> Violations,
    int Missing,
    int Discarded
)
{
    /// <summary>
    /// Merges the logs by zxid. A transaction counts as uncommitted if only one server logged it although all logs cover its zxid.
    /// </summary>
    /// <param name="logs">Each server's log, in zxid order.</param>
    public static EnsembleLog Merge(IReadOnlyList<IReadOnlyList<LoggedTransaction>> logs)
    {
        ArgumentNullException.ThrowIfNull(logs);
        var transactions = new SortedDictionary<long, (LoggedTransaction Transaction, int Logs)>();
        var violations = new List<string>();
        foreach (LoggedTransaction transaction in logs.SelectMany(log => log.DistinctBy(transaction => transaction.Zxid)))
        {
            if (!transactions.TryGetValue(transaction.Zxid, out (LoggedTransaction Transaction, int Logs) known))
            {
                transactions.Add(transaction.Zxid, (transaction, 1));
            }
            else
            {
                transactions[transaction.Zxid] = (known.Transaction, known.Logs + 1);
                if (!known.Transaction.Changes.SequenceEqual(transaction.Changes))
                {
                    violations.Add($"Transaction {transaction.Zxid} is not the same in all logs.");
                }
            }
        }

        bool IsCommitted((LoggedTransaction Transaction, int Logs) logged) =>
            logged.Logs > 1 || logs.Count(log => Covers(log, logged.Transaction.Zxid)) < logs.Count;

        LoggedTransaction[] committed = [.. transactions.Values.Where(IsCommitted).Select(logged => logged.Transaction)];
        return new EnsembleLog(
            committed,
            violations,
            transactions.Values.Count(logged => logged.Logs < logs.Count),
            transactions.Count - committed.Length
        );
    }

    /// <summary>
    /// Counts the gaps in one server's log: transactions within its range that it neither logged nor received in a snapshot. A few may
    /// simply be uncommitted. Hundreds mean that ZooKeeper lost acknowledged writes, which is not the service's fault.
    /// </summary>
    /// <param name="log">The server's log.</param>
    /// <param name="snapshots">The last zxid of each of the server's snapshots.</param>
    public int MissingFrom(IReadOnlyList<LoggedTransaction> log, IReadOnlyCollection<long> snapshots)
    {
        ArgumentNullException.ThrowIfNull(log);
        var own = new SortedSet<long>(log.Select(transaction => transaction.Zxid));
        var covering = new SortedSet<long>(snapshots);
        long Next(long zxid) => own.GetViewBetween(zxid, own.Max).Min;
        return Transactions
            .Select(transaction => transaction.Zxid)
            .Count(zxid =>
                own.Count > 0
                && own.Min < zxid
                && zxid < own.Max
                && !own.Contains(zxid)
                && covering.GetViewBetween(zxid, Next(zxid) - 1).Count == 0
            );
    }

    private static bool Covers(IReadOnlyList<LoggedTransaction> log, long zxid) =>
        log.Count > 0 && log[0].Zxid <= zxid && log[^1].Zxid >= zxid;
}
