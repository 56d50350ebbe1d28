namespace LockService.Testing.Histories;

/// <summary>What a transaction on several accounts told. Every change of them is numbered by a counter that is part of it.</summary>
/// <param name="Number">The counter after it: how many changes there had been.</param>
/// <param name="Changes">What it added, by account; null if it changed nothing and has no number of its own.</param>
/// <param name="Told">The accounts after it, as far as the answer tells them.</param>
public sealed record Transfer(long Number, IReadOnlyDictionary<string, long>? Changes, IReadOnlyDictionary<string, long> Told);

/// <summary>
/// Transfers between accounts: all or nothing. Whatever shows all accounts shows the same sum, and what one change left is what the next one found.
/// </summary>
public static class TransferChecker
{
    /// <summary>Checks all transfers.</summary>
    /// <param name="transfers">Those whose answers are known, in any order.</param>
    /// <param name="accounts">How many accounts there are.</param>
    /// <param name="sum">What they have together.</param>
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
                // Nobody knows what the changes in between were.
                present.Clear();
            }

            foreach ((string account, long change) in changes.SelectMany(transfer => transfer.Changes!))
            {
                if (present.TryGetValue(account, out long before))
                {
                    present[account] = before + change;
                }
            }

            foreach ((string account, long value) in same.SelectMany(transfer => transfer.Told))
            {
                if (present.TryGetValue(account, out long expected) && expected != value)
                {
                    violations.Add($"{account} had {value} after change {same.Key}, and not {expected}.");
                }

                present[account] = value;
            }

            violations.AddRange(
                same.Where(transfer => transfer.Told.Count == accounts && transfer.Told.Values.Sum() != sum)
                    .Select(transfer =>
                        $"The accounts had {transfer.Told.Values.Sum()} after change {same.Key}, and not {sum}: {string.Join(", ", transfer.Told)}."
                    )
            );
            number = same.Key;
        }

        return new CheckReport("transfers", violations, new Dictionary<string, double> { ["transactions"] = transfers.Count });
    }
}
