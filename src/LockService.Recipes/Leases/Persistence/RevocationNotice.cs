using System.Globalization;
using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Commit;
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

    /// <summary>Creates the directory if ZooKeeper has rejected a write because the directory is missing.</summary>
    internal static Task CreateFolderIfMissingAsync(
        ZnodeStore store,
        string root,
        AtomicWrite write,
        CommitResult rejection,
        Deadline deadline
    )
    {
        bool isFolderMissing =
            rejection.Error == ErrorCode.NoNode && LeaseResource.ParentOf(write.Operations[rejection.FailedIndex].Path) == FolderOf(root);
        if (!isFolderMissing)
        {
            return Task.CompletedTask;
        }

        return store.EnsureDirectoryAsync(FolderOf(root), deadline);
    }
}
