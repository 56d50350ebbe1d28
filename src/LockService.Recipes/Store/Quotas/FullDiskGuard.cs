using LockService.Recipes.Store.Commit;

namespace LockService.Recipes.Store.Quotas;

/// <summary>Rejects new data while the disk of the embedded store is full.</summary>
/// <remarks>
/// On a full disk the store accepts only a small amount of growth (the headroom), from any write. The service needs that headroom for its
/// own znodes and for writes that free space, such as a release or a deletion. If new data could use it up, the store could never shrink
/// again.
/// </remarks>
internal static class FullDiskGuard
{
    /// <summary>Writes that add to an existing resource, such as a dequeue, must leave this much headroom.</summary>
    private const long ProtectedBytes = 512 * 1024;

    /// <summary>Checks one account's part of a write.</summary>
    /// <param name="cost">What that part adds.</param>
    /// <param name="headroom">The current value of <see cref="CoordinationOptions.DiskHeadroom"/>.</param>
    /// <exception cref="QuotaExceededException">The disk is full and the write would add data.</exception>
    internal static void Admit(WriteCost cost, long? headroom)
    {
        long bytes = cost.Growth + cost.RecordBytes;
        if (headroom is not null && bytes > 0 && (cost.GrowthClass != QuotaClass.Existing || headroom - bytes < ProtectedBytes))
        {
            throw QuotaExceededException.DiskFull(StoreQuotas.RetryAfter, cost.Account);
        }
    }

    /// <summary>
    /// Checks that an idempotency record fits. A request that renews, releases or deletes may use half of the protected headroom.
    /// </summary>
    /// <exception cref="QuotaExceededException">The disk is full and too little headroom is left.</exception>
    internal static void AdmitRecord(bool mayUseReserve, long? headroom)
    {
        if (headroom < (mayUseReserve ? ProtectedBytes / 2 : ProtectedBytes))
        {
            throw QuotaExceededException.DiskFull(StoreQuotas.RetryAfter, StoreAccount.CurrentId);
        }
    }
}
