namespace LockService.ZooKeeper.Session;

/// <summary>
/// Tracks a session's persistent watches by server path. <c>_wanted</c> holds the client's watches, and <c>_registered</c> the
/// registrations that the server holds for the current connection. A registration can outlive its persistent watch while one-shot watches
/// still rely on it. Thread-safe.
/// </summary>
/// <remarks>
/// Servers 3.6 to 3.8 keep only one watch mode per path and connection (ZOOKEEPER-4466). All persistent watches on a path must therefore
/// have the same scope. For the same reason, a read does not request a one-shot watch if a persistent registration already covers it: the
/// one-shot watch would replace the registration.
/// </remarks>
internal sealed class PersistentWatchTable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<PersistentWatch>> _wanted = [];
    private readonly Dictionary<string, WatchScope> _registered = [];
    private int _recursive;

    /// <summary>Adds a watch. It receives no events until the server has confirmed it.</summary>
    /// <exception cref="InvalidOperationException">The path already has a watch with a different scope.</exception>
    internal void Add(string serverPath, PersistentWatch watch)
    {
        lock (_gate)
        {
            if (!_wanted.TryGetValue(serverPath, out List<PersistentWatch>? watches))
            {
                _wanted.Add(serverPath, watches = []);
            }
            else if (watches[0].Scope != watch.Scope)
            {
                throw new InvalidOperationException(
                    $"'{watch.Path}' has a watch of scope {watches[0].Scope}; servers before 3.9 keep one scope for each path of a client."
                );
            }

            watches.Add(watch);
            _recursive += watch.Scope == WatchScope.Subtree ? 1 : 0;
        }
    }

    /// <returns>False if the watch had already been removed.</returns>
    internal bool Remove(string serverPath, PersistentWatch watch)
    {
        lock (_gate)
        {
            if (!_wanted.TryGetValue(serverPath, out List<PersistentWatch>? watches) || !watches.Remove(watch))
            {
                return false;
            }

            _recursive -= watch.Scope == WatchScope.Subtree ? 1 : 0;
            if (watches.Count == 0)
            {
                _wanted.Remove(serverPath);
            }

            return true;
        }
    }

    internal bool IsWanted(string serverPath)
    {
        lock (_gate)
        {
            return _wanted.ContainsKey(serverPath);
        }
    }

    /// <summary>
    /// The scope registered for the path once the server has executed all requests sent so far, or null if there is none.
    /// </summary>
    internal WatchScope? Registered(string serverPath)
    {
        lock (_gate)
        {
            return _registered.TryGetValue(serverPath, out WatchScope scope) ? scope : null;
        }
    }

    internal void NoteRegistered(string serverPath, WatchScope scope)
    {
        lock (_gate)
        {
            _registered[serverPath] = scope;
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
    /// Removes a watch that the server rejected. The registration is kept if another watch on the path has been added or is being added.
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

    /// <summary>Resets the registrations for a new connection, and returns the registrations to restore.</summary>
    internal (string Path, WatchScope Scope)[] Reconnect()
    {
        lock (_gate)
        {
            _registered.Clear();
            foreach ((string path, List<PersistentWatch> watches) in _wanted)
            {
                _registered.Add(path, watches[0].Scope);
            }

            return [.. _registered.Select(entry => (entry.Key, entry.Value))];
        }
    }

    /// <summary>
    /// Returns the active watches that should receive an event: watches on the path itself, and recursive watches on its ancestors.
    /// </summary>
    internal PersistentWatch[] Matching(WatchEventType type, string serverPath)
    {
        lock (_gate)
        {
            if (_wanted.Count == 0)
            {
                return [];
            }

            List<PersistentWatch> matching = [];
            AddMatching(matching, type, serverPath, WatchScope.Node);
            for (string? path = serverPath; _recursive > 0 && path is not null; path = ParentOf(path))
            {
                AddMatching(matching, type, path, WatchScope.Subtree);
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

    /// <summary>
    /// Adds the matching watches on one path. Recursive watches skip NodeChildrenChanged, which the server sends only because of a child
    /// watch in their subtree.
    /// </summary>
    private void AddMatching(List<PersistentWatch> matching, WatchEventType type, string path, WatchScope scope)
    {
        if (
            _wanted.TryGetValue(path, out List<PersistentWatch>? watches)
            && watches[0].Scope == scope
            && !(scope == WatchScope.Subtree && type == WatchEventType.NodeChildrenChanged)
        )
        {
            matching.AddRange(watches.Where(watch => watch.IsActive));
        }
    }

    private static string? ParentOf(string path) => path.Length == 1 ? null : path[..Math.Max(1, path.LastIndexOf('/'))];
}
