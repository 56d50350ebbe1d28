namespace LockService.ZooKeeper.Session;

/// <summary>
/// Tracks a session's persistent watches by server path. <c>_wanted</c> holds the <see cref="PersistentWatch"/> objects that callers have
/// added. <c>_registered</c> holds the <i>registrations</i>: the persistent watches that the server keeps for the current connection, at
/// most one per path. A registration can remain after its last persistent watch is removed, because one-shot watches on the same path may
/// rely on its notifications (see the remarks). Thread-safe.
/// </summary>
/// <remarks>
/// Servers 3.6 to 3.8 keep only one watch mode (one-shot or persistent) per path and connection, and a later watch replaces the
/// earlier mode (ZOOKEEPER-4466). So a read does not ask the server for a one-shot watch if a persistent registration reports the same
/// events. The client fires the one-shot watch from that registration's notifications instead.
/// </remarks>
internal sealed class PersistentWatchTable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<PersistentWatch>> _wanted = [];
    private readonly HashSet<string> _registered = [];

    /// <summary>Adds a watch. It receives no events until the server has confirmed it.</summary>
    internal void Add(string serverPath, PersistentWatch watch)
    {
        lock (_gate)
        {
            if (!_wanted.TryGetValue(serverPath, out List<PersistentWatch>? watches))
            {
                _wanted.Add(serverPath, watches = []);
            }

            watches.Add(watch);
        }
    }

    /// <returns>False if the watch had already been removed.</returns>
    internal bool Remove(string serverPath, PersistentWatch watch)
    {
        lock (_gate)
        {
            if (!_wanted.TryGetValue(serverPath, out List<PersistentWatch>? watches))
            {
                return false;
            }

            if (!watches.Remove(watch))
            {
                return false;
            }

            if (watches.Count == 0)
            {
                _wanted.Remove(serverPath);
            }

            return true;
        }
    }

    /// <summary>Whether the server will hold a persistent watch on the path once it has executed all requests sent so far.</summary>
    internal bool IsRegistered(string serverPath)
    {
        lock (_gate)
        {
            return _registered.Contains(serverPath);
        }
    }

    internal void NoteRegistered(string serverPath)
    {
        lock (_gate)
        {
            _registered.Add(serverPath);
        }
    }

    internal void NoteRemoved(string serverPath)
    {
        lock (_gate)
        {
            _registered.Remove(serverPath);
        }
    }

    /// <summary>
    /// Removes a watch whose addWatch request the server rejected. The path stays marked as registered on the server if another watch on
    /// the same path has been added or is being added.
    /// </summary>
    internal void NoteRejected(string serverPath, PersistentWatch watch)
    {
        Remove(serverPath, watch);
        lock (_gate)
        {
            if (!_wanted.ContainsKey(serverPath))
            {
                _registered.Remove(serverPath);
            }
        }
    }

    /// <summary>
    /// Called for a new connection, on which the server holds no watches yet. Returns the paths of the persistent watches to
    /// restore, and records exactly those as registered.
    /// </summary>
    internal HashSet<string> Reconnect()
    {
        lock (_gate)
        {
            _registered.Clear();
            _registered.UnionWith(_wanted.Keys);
            return [.. _registered];
        }
    }

    /// <summary>
    /// Returns the active watches on the path and its ancestors. They never report NodeChildrenChanged. If the server sends that event for
    /// a znode in the subtree, the event is meant for a one-shot watch of this client on that znode.
    /// </summary>
    internal PersistentWatch[] Matching(WatchEventType type, string serverPath)
    {
        lock (_gate)
        {
            if (_wanted.Count == 0 || type == WatchEventType.NodeChildrenChanged)
            {
                return [];
            }

            List<PersistentWatch> matching = [];
            for (string? path = serverPath; path is not null; path = ParentOf(path))
            {
                if (_wanted.TryGetValue(path, out List<PersistentWatch>? watches))
                {
                    matching.AddRange(watches.Where(watch => watch.IsActive));
                }
            }

            return [.. matching];
        }
    }

    internal PersistentWatch[] All()
    {
        lock (_gate)
        {
            return [.. _wanted.Values.SelectMany(watches => watches)];
        }
    }

    private static string? ParentOf(string path) => path.Length == 1 ? null : path[..Math.Max(1, path.LastIndexOf('/'))];
}
