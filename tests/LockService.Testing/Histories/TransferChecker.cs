namespace LockService.Testing.Histories;

/// <summary>
/// The result of a transaction on several accounts. Every transfer also increments a sequence counter in the same transaction.
/// </summary>
/// <param name="Number">The sequence counter after the transaction.</param>
/// <param name="Changes">
/// The amount added to each account, or null for a read-only transaction, which does not increment the counter.
/// </param>
/// <param name="Balances">The balances that the response reported.</param>
public sealed record Transfer(long Number, IReadOnlyDictionary<string, long>? Changes, IReadOnlyDictionary<string, long> Balances);

/// <summary>
/// Checks that transfers between accounts are atomic and serializable. The sum of all balances must be constant, and each transaction must
/// see the balances that the previous one left.
/// </summary>
public static class TransferChecker
{
    /// <summary>Checks all transfers.</summary>
    /// <param name="transfers">The transactions that got a response, in any order.</param>
    /// <param name="accounts">The number of accounts.</param>
    /// <param name="sum">The expected sum of all balances.</param>
    public static CheckReport Check(IReadOnlyList<Transfer> transfers, int accounts, long sum)
    {
        ArgumentNullException.ThrowIfNull(transfers);
        var violations = new List<string>();
        var present = new Dictionary<string, long>();
        long number = -1;
        foreach (IGrouping<long, Transfer> same in transfers.GroupBy(transfer => transfer.Number).OrderBy(group => group.Key))
        {
            Transfer[] changes = [.. same.Where(transfer => transfer.Changes is not null)];
            if (changes.Length > 1)
            {
                violations.Add($"Several changes have the number {same.Key}.");
            }

            if (same.Key != number + 1 || changes.Length == 0)
            {
                // A transfer's response is missing, so the expected balances are unknown from here.
                present.Clear();
            }

            foreach ((string account, long change) in changes.SelectMany(transfer => transfer.Changes!))
            {
                if (present.TryGetValue(account, out long before))
                {
                    present[account] = before + change;
                }
            }

            foreach ((string account, long value) in same.SelectMany(transfer => transfer.Balances))
            {
                if (present.TryGetValue(account, out long expected) && expected != value)
                {
                    violations.Add($"{account} had {value} after change {same.Key}, and not {expected}.");
                }

                present[account] = value;
            }

            violations.AddRange(
                same.Where(transfer => transfer.Balances.Count == accounts && transfer.Balances.Values.Sum() != sum)
                    .Select(transfer =>
                        $"The accounts had {transfer.Balances.Values.Sum()} after change {same.Key}, and not {sum}: {string.Join(", ", transfer.Balances)}."
                    )
            );
            number = same.Key;
        }

        return new CheckReport("transfers", violations, new Dictionary<string, double> { ["transactions"] = transfers.Count });
    }
}
