using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// Tracks a session's watches by server path, and dispatches notifications to them. One-shot watches are keyed by <see cref="WatchKind"/>,
/// as on the server. Thread-safe; watches are completed outside the lock.
/// </summary>
internal sealed class WatchTable
{
    private static readonly WatchKind[] s_dataAndExist = [WatchKind.Data, WatchKind.Exist];
    private static readonly WatchKind[] s_child = [WatchKind.Child];
    private static readonly WatchKind[] s_all = [WatchKind.Data, WatchKind.Exist, WatchKind.Child];

    private readonly Lock _gate = new();
    private readonly Dictionary<(WatchKind Kind, string Path), List<Watch>> _watches = [];

    internal PersistentWatchTable Persistent { get; } = new();

    /// <summary>The number of pending one-shot watches plus the number of persistent watches.</summary>
    internal int Count
    {
        get
        {
            lock (_gate)
            {
                return _watches.Values.Sum(watches => watches.Count) + Persistent.All().Length;
            }
        }
    }

    internal void Add(WatchKind kind, string serverPath, Watch watch)
    {
        lock (_gate)
        {
            if (!_watches.TryGetValue((kind, serverPath), out List<Watch>? watches))
            {
                _watches.Add((kind, serverPath), watches = []);
            }

            watches.Add(watch);
        }
    }

    internal void Remove(string serverPath, Watch watch)
    {
        lock (_gate)
        {
            foreach (WatchKind kind in s_all)
            {
                if (!_watches.TryGetValue((kind, serverPath), out List<Watch>? watches))
                {
                    continue;
                }

                bool wasRemoved = watches.Remove(watch);
                if (wasRemoved && watches.Count == 0)
                {
                    _watches.Remove((kind, serverPath));
                }
            }
        }
    }

    /// <summary>
    /// Fires the matching one-shot watches and reports the event to the matching persistent watches. It is not an error if no watch
    /// matches, because a watch can be removed locally while the server still has its registration.
    /// </summary>
    internal void Notify(WatchEventType type, string serverPath)
    {
        foreach (WatchKind kind in Matching(type))
        {
            Fire(kind, serverPath, type, isSpurious: false);
        }

        foreach (PersistentWatch watch in Persistent.Matching(type, serverPath))
        {
            watch.Report(type, serverPath);
        }
    }

    /// <summary>
    /// Whether a read must ask the server for a one-shot watch. False if the server already holds a persistent watch on the path that
    /// reports the same events. See the remarks on <see cref="PersistentWatchTable"/>.
    /// </summary>
    internal bool NeedsWatchFlag(WatchKind kind, string serverPath) => kind == WatchKind.Child || !Persistent.IsRegistered(serverPath);

    /// <summary>
    /// Fires a path's one-shot watches with a spurious event. Used when the server may no longer hold those watches, so that their callers
    /// read again instead of waiting for a notification that never comes.
    /// </summary>
    internal void Wake(string serverPath)
    {
        Fire(WatchKind.Data, serverPath, WatchEventType.NodeDataChanged, isSpurious: true);
        Fire(WatchKind.Exist, serverPath, WatchEventType.NodeCreated, isSpurious: true);
        WakeChildWatches(serverPath);
    }

    /// <summary>Like <see cref="Wake"/>, but only for the watches on the list of children.</summary>
    internal void WakeChildWatches(string serverPath) =>
        Fire(WatchKind.Child, serverPath, WatchEventType.NodeChildrenChanged, isSpurious: true);

    /// <summary>Returns the watches to restore on a new connection.</summary>
    /// <remarks>
    /// The order matters, because servers before 3.9 keep only the last watch mode (one-shot or persistent) that was registered
    /// for a path:
    /// <list type="number">
    /// <item>One-shot watches come first. The server fires them at once if their znodes changed during the disconnection.</item>
    /// <item>Persistent watches come next. They replace the one-shot watches on the same path, but report the same events.</item>
    /// <item>Child watches on a path that has a recursive watch come last, so that the recursive watch does not replace them. It would not
    /// report their event, NodeChildrenChanged.</item>
    /// </list>
    /// </remarks>
    internal IReadOnlyList<(WatchKind Kind, string Path)> Reconnect()
    {
        HashSet<string> recursive = Persistent.Reconnect();
        lock (_gate)
        {
            ILookup<bool, (WatchKind Kind, string Path)> late = _watches.Keys.ToLookup(watch =>
                watch.Kind == WatchKind.Child && recursive.Contains(watch.Path)
            );
            return [.. late[false].OrderBy(watch => watch.Kind), .. recursive.Select(path => (WatchKind.Recursive, path)), .. late[true]];
        }
    }

    /// <summary>
    /// Reports a gap to every persistent watch after a reconnect. Must be called after the watches are restored, so that no change can be
    /// missed between a consumer's re-read and the following events.
    /// </summary>
    internal void ReportGap()
    {
        foreach (PersistentWatch watch in Persistent.All().Where(watch => watch.IsActive))
        {
            watch.ReportGap();
        }
    }

    /// <summary>Reports the end of the session to every watch, whose owner would otherwise wait forever.</summary>
    internal void End()
    {
        List<Watch>[] all;
        lock (_gate)
        {
            all = [.. _watches.Values];
            _watches.Clear();
        }

        foreach (Watch watch in all.SelectMany(watches => watches))
        {
            watch.Complete(WatchEventType.SessionEnded);
        }

        foreach (PersistentWatch watch in Persistent.All())
        {
            watch.End();
        }
    }

    private static WatchKind[] Matching(WatchEventType type) =>
        type switch
        {
            WatchEventType.NodeCreated or WatchEventType.NodeDataChanged => s_dataAndExist,
            WatchEventType.NodeChildrenChanged => s_child,
            WatchEventType.NodeDeleted => s_all,
            _ => [],
        };

    private void Fire(WatchKind kind, string serverPath, WatchEventType type, bool isSpurious)
    {
        List<Watch>? fired;
        lock (_gate)
        {
            _watches.Remove((kind, serverPath), out fired);
        }

        if (fired is null)
        {
            return;
        }

        foreach (Watch watch in fired)
        {
            watch.Complete(type, isSpurious);
        }
    }
}
