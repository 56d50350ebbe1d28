namespace LockService.ZooKeeper;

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
