using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Tracking;

/// <summary>
/// Asks the other instances to expire an overdue lease before the other expired leases in their backlogs, because a
/// client of this instance is waiting for that lease to end.
/// </summary>
/// <remarks>
/// <para>
/// An instance counts a lease's TTL from when it first sees the lease's current version, so an instance that saw it late cannot expire it
/// on time. The instance that wrote the version can, but it may have a backlog, and does not know of the waiting client. A reminder tells
/// it. The reminder is a znode that is created and deleted in one transaction; the <c>RemoteGrantWatcher</c> of every instance sees its
/// name.
/// </para>
/// <para>
/// A reminder is sent only if the lease still exists after its znode's mtime plus its TTL, so normal operation sends none. Using a wall
/// clock for this is safe: a reminder changes the order in which expired leases are ended, never whether a lease has expired.
/// </para>
/// </remarks>
internal sealed class ExpiryReminders(ZnodeStore store, CoordinationOptions options)
{
    private const string Prefix = "overdue-";

    /// <summary>Returns the path of the lease that a reminder names, or null if the znode is not a reminder.</summary>
    internal static string? Parse(string root, string path)
    {
        string name = path[(path.LastIndexOf('/') + 1)..];
        return name.StartsWith(Prefix, StringComparison.Ordinal) ? root + Uri.UnescapeDataString(name[Prefix.Length..]) : null;
    }

    /// <summary>
    /// Sends a reminder on a best-effort basis. If the reminder is lost, the lease is still expired when it reaches the front of the
    /// backlog.
    /// </summary>
    internal async Task SendAsync(string leasePath)
    {
        string folder = GrantNotices.FolderOf(options.Root);
        string reminder = $"{folder}/{Prefix}{Uri.EscapeDataString(leasePath[options.Root.Length..])}";
        AtomicWrite write = new AtomicWrite(folder, account: null).Create(reminder, default, CreateMode.Persistent).Delete(reminder, -1);
        Deadline deadline = store.NewDeadline();

        CommitResult result = await store.CommitAsync(write, deadline);
        if (result.Error == ErrorCode.NoNode)
        {
            await store.EnsureDirectoryAsync(folder, deadline);
            await store.CommitAsync(write, deadline);
        }
    }
}
