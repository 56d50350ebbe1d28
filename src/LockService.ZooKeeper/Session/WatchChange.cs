using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper.Session;

/// <summary>The effect of one request on the session's watch tables.</summary>
/// <remarks>
/// The client tracks which watches the server holds for this connection (its <i>registrations</i>), and later requests are encoded based on
/// that record. The server executes requests in the order sent, so the record is updated in <see cref="Writing"/>, as each request is
/// encoded, without waiting for the reply. The other callbacks run on the session thread when the reply is read, before the next frame.
/// </remarks>
internal abstract class WatchChange
{
    /// <summary>Called by the writer as it encodes the request.</summary>
    internal virtual void Writing() { }

    /// <summary>
    /// Called when the request succeeded. <paramref name="kept"/> is the kind of watch that the server registered, if any.
    /// </summary>
    internal virtual void Done(WatchKind? kept) { }

    /// <summary>Called when the server rejected the request.</summary>
    internal virtual void Rejected() { }

    /// <summary>Called after <see cref="Done"/> if the caller had already cancelled.</summary>
    internal virtual void Abandoned() { }
}

/// <summary>A read that sets a one-shot watch.</summary>
internal sealed class OneShotWatchAddition(WatchTable table, WatchKind requested, string serverPath, Watch watch) : WatchChange
{
    private bool _asks;

    /// <summary>
    /// Decides, as the read is encoded, whether to set its watch flag. The flag is not set if the server already holds a persistent watch
    /// on the path that reports the same events. See the remarks on <see cref="PersistentWatchTable"/> for the reason.
    /// </summary>
    internal bool Asks() => _asks = table.NeedsWatchFlag(requested, serverPath);

    internal override void Done(WatchKind? kept)
    {
        if (kept is not { } kind)
        {
            watch.Release(mayBeOnServer: false);
            return;
        }

        table.Add(kind, serverPath, watch);

        // The read was sent without its watch flag, because a persistent watch on the path was expected to report the changes. That
        // persistent watch was rejected while the read was in flight, so the server will not report them. Fire the path's
        // one-shot watches now, so that their callers read again instead of waiting forever.
        if (!_asks && table.NeedsWatchFlag(kind, serverPath))
        {
            table.Wake(serverPath);
        }
    }

    internal override void Abandoned() => table.Remove(serverPath, watch);
}

/// <summary>A request that adds a persistent watch.</summary>
internal sealed class PersistentWatchAddition(WatchTable table, string serverPath, PersistentWatch watch) : WatchChange
{
    internal override void Writing() => table.Persistent.NoteRegistered(serverPath);

    internal override void Done(WatchKind? kept)
    {
        watch.IsActive = true;

        // Servers before 3.9 keep one watch mode per path, so this recursive watch has replaced any one-shot child watch there. A recursive
        // watch does not report NodeChildrenChanged, so the child watches might never fire. Fire them now, so that their callers read again
        // and set new watches.
        table.WakeChildWatches(serverPath);
    }

    internal override void Rejected() => table.Persistent.NoteRejected(serverPath, watch);
}

/// <summary>A request that removes all of this connection's watches on a path from the server.</summary>
internal sealed class WatchRemoval(WatchTable table, string serverPath) : WatchChange
{
    internal override void Writing() => table.Persistent.NoteRemoved(serverPath);
}
