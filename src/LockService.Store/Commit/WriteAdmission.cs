namespace LockService.Store.Commit;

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
