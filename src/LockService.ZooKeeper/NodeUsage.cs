namespace LockService.ZooKeeper;

/// <summary>The size of a subtree, including its root.</summary>
/// <param name="Nodes">The number of znodes.</param>
/// <param name="Bytes">The total size of their data, excluding paths.</param>
public readonly record struct NodeUsage(long Nodes, long Bytes);
