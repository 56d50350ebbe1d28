namespace LockService.ZooKeeper;

/// <summary>A znode's children and its own <see cref="ZooKeeper.Stat"/>, read atomically.</summary>
/// <param name="Names">The children's names, without the parent's path, in no particular order.</param>
/// <param name="Stat">The parent's stat. Its <see cref="Stat.ChildrenZxid"/> identifies the last change to this list.</param>
public sealed record NodeChildren(IReadOnlyList<string> Names, Stat Stat);
