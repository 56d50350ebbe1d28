namespace LockService.EmbeddedStore.Tree;

/// <summary>One change to the tree, with the previous values needed to undo it.</summary>
/// <param name="Node">The znode that was created, deleted or updated.</param>
/// <param name="Zxid">For an update, the znode's previous mzxid. Otherwise the parent's previous pzxid.</param>
/// <param name="Time">For an update, the previous mtime.</param>
/// <param name="Version">For an update, the previous version.</param>
/// <param name="Data">For an update, the previous data.</param>
internal readonly record struct TreeEdit(
    EditKind Kind,
    TreeNode Node,
    string Path,
    long Zxid,
    long Time = 0,
    int Version = 0,
    byte[]? Data = null
);
