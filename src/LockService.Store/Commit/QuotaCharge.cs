using LockService.Store.Requests;

namespace LockService.Store.Commit;

/// <summary>Who pays for an operation of an <see cref="AtomicWrite"/>, and which limit applies to it.</summary>
/// <param name="Account">A <see cref="StoreAccount.CurrentId"/>, or null if only the service-wide limits apply.</param>
/// <param name="Class">Selects the limit.</param>
internal readonly record struct QuotaCharge(string? Account, QuotaClass Class);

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

/// <summary>The capacity that one write holds while it is in flight.</summary>
internal interface IReservation : IDisposable
{
    /// <summary>Takes back the bytes that the write has counted against the data rate; null if there are none.</summary>
    Action? RefundRate { get; }
}

/// <summary>The callbacks through which <see cref="CommitPipelines"/> subjects every write to the quotas.</summary>
/// <param name="AdmitAsync">
/// Runs before the write enters a pipeline. Throws to reject it, or returns a reservation to dispose of afterwards.
/// </param>
/// <param name="OnCommitted">
/// Receives the write and its zxid, even if the caller was cancelled. Runs on the pipeline and must not block.
/// </param>
/// <param name="RecentTransactionBytes">
/// Given the number of instances, returns this instance's budget in bytes for <see cref="CommitLogCacheLimiter"/>.
/// </param>
internal sealed record WriteAdmission(
    Func<AtomicWrite, CancellationToken, ValueTask<IReservation?>> AdmitAsync,
    Action<AtomicWrite, long> OnCommitted,
    Func<int, long> RecentTransactionBytes
);
