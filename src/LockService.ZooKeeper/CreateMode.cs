namespace LockService.ZooKeeper;

/// <summary>The types of znode. The values are the create flags of the wire protocol.</summary>
public enum CreateMode
{
    /// <summary>The znode exists until it is deleted.</summary>
    Persistent = 0,

    /// <summary>The znode exists until it is deleted or its session ends. It cannot have children.</summary>
    Ephemeral = 1,

    /// <summary>A persistent znode. The server appends a ten-digit number that increases with every create under the same parent.</summary>
    PersistentSequential = 2,

    /// <summary>An ephemeral znode. The server appends a ten-digit number that increases with every create under the same parent.</summary>
    EphemeralSequential = 3,

    /// <summary>
    /// A znode that the server deletes some time after its last child is deleted. A container that never had a child is kept.
    /// </summary>
    Container = 4,

    /// <summary>
    /// A znode that the server deletes once it has no children and has not been modified for its TTL. Requires <c>extendedTypesEnabled</c>
    /// on every server.
    /// </summary>
    PersistentWithTtl = 5,

    /// <summary>Like <see cref="PersistentWithTtl"/>, with a sequence number appended to the name.</summary>
    PersistentSequentialWithTtl = 6,
}
