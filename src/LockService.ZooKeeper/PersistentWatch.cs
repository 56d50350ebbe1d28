using System.Threading.Channels;
using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper;

/// <summary>
/// A recursive watch that reports the creation, deletion and data changes of a znode and all its descendants until it is removed. Read it
/// with <c>await foreach</c> from a single consumer. Each change is reported once, in order, with the affected path.
/// <see cref="WatchEventType.NodeChildrenChanged"/> is never reported, because each child's own event already conveys it.
/// </summary>
/// <remarks>
/// <para>
/// Events can be lost in two ways: the server does not replay changes made while the client was disconnected, and the buffer is discarded
/// when it overflows. In both cases the stream contains a <see cref="WatchEventType.Gap"/>, and a consumer that derives state from the
/// events must re-read that state. The watch is already active again when the gap is reported, so any change that the re-read misses
/// arrives as a later event.
/// </para>
/// <para>
/// When the session ends, the last event is <see cref="WatchEventType.SessionEnded"/>. After <see cref="Dispose"/> the stream ends without
/// that event.
/// </para>
/// </remarks>
public sealed class PersistentWatch : IAsyncEnumerable<WatchEvent>, IDisposable
{
    private readonly Channel<WatchEvent> _events;
    private readonly Chroot _chroot;
    private readonly Func<PersistentWatch, CancellationToken, Task> _remove;

    internal PersistentWatch(string path, int bufferSize, Chroot chroot, Func<PersistentWatch, CancellationToken, Task> remove)
    {
        Path = path;
        _chroot = chroot;
        _remove = remove;
        _events = Channel.CreateBounded<WatchEvent>(new BoundedChannelOptions(bufferSize) { SingleWriter = true });
    }

    /// <summary>The watched path, without the chroot.</summary>
    public string Path { get; }

    /// <summary>
    /// Whether the server has confirmed the request that added this watch. Until then, the watch receives no events. Accessed only by the
    /// session thread, which reads the server's replies.
    /// </summary>
    internal bool IsActive { get; set; }

    /// <summary>Reads events as they arrive. Each event is delivered to only one enumerator.</summary>
    public IAsyncEnumerator<WatchEvent> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        _events.Reader.ReadAllAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);

    /// <summary>
    /// Takes the next event if one is buffered. When a request of the same client completes, the events of all changes that the server had
    /// applied before that request are already buffered.
    /// </summary>
    public bool TryRead(out WatchEvent change) => _events.Reader.TryRead(out change);

    /// <summary>Waits until an event is buffered, without taking it.</summary>
    /// <returns>False if the stream has ended and all its events have been taken.</returns>
    public ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default) =>
        _events.Reader.WaitToReadAsync(cancellationToken);

    /// <summary>
    /// Ends the stream, and removes the watch from the server unless another watch of this client on the same path still needs the server's
    /// notifications. The stream ends even if the request fails or is cancelled; the server then keeps sending events, which the client
    /// ignores, until the connection closes.
    /// </summary>
    /// <exception cref="ZooKeeperException">The request failed. There is no need to retry it.</exception>
    public Task RemoveAsync(CancellationToken cancellationToken = default)
    {
        _events.Writer.TryComplete();
        return _remove(this, cancellationToken);
    }

    /// <summary>
    /// Like <see cref="RemoveAsync"/>, but does not wait for the server, which may be unreachable. The server drops the watch when the
    /// connection closes at the latest.
    /// </summary>
    public void Dispose() => _ = RemoveQuietlyAsync();

    /// <summary>Adds an event to the stream. Called only by the session thread, so it must never block on a slow consumer.</summary>
    internal void Report(WatchEventType type, string serverPath)
    {
        if (!_events.Writer.TryWrite(new WatchEvent(type, _chroot.Strip(serverPath))))
        {
            // The buffer is full, so this event is lost and a Gap must be reported. A Gap makes the consumer re-read its state, which makes
            // the buffered events redundant, so discard them too.
            while (_events.Reader.TryRead(out _)) { }

            ReportGap();
        }
    }

    /// <summary>Reports that events may have been lost, so that the consumer re-reads its state.</summary>
    internal void ReportGap() => Report(WatchEventType.Gap);

    /// <summary>Ends the stream because the session has ended.</summary>
    internal void End()
    {
        Report(WatchEventType.SessionEnded);
        _events.Writer.TryComplete();
    }

    private async Task RemoveQuietlyAsync() => await RemoveAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private void Report(WatchEventType type)
    {
        var report = new WatchEvent(type, Path);
        while (!_events.Writer.TryWrite(report))
        {
            // The write failed because the buffer is full or the channel is completed. Drop the oldest event to free a slot, and retry. If
            // there is no event to drop, either the consumer has just drained the buffer, or the channel is completed. One last write
            // handles both cases: it succeeds in the first (no other thread writes), and can never succeed in the second.
            if (!_events.Reader.TryRead(out _))
            {
                _events.Writer.TryWrite(report);
                return;
            }
        }
    }
}
