using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>
/// Tells the instances that watch a lock why a holder has gone. The transaction that deletes the holder also creates a node whose name says why, and
/// deletes that: nothing of it ever stays, but watches report the name.
/// </summary>
internal static class EndingNotice
{
    private const string Prefix = "ended-";
    private const string Expired = "-expired";
    private const string Broken = "-broken";

    /// <summary>
    /// Adds the deletion of a holder: one operation, or, behind a notice that tells why the holder did not end its lease itself, the third one.
    /// </summary>
    internal static void AddDeletion(AtomicWrite unit, string holder, int version, LockEventType? reason)
    {
        if (reason is not null)
        {
            int name = holder.LastIndexOf('/') + 1;
            string notice = $"{holder[..name]}{Prefix}{holder[name..]}{(reason == LockEventType.Broken ? Broken : Expired)}";
            unit.Create(notice, default, CreateMode.Persistent).Delete(notice, -1);
        }

        unit.Delete(holder, version);
    }

    /// <summary>What a node's name tells; null if it is no notice.</summary>
    internal static (string Holder, LockEventType Reason)? Parse(string name) =>
        !name.StartsWith(Prefix, StringComparison.Ordinal) ? null
        : name.EndsWith(Expired, StringComparison.Ordinal) ? (name[Prefix.Length..^Expired.Length], LockEventType.Expired)
        : name.EndsWith(Broken, StringComparison.Ordinal) ? (name[Prefix.Length..^Broken.Length], LockEventType.Broken)
        : null;
}
