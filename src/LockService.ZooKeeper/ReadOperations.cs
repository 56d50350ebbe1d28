using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper;

/// <summary>Operations that read many znodes at once. They require ZooKeeper 3.6; older servers close the connection.</summary>
public static class ReadOperations
{
    /// <summary>Performs a batch of reads in one round trip. The result is not a snapshot. An empty batch is allowed.</summary>
    /// <returns>One result per read. Individual reads may have failed.</returns>
    public static Task<ReadBatchResult> ReadAsync(
        this ZooKeeperClient client,
        ReadBatch batch,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(batch);
        return client.Send<MultiReadMessage, ReadBatchResult>(
            new MultiReadMessage(client.Chroot, [.. batch.Parts]),
            null,
            cancellationToken
        );
    }

    /// <summary>Counts a znode's descendants. This is expensive: the server scans its entire tree, which delays other requests.</summary>
    /// <returns>The number of descendants, or null if the znode does not exist.</returns>
    public static Task<int?> CountDescendantsAsync(this ZooKeeperClient client, string path, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        NodePath.ThrowIfInvalid(path);
        return client.Send<CountDescendantsMessage, int?>(new CountDescendantsMessage(client.ServerPath(path)), path, cancellationToken);
    }
}
