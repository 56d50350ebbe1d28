namespace LockService.EmbeddedStore.Tree;

/// <summary>Determines when the server deletes a znode automatically.</summary>
internal enum NodeKind : byte
{
    /// <summary>Never deleted automatically.</summary>
    Persistent,

    /// <summary>Deleted when its session ends.</summary>
    Ephemeral,

    /// <summary>Deleted some time after its last child was deleted.</summary>
    Container,

    /// <summary>Deleted when it has no children and its data has not changed for its time to live.</summary>
    Ttl,
}
