using LockService.ZooKeeper;

namespace LockService.Node.Tree;

/// <summary>How a node ends, besides being deleted.</summary>
internal enum NodeKind
{
    /// <summary>It does not.</summary>
    Persistent,

    /// <summary>With its session.</summary>
    Ephemeral,

    /// <summary>Some time after its last child is gone.</summary>
    Container,

    /// <summary>When it has no child and its data did not change for its time to live.</summary>
    Ttl,
}

/// <summary>One node. Siblings are a linked list, so that a directory of a million children costs no more for each change than one of ten.</summary>
/// <param name="key">Identifies the node in the store; rises with every creation.</param>
/// <param name="path">The absolute path.</param>
/// <param name="parent">Null for the root.</param>
internal sealed class TreeNode(long key, string path, TreeNode? parent)
{
    internal long Key { get; } = key;

    internal string Path { get; } = path;

    internal TreeNode? Parent { get; } = parent;

    internal NodeKind Kind { get; init; }

    /// <summary>The session of an ephemeral node, the milliseconds of one with a time to live; otherwise 0.</summary>
    internal long Owner { get; init; }

    internal long CreatedZxid { get; init; }

    internal long CreatedAt { get; init; }

    /// <summary>Null and empty are different values.</summary>
    internal byte[]? Data { get; set; }

    internal IReadOnlyList<Acl> Acl { get; set; } = LockService.ZooKeeper.Acl.Open;

    internal long ModifiedZxid { get; set; }

    internal long ModifiedAt { get; set; }

    internal int Version { get; set; }

    internal int AclVersion { get; set; }

    /// <summary>How many children were ever created: the number that the next sequential child gets.</summary>
    internal int Creations { get; set; }

    internal long ChildrenZxid { get; set; }

    internal int ChildCount { get; set; }

    internal TreeNode? FirstChild { get; set; }

    internal TreeNode? Next { get; set; }

    internal TreeNode? Previous { get; set; }

    /// <summary>Whether the tree has the node.</summary>
    internal bool Exists { get; set; }

    /// <summary>Whether the store has the node, in whatever state.</summary>
    internal bool Stored { get; set; }

    /// <summary>Whether the store has to be told of the node's present state.</summary>
    internal bool Touched { get; set; }

    internal ReadOnlySpan<char> Name => Path.AsSpan(Path.LastIndexOf('/') + 1);

    /// <summary>What the node takes in memory, about.</summary>
    internal long Bytes => BytesOf(Path, Data);

    /// <summary>As clients see it: deletions of children count too, and they are creations without a child.</summary>
    internal Stat Stat =>
        new(
            CreatedZxid,
            ModifiedZxid,
            CreatedAt,
            ModifiedAt,
            Version,
            unchecked((Creations * 2) - ChildCount),
            AclVersion,
            Kind == NodeKind.Ephemeral ? Owner : 0,
            Data?.Length ?? 0,
            ChildCount,
            ChildrenZxid
        );

    /// <summary>See <see cref="Bytes"/>.</summary>
    internal static long BytesOf(string path, byte[]? data) => 250 + (2 * path.Length) + (data?.Length ?? 0);
}
