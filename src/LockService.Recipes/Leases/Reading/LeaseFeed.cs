using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Feeds;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Reading;

/// <summary>
/// Turns the watch events of one resource into <see cref="LeaseEvent"/>s, which <paramref name="translate"/> maps to the recipe's own
/// events, or to null to skip one. The base class calls its methods one at a time.
/// </summary>
/// <remarks>
/// A deleted lease counts as released unless a <see cref="LeaseEndNotice"/> preceded the deletion. If a lease is deleted before it could be
/// read, its owner is unknown, so subscribers get a resync event instead.
/// </remarks>
internal sealed class LeaseFeed<TEvent>(
    LeaseStore leaseStore,
    LeaseReader leaseReader,
    LeaseExpiryTable expiryTable,
    LeaseResource resource,
    Func<LeaseEvent, TEvent?> translate
) : Feed<TEvent>(resource.Path)
    where TEvent : CoordinationEvent
{
    private readonly Dictionary<string, FeedEntry> _known = [];
    private readonly Dictionary<string, LeaseEventType> _reasons = [];
    private HashSet<string> _waiting = [];
    private LeaseDocument _document = LeaseDocument.Empty;
    private LeaseDocument _loaded = LeaseDocument.Empty;
    private volatile Captured _captured = new(LeaseDocument.Empty, [], 0);

    protected override TEvent Resync => translate(new LeaseEvent(LeaseEventType.Resync, resource.Name))!;

    /// <summary>Returns a resync event with the state that was captured last, and its position in the log. Thread-safe.</summary>
    internal async Task<(TEvent? Snapshot, long Position)> ReadSnapshotAsync(CancellationToken cancellationToken)
    {
        (LeaseDocument document, LeaseRecord[] leases, long position) = _captured;
        LeaseResourceState state = await leaseReader.DescribeKnownAsync(resource, document, leases, cancellationToken);
        return (translate(new LeaseEvent(LeaseEventType.Resync, resource.Name) { State = state }), position);
    }

    protected override void Capture()
    {
        LeaseDocument document = PublishedDocument();
        IEnumerable<LeaseRecord> leases = document.Holders.Where(holder => !holder.IsDelay).Select(holder => _known[holder.Node].Record);
        _captured = new Captured(document, [.. leases.Take(LeaseReader.MaxListedHolders)], Log.End);
    }

    protected override bool IsWanted(string name) => name.Length == 0 || LeaseId.IsNodeName(name);

    protected override async Task LoadDocumentAsync(StoreSession session, NodeData node, CancellationToken cancellationToken)
    {
        if (leaseStore.Find(resource.Kind) is { } repository)
        {
            _loaded = await repository.LoadAsync(session, resource.Name, node, cancellationToken);
        }
        else
        {
            _loaded = LeaseDocument.Empty;
        }
    }

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes)
    {
        _known.Clear();
        _reasons.Clear();
        _document = DocumentIn(nodes.GetValueOrDefault(""));
        _waiting = [.. _document.Waiters.Select(waiter => waiter.Node)];
        foreach ((string name, NodeData node) in nodes)
        {
            if (LeaseId.IsNodeName(name) && LeaseRecord.Parse(node.Data) is { } record)
            {
                _known.Add(name, Track(name, node, record));
            }
        }
    }

    protected override void Apply(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        NodeData? node = nodes.GetValueOrDefault(name);
        if (name.Length == 0)
        {
            ApplyDocument(DocumentIn(node));
        }
        else if (LeaseEndNotice.Parse(name) is (var ended, var reason))
        {
            if (type == WatchEventType.NodeCreated && LeaseId.IsNodeName(ended))
            {
                _reasons.TryAdd(ended, reason);
            }
        }
        else if (LeaseId.IsNodeName(name))
        {
            switch (type)
            {
                case WatchEventType.NodeCreated when node is null && !_known.ContainsKey(name):
                    Log.Append(translate(new LeaseEvent(LeaseEventType.Resync, resource.Name) { Lease = name })!);
                    break;
                case WatchEventType.NodeCreated
                    when node is not null && !_known.ContainsKey(name) && LeaseRecord.Parse(node.Data) is { } record:
                    FeedEntry granted = Track(name, node, record);
                    _known.Add(name, granted);
                    // A new leader may already have changed its value by the time the document was read. Report the grant with the initial
                    // value first, and then the change.
                    string? latest = granted.Value;
                    granted.Value = record.Value;
                    Publish(LeaseEventType.Acquired, granted);
                    Announce(granted, latest);
                    break;
                case WatchEventType.NodeDataChanged
                    when node is not null
                        && _known.TryGetValue(name, out FeedEntry? known)
                        && node.Stat.Version > known.Version
                        && LeaseRecord.Parse(node.Data) is { } renewed:
                    _known[name] = Track(name, node, renewed);
                    Publish(LeaseEventType.Renewed, _known[name]);
                    break;
                case WatchEventType.NodeDeleted when node is null:
                    // A lease that ended before it could be read is not known, but its reason must be removed too.
                    bool hasReason = _reasons.Remove(name, out LeaseEventType reasonOfEnd);
                    if (_known.Remove(name, out FeedEntry? gone))
                    {
                        Publish(hasReason ? reasonOfEnd : LeaseEventType.Released, gone);
                    }

                    break;
            }
        }
    }

    /// <summary>
    /// Subscribers are waiting for these leases to end, so have them expired before other expired leases. That priority lapses unless it
    /// is refreshed.
    /// </summary>
    protected override void OnTick()
    {
        foreach (string lease in _known.Keys)
        {
            expiryTable.Prioritize(resource.ChildPath(lease));
        }
    }

    /// <summary>
    /// The document with the holders whose grants were published. The document that was read last can be ahead of the events.
    /// </summary>
    private LeaseDocument PublishedDocument()
    {
        IEnumerable<Holder> leases = _document
            .Holders.Select(holder => holder.Node)
            .Union(_known.Keys)
            .Where(_known.ContainsKey)
            .Select(node => _known[node].ToHolder());
        return _document with
        {
            Holders = [.. leases, .. _document.Holders.Where(holder => holder.IsDelay)],
            Value = _known.Values.FirstOrDefault()?.Value,
        };
    }

    /// <summary>Publishes events for new waiters and for a leader's new value.</summary>
    private void ApplyDocument(LeaseDocument document)
    {
        foreach (Waiter waiter in document.Waiters.Where(waiter => !_waiting.Contains(waiter.Node)))
        {
            Publish(LeaseEventType.Queued, new FeedEntry(waiter.Node, waiter.Lease));
        }

        _waiting = [.. document.Waiters.Select(waiter => waiter.Node)];
        if (document.Holders is [{ } holder] && _known.TryGetValue(holder.Node, out FeedEntry? known))
        {
            Announce(known, document.Value);
        }

        _document = document;
    }

    private void Announce(FeedEntry holder, string? value)
    {
        if (value is not null && value != holder.Value)
        {
            holder.Value = value;
            Publish(LeaseEventType.Announced, holder);
        }
    }

    private LeaseDocument DocumentIn(NodeData? node) => node is null ? LeaseDocument.Empty : _loaded;

    private FeedEntry Track(string name, NodeData node, LeaseRecord record)
    {
        if (record.TtlMs > 0)
        {
            expiryTable.Track(resource.ChildPath(name), node, record);
            expiryTable.Prioritize(resource.ChildPath(name));
        }

        return new FeedEntry(name, record)
        {
            Token = node.Stat.CreatedZxid,
            Version = node.Stat.Version,
            Value = (_known.GetValueOrDefault(name)?.Value ?? _document.Value) ?? record.Value,
        };
    }

    private void Publish(LeaseEventType type, FeedEntry known)
    {
        var next = new LeaseEvent(type, resource.Name)
        {
            Owner = known.Record.Owner,
            Mode = known.Record.Permits > 0 ? null : known.Record.Mode,
            Permits = known.Record.Permits,
            FencingToken = known.Token,
            Remaining = type is LeaseEventType.Acquired or LeaseEventType.Renewed ? Remaining(known) : null,
            Lease = known.Node,
            Value = known.Value,
        };
        if (translate(next) is { } translated)
        {
            Log.Append(translated);
        }
    }

    private TimeSpan Remaining(FeedEntry known) => expiryTable.RemainingForDisplay(resource.ChildPath(known.Node)) ?? known.Record.Duration;

    private sealed record Captured(LeaseDocument Document, LeaseRecord[] Leases, long Position);

    private sealed class FeedEntry(string node, LeaseRecord record)
    {
        internal string Node => node;

        internal LeaseRecord Record => record;

        internal long? Token { get; init; }

        internal int Version { get; init; }

        /// <summary>The leader's latest value.</summary>
        internal string? Value { get; set; }

        internal Holder ToHolder() => new(node, record.Owner, record.Mode) { Permits = record.Permits, Token = Token ?? 0 };
    }
}
