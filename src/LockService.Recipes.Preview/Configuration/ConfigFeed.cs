using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Store;
using LockService.Store.Feeds;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Configuration;

/// <summary>
/// Turns watch events for all configuration keys into <see cref="ConfigEvent"/>s. Not thread-safe; the base class serializes calls.
/// </summary>
internal sealed class ConfigFeed(string directory) : Feed<ConfigEvent>(directory)
{
    /// <summary>For each key that has a znode, the zxid of the last published state, and whether that state is a value or a removal.</summary>
    private readonly Dictionary<string, (long Zxid, bool Exists)> _published = [];

    protected override ConfigEvent Resync => new(ConfigEventType.Resync, "");

    protected override bool IsWanted(string name) => ResourceName.IsValid(ResourceName.OfNode(name));

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes)
    {
        _published.Clear();
        foreach ((string name, NodeData node) in nodes.Where(child => IsWanted(child.Key)))
        {
            _published[ResourceName.OfNode(name)] = (node.Stat.ModifiedZxid, !node.Data.IsEmpty);
        }
    }

    protected override void Apply(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        if (!IsWanted(name))
        {
            return;
        }

        if (ConfigFormat.Instance.TryParse(nodes.GetValueOrDefault(name)) is not { } document)
        {
            // An unreadable key has not been removed, so subscribers keep its last value.
            return;
        }

        string key = ResourceName.OfNode(name);
        if (document.Zxid is not { } zxid)
        {
            // Subscribers drop events whose tag (zxid) is not newer than their snapshot. A deleted key normally leaves an empty znode for
            // a few minutes, which supplies the zxid of the removal. That znode is gone too, so use the maximum tag to make sure that
            // every subscriber gets the event.
            bool wasPublished = _published.Remove(key, out (long Zxid, bool Exists) last);
            if (wasPublished && last.Exists)
            {
                Log.Append(new ConfigEvent(ConfigEventType.Removed, key) { Tag = long.MaxValue });
            }
        }
        else if (_published.GetValueOrDefault(key).Zxid < zxid)
        {
            // Publish a removal even if the feed never saw the key's value, because a subscriber's snapshot may contain that value.
            ConfigState? state = ConfigStore.StateOf(key, document);
            _published[key] = (zxid, state is not null);
            Log.Append(new ConfigEvent(state is null ? ConfigEventType.Removed : ConfigEventType.Set, key) { State = state, Tag = zxid });
        }
    }
}
