using LockService.Recipes.Engine;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>Follows all configuration keys. Used by one thread at a time.</summary>
internal sealed class ConfigFeed(RecipeServices services, string directory) : Feed<ConfigEvent>(services, directory)
{
    /// <summary>By key the transaction of the state that was told last; 0 if there is no such key.</summary>
    private readonly Dictionary<string, long> _told = [];

    protected override ConfigEvent Resync => new(ConfigEventType.Resync, "");

    protected override bool IsWanted(string name) => ResourceName.IsValid(ResourceName.OfNode(name));

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes)
    {
        _told.Clear();
        foreach ((string name, NodeData node) in nodes.Where(one => IsWanted(one.Key) && !one.Value.Data.IsEmpty))
        {
            _told[ResourceName.OfNode(name)] = node.Stat.ModifiedZxid;
        }
    }

    protected override void TakeIn(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        if (!IsWanted(name))
        {
            return;
        }

        DocumentNode<ConfigKey?> document = ConfigKind.Instance.TryParse(nodes.GetValueOrDefault(name)) ?? default;
        string key = ResourceName.OfNode(name);
        if (Configuration.StateOf(key, document) is not { } state)
        {
            if (_told.Remove(key))
            {
                // Where nothing is left of the key, it was removed long ago, and nobody was told anything newer.
                Log.Append(new ConfigEvent(ConfigEventType.Removed, key) { Tag = document.Zxid ?? long.MaxValue });
            }
        }
        else if (_told.GetValueOrDefault(key) < state.Tag)
        {
            _told[key] = state.Tag;
            Log.Append(new ConfigEvent(ConfigEventType.Set, key) { State = state, Tag = state.Tag });
        }
    }

    protected override TimeSpan? TellWhatIsDue() => null;
}
