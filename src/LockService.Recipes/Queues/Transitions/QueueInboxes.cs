using System.Collections.Concurrent;

namespace LockService.Recipes.Queues.Transitions;

/// <summary>The inboxes of the queues that this instance holds in memory, by name. Thread-safe.</summary>
internal sealed class QueueInboxes
{
    private readonly ConcurrentDictionary<string, QueueInbox> _inboxes = new();

    internal QueueInbox? Find(string name) => _inboxes.GetValueOrDefault(name);

    internal QueueInbox Add(string name)
    {
        var inbox = new QueueInbox();
        _inboxes[name] = inbox;
        return inbox;
    }

    internal void Remove(string name) => _inboxes.TryRemove(name, out _);
}
