namespace LockService.ZooKeeper;

/// <summary>The result of creating a znode.</summary>
/// <param name="Path">The znode's path without the chroot, including the sequence number of a sequential znode.</param>
/// <param name="Stat">
/// The znode's stat. Null only for a create inside a transaction on servers before 3.7.2 and 3.8.2, which do not return it.
/// </param>
public sealed record CreatedNode(string Path, Stat? Stat);
