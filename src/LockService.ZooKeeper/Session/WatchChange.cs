using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper.Session;

/// <summary>The effect of one request on the session's watch tables.</summary>
/// <remarks>
/// The server executes requests in wire order, so the client's model of the server's registrations is updated in <see cref="Writing"/>, as
/// the request is encoded. The other callbacks run on the session thread when the reply is read, before the next frame.
/// </remarks>
internal abstract class WatchChange
{
    /// <summary>Called by the writer as it encodes the request.</summary>
    internal virtual void Writing() { }

    /// <summary>
    /// Called when the request succeeded. <paramref name="kept"/> is the kind of watch that the server registered, if any.
    /// </summary>
    internal abstract void Done(WatchKind? kept);

    /// <summary>Called when the server rejected the request.</summary>
    internal virtual void Rejected() { }

    /// <summary>Called after <see cref="Done"/> if the caller had already cancelled.</summary>
    internal virtual void Abandoned() { }
}

/// <summary>A read that sets a one-shot watch.</summary>
internal sealed class OneShotWatching(WatchRequests requests, WatchKind asked, string serverPath, Watch watch) : WatchChange
{
    private bool _asks;

    /// <summary>
    /// Decides, as the read is encoded, whether to set its watch flag. The flag is omitted if a persistent registration covers the same
    /// events.
    /// </summary>
    internal bool Asks() => _asks = requests.Table.NeedsWatchFlag(asked, serverPath);

    internal override void Done(WatchKind? kept)
    {
        if (kept is not { } kind)
        {
            return;
        }

        requests.Table.Add(kind, serverPath, watch);
        watch.OnRemove(cancellationToken => requests.RemoveAsync(kind, serverPath, watch, cancellationToken));

        // The read relied on a persistent registration that was rejected or removed while the read was in flight. The server will not
        // report changes, so fire the watch to make its owner read again.
        if (!_asks && requests.Table.NeedsWatchFlag(kind, serverPath))
        {
            requests.Table.Wake(serverPath, WatcherType.Any);
        }
    }

    internal override void Abandoned() => watch.Dispose();
}

/// <summary>A request that adds a persistent watch.</summary>
internal sealed class PersistentWatching(WatchTable table, string serverPath, PersistentWatch watch) : WatchChange
{
    internal override void Writing() => table.Persistent.NoteRegistered(serverPath, watch.Scope);

    internal override void Done(WatchKind? kept)
    {
        watch.IsActive = true;

        // Servers before 3.9 keep one mode per path, so the recursive watch has replaced any one-shot child watch. Fire the child watches
        // to make their owners read again.
        if (watch.Scope == WatchScope.Subtree)
        {
            table.Wake(serverPath, WatcherType.Children);
        }
    }

    internal override void Rejected() => table.Persistent.NoteRejected(serverPath, watch);
}

/// <summary>A request that removes a server registration which no local watch needed when the request was queued.</summary>
internal sealed class WatchRemoval(WatchTable table, string serverPath, WatcherType type) : WatchChange
{
    internal override void Writing()
    {
        if (type == WatcherType.Any)
        {
            table.Persistent.NoteRemoved(serverPath);
        }
    }

    /// <summary>
    /// Fires the path's one-shot watches of the removed type, so that their owners read again. Such a watch can only come from a concurrent
    /// read, and the server may have removed its registration too.
    /// </summary>
    internal override void Done(WatchKind? kept) => table.Wake(serverPath, type);
}
