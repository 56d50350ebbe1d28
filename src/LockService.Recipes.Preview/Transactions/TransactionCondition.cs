namespace LockService.Recipes.Preview.Transactions;

/// <summary>A condition that selects which branch of a transaction runs.</summary>
public closed record TransactionCondition
{
    /// <summary>The lease is still held.</summary>
    /// <param name="LeaseId">The lease id. Message leases are not supported.</param>
    public sealed record Lease(string LeaseId) : TransactionCondition;

    /// <summary>The counter exists, and has a value within a range.</summary>
    /// <param name="AtLeast">The smallest value.</param>
    /// <param name="AtMost">The largest value.</param>
    public sealed record Counter(string Name, long AtLeast, long AtMost) : TransactionCondition;

    /// <summary>The configuration key has a given entity tag, or does not exist.</summary>
    /// <param name="Tag">Its entity tag; null if it must not exist.</param>
    public sealed record Config(string Key, long? Tag) : TransactionCondition;

    /// <summary>
    /// The election's current leader has the given term, which means that leadership has not changed since that term began.
    /// </summary>
    public sealed record Election(string Name, long Term) : TransactionCondition;
}
