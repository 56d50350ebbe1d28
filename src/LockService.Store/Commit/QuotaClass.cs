namespace LockService.Store.Commit;

/// <summary>
/// Decides at which fill level an operation that grows the store is rejected. The first four classes are in order of increasing limit.
/// Every class counts towards the usage.
/// </summary>
internal enum QuotaClass
{
    /// <summary>New data, such as a counter, a message or a configuration value. The default.</summary>
    Data,

    /// <summary>
    /// The first delivery of a message in a queue that has many leased, delayed or dead messages. Consumers that nack a whole backlog triple
    /// its size, so such a queue must be stopped before the others.
    /// </summary>
    Backlog,

    /// <summary>Other growth that is needed to use data that is already stored, such as a delivery or a group's assignment.</summary>
    Existing,

    /// <summary>A new lease or waiter. Leases have the highest limit, so that no amount of data stops the locks.</summary>
    Lease,

    /// <summary>Renews, hands over or ends something that was admitted earlier. Never rejected.</summary>
    Exempt,

    /// <summary>An idempotency record, which counts against the separate budget for records.</summary>
    IdempotencyRecord,
}
