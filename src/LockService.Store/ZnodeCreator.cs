using LockService.Store.Sessions;
using LockService.ZooKeeper;

namespace LockService.Store;

/// <summary>Creates znodes together with their missing ancestors.</summary>
internal static class ZnodeCreator
{
    /// <summary>Creates a znode, and any missing ancestors as persistent znodes. An existing znode is left unchanged.</summary>
    /// <returns>Whether this call created the znode.</returns>
    internal static Task<bool> EnsureAsync(
        ZooKeeperClient client,
        string path,
        ReadOnlyMemory<byte> data,
        CancellationToken cancellationToken,
        CreateMode mode = CreateMode.Persistent
    ) => CreateAsync(client, path, data, mode, acl: null, cancellationToken);

    private static async Task<bool> CreateAsync(
        ZooKeeperClient client,
        string path,
        ReadOnlyMemory<byte> data,
        CreateMode mode,
        IReadOnlyList<Acl>? acl,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            try
            {
                await client.CreateAsync(path, data, mode, acl, cancellationToken: cancellationToken);
                return true;
            }
            catch (RequestRejectedException e) when (e.Code == ErrorCode.NodeExists)
            {
                return false;
            }
            catch (RequestRejectedException e) when (e.Code == ErrorCode.NoNode && path.LastIndexOf('/') > 0)
            {
                string parent = path[..path.LastIndexOf('/')];
                if (client.Owns(parent))
                {
                    // The parent gets the layout version as its data, because it may be the service's root znode.
                    await EnsureAsync(client, parent, StoreLayout.Mark, cancellationToken);
                }
                else
                {
                    // Other applications may need an ancestor of the root or of a bridged lock, such as /apps, so leave it open and empty.
                    await CreateAsync(client, parent, default, CreateMode.Persistent, Acl.Open, cancellationToken);
                }
            }
        }
    }

    /// <summary>
    /// Like <see cref="EnsureAsync"/>, for a persistent znode whose parent can be deleted and re-created (see
    /// <see cref="Commit.AtomicWrite.CreateReplaySafe"/>).
    /// </summary>
    /// <returns>False if the znode exists or ZooKeeper rejected it.</returns>
    internal static async Task<bool> TryCreateListedAsync(
        ZooKeeperClient client,
        string path,
        ReadOnlyMemory<byte> data,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            Transaction creation = new Transaction()
                .Create(path, default, CreateMode.Persistent)
                .Delete(path, -1)
                .Create(path, data, CreateMode.Persistent);
            TransactionResult result = await client.CommitAsync(creation, cancellationToken);
            if (result.Error != ErrorCode.NoNode)
            {
                return result.Committed;
            }

            await EnsureAsync(client, path[..path.LastIndexOf('/')], default, cancellationToken);
        }
    }
}
