using LockService.ZooKeeper;

namespace LockService.Store.Sessions;

/// <summary>
/// Identifies a store by the last write to its root znode. The service writes the root only when it sets up an empty store, and a restore
/// writes it again.
/// </summary>
/// <param name="Time">Its time, because two new stores can have the same zxids.</param>
internal readonly record struct StoreId(long Zxid, long Time)
{
    /// <returns>The default value if the root does not exist.</returns>
    internal static async Task<StoreId> ReadAsync(ZooKeeperClient client, string root, CancellationToken cancellationToken)
    {
        Stat? found = await client.ExistsAsync(root, cancellationToken);
        return found is { } stat ? new StoreId(stat.ModifiedZxid, stat.ModifiedAt) : default;
    }
}
