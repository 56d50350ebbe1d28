namespace LockService.ZooKeeper;

/// <summary>A znode's metadata at the time of the reply.</summary>
/// <param name="CreatedZxid">
/// The zxid of the transaction that created the znode (czxid). It is higher each time the znode is re-created.
/// </param>
/// <param name="ModifiedZxid">The zxid of the transaction that last changed the data (mzxid).</param>
/// <param name="CreatedAt">The leader's wall-clock time at creation, in Unix milliseconds. Not monotonic.</param>
/// <param name="ModifiedAt">The leader's wall-clock time at the last data change, in Unix milliseconds. Not monotonic.</param>
/// <param name="Version">
/// The number of data changes, starting at 0. Conditional <c>setData</c> and <c>delete</c> compare against it.
/// </param>
/// <param name="ChildVersion">Count of creations and deletions of children (cversion).</param>
/// <param name="AclVersion">Count of ACL changes (aversion).</param>
/// <param name="EphemeralOwner">The id of the session that owns an ephemeral znode, or 0 for other znodes.</param>
/// <param name="DataLength">Length of the data in bytes.</param>
/// <param name="ChildCount">Number of children.</param>
/// <param name="ChildrenZxid">The zxid of the transaction that last created or deleted a child (pzxid).</param>
public readonly record struct Stat(
    long CreatedZxid,
    long ModifiedZxid,
    long CreatedAt,
    long ModifiedAt,
    int Version,
    int ChildVersion,
    int AclVersion,
    long EphemeralOwner,
    int DataLength,
    int ChildCount,
    long ChildrenZxid
);
