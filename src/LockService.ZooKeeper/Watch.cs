namespace LockService.ZooKeeper;

/// <summary>
/// The type of a watch event. Treat an event as a signal to read again, not as the current state. Events can be spurious, because the
/// client also fires a watch when it may have missed a change.
/// </summary>
public enum WatchEventType
{
    /// <summary>The session ended; the watch is gone.</summary>
    SessionEnded = -1,

    /// <summary>
    /// Events may have been lost, because the client was disconnected or the consumer was too slow. Re-read any state derived from them.
    /// Only persistent watches report this, because the server does not replay their missed events.
    /// </summary>
    Gap = 0,

    /// <summary>The znode was created.</summary>
    NodeCreated = 1,

    /// <summary>The znode was deleted.</summary>
    NodeDeleted = 2,

    /// <summary>The znode's data was set.</summary>
    NodeDataChanged = 3,

    /// <summary>A child of the znode was created or deleted.</summary>
    NodeChildrenChanged = 4,
}

/// <summary>A change seen by a watch.</summary>
/// <param name="Type">The type of the change.</param>
/// <param name="Path">
/// The path of the affected znode, without the chroot. For a recursive watch it can be a descendant of the watched path.
/// </param>
public readonly record struct WatchEvent(WatchEventType Type, string Path);

/// <summary>
/// A one-shot watch. It survives disconnections: the client restores it on reconnect, and the server fires it immediately if the znode has
/// changed.
/// </summary>
/// <remarks>
/// If a znode is created and deleted again while the client is disconnected, no event is reported. If it is deleted and re-created, the
/// event is <see cref="WatchEventType.NodeDataChanged"/>.
/// </remarks>
public sealed class Watch : IDisposable
{
    private readonly TaskCompletionSource<WatchEvent> _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Action<Watch, bool>? _release;

    /// <param name="path">The watched path, without the chroot.</param>
    /// <param name="release">Called once, with the argument of the first <see cref="Release"/>.</param>
    internal Watch(string path, Action<Watch, bool> release) => (Path, _release) = (path, release);

    /// <summary>The watched path, without the chroot.</summary>
    public string Path { get; }

    /// <summary>
    /// Completes with the first change after the read that set the watch, or with <see cref="WatchEventType.SessionEnded"/>. Continuations
    /// never run on the thread that reads the connection. The task never completes after <see cref="Dispose"/>.
    /// </summary>
    public Task<WatchEvent> Changed => _changed.Task;

    /// <summary>
    /// Removes a watch that has not fired. It is removed from the server in the background, once this client has no other watch on the path.
    /// </summary>
    public void Dispose() => Release(mayBeOnServer: true);

    internal void Release(bool mayBeOnServer) => Interlocked.Exchange(ref _release, null)?.Invoke(this, mayBeOnServer);

    internal void Complete(WatchEventType type, bool isSpurious = false)
    {
        Release(mayBeOnServer: isSpurious);
        _changed.TrySetResult(new WatchEvent(type, Path));
    }
}

/// <summary>The result of a read that also set a watch.</summary>
/// <typeparam name="T">The type of the read's result.</typeparam>
/// <param name="Value">The result of the read.</param>
/// <param name="Watch">Fires on the first change after the read.</param>
public sealed record Watched<T>(T Value, Watch Watch);
