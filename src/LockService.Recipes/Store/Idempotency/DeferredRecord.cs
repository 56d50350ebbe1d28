using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Idempotency;

/// <summary>
/// The idempotency record of a waiting request, stored with the waiter. The effect of such a request is part of another client's write, for
/// example of the release that hands a lock over, so that write must also create the record.
/// </summary>
/// <param name="Name">The record's path below the parent of all shards.</param>
/// <param name="Fingerprint">The request's fingerprint in base64.</param>
/// <param name="RetentionSeconds">How long the record is kept after its creation.</param>
/// <param name="Account">The account that pays for the record, or null.</param>
internal sealed record DeferredRecord(string Name, string Fingerprint, int RetentionSeconds, string? Account = null)
{
    /// <summary>Adds the creation of the record to a write.</summary>
    internal void AddTo(AtomicWrite write, string root, ReadOnlySpan<byte> outcome)
    {
        byte[] data = RecordFormat.Encode(RetentionSeconds, Convert.FromBase64String(Fingerprint), outcome);
        using AtomicWrite.ChargeScope charge = write.ChargeTo(Account, QuotaClass.IdempotencyRecord);
        write.Create(PathIn(root), data, CreateMode.Persistent);
    }

    /// <summary>
    /// Adds operations that make a write fail if the record exists. ZooKeeper cannot check that a znode is absent, so the write creates the
    /// record's znode and deletes it again.
    /// </summary>
    internal void AddAbsenceCheck(AtomicWrite write, string root) =>
        write.Create(PathIn(root), default, CreateMode.Persistent).Delete(PathIn(root), -1);

    private string PathIn(string root) => $"{IdempotentRequests.PathOf(root)}/{Name}";
}
