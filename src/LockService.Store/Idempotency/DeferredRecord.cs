using LockService.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Store.Idempotency;

/// <summary>
/// The idempotency record of a waiting request, stored with the waiter until the record can be created. A record must be created in the
/// same transaction as the request's effect. For a waiter, that transaction belongs to another client: for example, the holder's release
/// also grants the lock to the waiter, so the release must create the waiter's record.
/// </summary>
/// <param name="Name">The record's path relative to <c>&lt;root&gt;/idempotency</c>: <c>&lt;shard&gt;/&lt;digest&gt;</c>.</param>
/// <param name="Fingerprint">The hash of the request, in base64. It detects a key that is reused for a different request.</param>
/// <param name="Account">The account that pays for the record, or null.</param>
internal sealed record DeferredRecord(string Name, string Fingerprint, string? Account = null) : StoredRecord
{
    /// <summary>Adds the creation of the record to a write.</summary>
    internal void AddTo(AtomicWrite write, string root, ReadOnlySpan<byte> outcome)
    {
        byte[] data = [.. Convert.FromBase64String(Fingerprint), .. outcome];
        using AtomicWrite.ChargeScope charge = write.ChargeTo(Account, QuotaClass.IdempotencyRecord);
        write.Create(PathIn(root), data, CreateMode.Persistent);
    }

    /// <summary>
    /// Adds operations that make a write fail if the record exists. ZooKeeper cannot check that a znode is absent, so the write creates the
    /// record's znode and deletes it again.
    /// </summary>
    internal void AddAbsenceCheck(AtomicWrite write, string root) =>
        write.Create(PathIn(root), default, CreateMode.Persistent).Delete(PathIn(root), -1);

    internal string PathIn(string root) => $"{IdempotentRequests.PathOf(root)}/{Name}";
}
