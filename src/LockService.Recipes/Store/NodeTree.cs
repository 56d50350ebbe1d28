using LockService.ZooKeeper;

namespace LockService.Recipes.Store;

/// <summary>Makes the parents of nodes. ZooKeeper removes empty containers, so a parent may be gone at any time.</summary>
internal static class NodeTree
{
    /// <summary>Creates a node, persistent by default, and, if they are missing, persistent ones above it. One that exists is left as it is.</summary>
    /// <returns>Whether it was missing.</returns>
    internal static async Task<bool> EnsureAsync(
        ZooKeeperClient client,
        string path,
        ReadOnlyMemory<byte> data,
        CancellationToken cancellation,
        CreateMode mode = CreateMode.Persistent
    )
    {
        while (true)
        {
            try
            {
                await client.CreateAsync(path, data, mode, cancellation: cancellation).ConfigureAwait(false);
                return true;
            }
            catch (RequestRefusedException e) when (e.Code == ErrorCode.NodeExists)
            {
                return false;
            }
            catch (RequestRefusedException e) when (e.Code == ErrorCode.NoNode && path.LastIndexOf('/') > 0)
            {
                // One of them may be the root, if somebody has removed it.
                await EnsureAsync(client, path[..path.LastIndexOf('/')], StoreLayout.Mark, cancellation).ConfigureAwait(false);
            }
        }
    }
}
