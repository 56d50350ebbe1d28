using LockService.ZooKeeper;

namespace LockService.Store.Feeds;

/// <summary>Notifies waiters that a document may have changed, and keeps its latest data so that they can share one read.</summary>
internal sealed class DocumentFeed(string path) : Feed<DocumentEvent>(path)
{
    private NodeData? _latest;

    /// <summary>The last state of the znode that the feed has read; null if it did not exist.</summary>
    internal NodeData? Latest => Volatile.Read(ref _latest);

    protected override DocumentEvent Resync => new(true);

    protected override bool IsWanted(string name) => name.Length == 0;

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes) => Volatile.Write(ref _latest, nodes.GetValueOrDefault(""));

    protected override void Apply(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        Reset(nodes);
        Log.Append(new DocumentEvent(false));
    }
}
