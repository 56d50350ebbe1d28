using LockService.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>
/// Reports to the instances watching a resource why a lease has ended, which a deletion event alone cannot. The transaction that deletes
/// the lease first creates and deletes a znode whose name contains the reason. Nothing is stored, but watchers see the name.
/// </summary>
internal static class LeaseEndNotice
{
    private const string Prefix = "ended-";
    private const string Expired = "-expired";
    private const string Revoked = "-revoked";

    /// <summary>Adds the deletion of a lease's znode, preceded by a notice unless the holder has released the lease itself.</summary>
    internal static void AddDeletion(AtomicWrite write, string holder, int version, LeaseEventType? reason)
    {
        if (reason is not null)
        {
            int name = holder.LastIndexOf('/') + 1;
            string notice = $"{holder[..name]}{Prefix}{holder[name..]}{(reason == LeaseEventType.Revoked ? Revoked : Expired)}";
            write.Create(notice, default, CreateMode.Persistent).Delete(notice, -1);
        }

        write.Delete(holder, version);
    }

    /// <summary>Returns the lease and the reason in a notice's name, or null if the znode is not a notice.</summary>
    internal static (string Holder, LeaseEventType Reason)? Parse(string name)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return null;
        }

        if (name.EndsWith(Expired, StringComparison.Ordinal))
        {
            return (name[Prefix.Length..^Expired.Length], LeaseEventType.Expired);
        }

        return name.EndsWith(Revoked, StringComparison.Ordinal) ? (name[Prefix.Length..^Revoked.Length], LeaseEventType.Revoked) : null;
    }
}
