using LockService.Recipes.Engine;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>
/// What happens to the leases on one resource and in its queue, as <paramref name="translate"/> tells it to listeners: null for nothing. Used by one thread at a
/// time.
/// </summary>
/// <remarks>
/// A lease that goes was released, unless a notice went before (<see cref="EndingNotice"/>). Of one that has gone before it was read nobody can tell whose it was:
/// listeners are told the present state instead.
/// </remarks>
internal sealed class LeaseFeed<TEvent>(LeaseServices services, LeaseResource resource, Func<LockEvent, TEvent?> translate)
    : Feed<TEvent>(services, resource.Path)
    where TEvent : CoordinationEvent
{
    private readonly Dictionary<string, Known> _known = [];
    private readonly Dictionary<string, LockEventType> _reasons = [];
    private HashSet<string> _waiting = [];
    private LeaseQueue _queue = LeaseQueue.Empty;

    protected override TEvent Resync => translate(new LockEvent(LockEventType.Resync, resource.Name))!;

    protected override bool IsWanted(string name) => name.Length == 0 || Lease.IsNode(name);

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes)
    {
        _known.Clear();
        _reasons.Clear();
        _queue = QueueIn(nodes.GetValueOrDefault(""));
        _waiting = [.. _queue.Waiters.Select(one => one.Node)];
        foreach ((string name, NodeData node) in nodes)
        {
            if (Lease.IsNode(name) && LeaseRecord.Parse(node.Data) is { } record)
            {
                _known.Add(name, See(name, node, record));
            }
        }
    }

    protected override void TakeIn(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        NodeData? node = nodes.GetValueOrDefault(name);
        if (name.Length == 0)
        {
            TakeIn(QueueIn(node));
        }
        else if (EndingNotice.Parse(name) is (var ended, var reason))
        {
            _ = type == WatchEventType.NodeCreated && Lease.IsNode(ended) && _reasons.TryAdd(ended, reason);
        }
        else if (Lease.IsNode(name))
        {
            switch (type)
            {
                case WatchEventType.NodeCreated when node is null:
                    Log.Append(translate(new LockEvent(LockEventType.Resync, resource.Name) { Lease = name })!);
                    break;
                case WatchEventType.NodeCreated when !_known.ContainsKey(name) && LeaseRecord.Parse(node.Data) is { } record:
                    Known granted = See(name, node, record);
                    _known.Add(name, granted);
                    // The queue may have been read when its holder had said something else already.
                    (string? latest, granted.Value) = (granted.Value, record.Value);
                    Tell(LockEventType.Acquired, granted);
                    Announce(granted, latest);
                    break;
                case WatchEventType.NodeDataChanged
                    when node is not null
                        && _known.TryGetValue(name, out Known? known)
                        && node.Stat.Version > known.Version
                        && LeaseRecord.Parse(node.Data) is { } renewed:
                    _known[name] = See(name, node, renewed);
                    Tell(LockEventType.Renewed, _known[name]);
                    break;
                case WatchEventType.NodeDeleted when node is null && _known.Remove(name, out Known? gone):
                    Tell(_reasons.Remove(name, out LockEventType how) ? how : LockEventType.Released, gone);
                    break;
            }
        }
    }

    /// <summary>Tells which leases are about to end.</summary>
    protected override TimeSpan? TellWhatIsDue()
    {
        foreach ((Known known, TimeSpan left) in Untold().ToArray())
        {
            if (left <= TimeSpan.Zero)
            {
                known.IsTold = true;
                Tell(LockEventType.ExpiringSoon, known);
            }
        }

        return Untold().Select(one => (TimeSpan?)(one.Left > TimeSpan.Zero ? one.Left : TimeSpan.Zero)).Min();
    }

    /// <summary>Tells who has come to the queue, and what the holder has to say.</summary>
    private void TakeIn(LeaseQueue queue)
    {
        foreach (Waiter waiter in queue.Waiters.Where(one => !_waiting.Contains(one.Node)))
        {
            Tell(LockEventType.Queued, new Known(waiter.Node, waiter.Lease));
        }

        _waiting = [.. queue.Waiters.Select(one => one.Node)];
        if (queue.Holders is [{ } holder] && _known.TryGetValue(holder.Node, out Known? known))
        {
            Announce(known, queue.Value);
        }

        _queue = queue;
    }

    private void Announce(Known holder, string? value)
    {
        if (value is not null && value != holder.Value)
        {
            holder.Value = value;
            Tell(LockEventType.Announced, holder);
        }
    }

    /// <summary>Nobody waits for membership of a group.</summary>
    private LeaseQueue QueueIn(NodeData? node) =>
        resource.Kind == LeaseKind.Group ? LeaseQueue.Empty : services.Of(resource.Kind).Parse(node);

    private Known See(string name, NodeData node, LeaseRecord record)
    {
        if (record.TtlMs > 0)
        {
            services.Leases.Observe(resource.Child(name), node.Stat.Version, record.Lease, services.Expiry);
        }

        return new Known(name, record)
        {
            Token = record.IsConverted ? _queue.HolderOf(name)?.Token : node.Stat.CreatedZxid,
            Version = node.Stat.Version,
            Value = (_known.GetValueOrDefault(name)?.Value ?? _queue.Value) ?? record.Value,
            IsTold = record.TtlMs == 0,
        };
    }

    private void Tell(LockEventType type, Known known)
    {
        var next = new LockEvent(type, resource.Name)
        {
            Owner = known.Record.Owner,
            Mode = known.Record.Permits > 0 ? null : known.Record.Mode,
            Permits = known.Record.Permits,
            PoolMembers = known.Record.PoolMembers,
            FencingToken = known.Token,
            Remaining = type is LockEventType.Acquired or LockEventType.Renewed or LockEventType.ExpiringSoon ? Remaining(known) : null,
            Lease = known.Node,
            Value = known.Value,
        };
        if (translate(next) is { } told)
        {
            Log.Append(told);
        }
    }

    private IEnumerable<(Known Known, TimeSpan Left)> Untold() =>
        _known
            .Values.Where(known => !known.IsTold)
            .Select(known => (known, Remaining(known) - (known.Record.Lease * services.Options.ExpiringSoonPercent / 100)));

    private TimeSpan Remaining(Known known) => services.Leases.Remaining(resource.Child(known.Node)) ?? known.Record.Lease;

    private sealed class Known(string node, LeaseRecord record)
    {
        internal string Node => node;

        internal LeaseRecord Record => record;

        internal long? Token { get; init; }

        internal int Version { get; init; }

        /// <summary>Its latest value.</summary>
        internal string? Value { get; set; }

        /// <summary>Whether listeners were told that this version of the lease expires soon, or need not be.</summary>
        internal bool IsTold { get; set; }
    }
}
