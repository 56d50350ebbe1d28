using System.Collections.Concurrent;
using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Reading;

/// <summary>
/// The group ids of large messages that this instance has read. A message's name has only a digest of its group's id. The id itself is
/// stored with the body, and ZooKeeper cannot read part of a znode. Thread-safe.
/// </summary>
internal sealed class GroupIdCache
{
    /// <summary>The number of ids at which the cache is cleared.</summary>
    private const int MaxIds = 10_000;

    private readonly ConcurrentDictionary<(string Incarnation, string? Group), string> _ids = new();

    internal string? Find(QueueTree tree, MessageName name) => _ids.GetValueOrDefault((tree.Incarnation, name.Group));

    internal void Remember(QueueTree tree, MessageName name, MessageContent content)
    {
        if (name.Kilobytes == 0 || content.GroupId is null || Find(tree, name) is not null)
        {
            return;
        }

        if (_ids.Count >= MaxIds)
        {
            _ids.Clear();
        }

        _ids[(tree.Incarnation, name.Group)] = content.GroupId;
    }
}
