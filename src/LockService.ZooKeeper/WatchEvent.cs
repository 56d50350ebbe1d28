namespace LockService.ZooKeeper;

/// <summary>A change seen by a watch.</summary>
/// <param name="Type">The type of the change.</param>
/// <param name="Path">
/// The path of the affected znode, without the chroot. For a recursive watch it can be a descendant of the watched path.
/// </param>
public readonly record struct WatchEvent(WatchEventType Type, string Path);
