using System.Globalization;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>Announces the fencing token of a revoked lease to all instances, with a znode that is created and deleted at once.</summary>
internal static class RevocationNotice
{
    internal static string FolderOf(string root) => $"{root}/revoked";

    /// <summary>
    /// Adds the notice to the revoking write. The write fails if the directory is missing, and is retried after creating it.
    /// </summary>
    internal static void AddNotice(AtomicWrite write, string root, long token)
    {
        string notice = string.Create(CultureInfo.InvariantCulture, $"{FolderOf(root)}/{token}");
        write.Create(notice, default, CreateMode.Persistent).Delete(notice, -1);
    }
}
