using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Storage;

/// <summary>A queue's tail record with the version of its znode, as this instance has read or written it.</summary>
internal sealed record VersionedTail(QueueTree Tree, int Version, TailRecord Record)
{
    /// <inheritdoc cref="TailRecord.Parse" path="/exception"/>
    internal static VersionedTail From(QueueTree tree, NodeData node) => new(tree, node.Stat.Version, TailRecord.Parse(node.Data));

    /// <summary>
    /// The tail as it will be after a write of <paramref name="record"/>. A null <paramref name="before"/> creates the queue.
    /// </summary>
    internal static VersionedTail AfterWrite(QueueTree tree, VersionedTail? before, TailRecord record) =>
        new(tree, before is null ? 0 : before.Version + 1, record);
}
