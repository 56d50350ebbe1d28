using LockService.ZooKeeper;

namespace LockService.Recipes.Engine;

/// <summary>
/// Tells whoever waits for a state of a document that it may have changed. They read it again or, if many wait for a large one, takes what the feed has.
/// </summary>
internal sealed class DocumentFeed(RecipeServices services, string path) : Feed<DocumentEvent>(services, path)
{
    private NodeData? _latest;

    /// <summary>The node as the feed saw it last; null if there was none.</summary>
    internal NodeData? Latest => Volatile.Read(ref _latest);

    protected override DocumentEvent Resync => new(true);

    protected override bool IsWanted(string name) => name.Length == 0;

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes) => Volatile.Write(ref _latest, nodes.GetValueOrDefault(""));

    protected override void TakeIn(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        Reset(nodes);
        Log.Append(new DocumentEvent(false));
    }

    protected override TimeSpan? TellWhatIsDue() => null;
}

/// <summary>A document has changed, or may have.</summary>
internal sealed record DocumentEvent(bool IsGap) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => IsGap;
}
