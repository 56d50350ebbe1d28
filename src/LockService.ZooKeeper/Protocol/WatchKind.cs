namespace LockService.ZooKeeper.Protocol;

/// <summary>
/// The kinds of watch, in the order in which a setWatches2 request lists them when it restores watches after a reconnect. <c>Exist</c> is a
/// watch that <c>exists</c> set on a missing znode. The first three kinds are one-shot, and are the only ones that the older setWatches
/// request supports.
/// </summary>
internal enum WatchKind
{
    Data,
    Exist,
    Child,
    Persistent,
    Recursive,
}
