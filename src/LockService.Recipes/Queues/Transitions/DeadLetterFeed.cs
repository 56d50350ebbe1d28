using LockService.Recipes.Queues.Storage;
using LockService.Store.Commit;
using LockService.Store.Feeds;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Transitions;

/// <summary>
/// Publishes an event for each new dead letter. The feed watches the queue's pointer znode, <c>queues/&lt;name&gt;</c>. The transaction
/// that dead-letters a message creates and at once deletes a child of that znode, named after the message. That leaves nothing behind, but
/// the watch event carries the message's id.
/// </summary>
internal sealed class DeadLetterFeed(string queue, string path) : Feed<QueueEvent>(path)
{
    private const string Prefix = "dead-";

    protected override QueueEvent Resync => new(QueueEventType.Resync, queue);

    internal static void AddNotice(AtomicWrite write, QueueTree tree, MessageName name)
    {
        string notice = $"{tree.Pointer}/{Prefix}{DeliveryId.MessageId(tree.Incarnation, name)}";
        write.Create(notice, default, CreateMode.Persistent).Delete(notice, -1);
    }

    protected override bool IsWanted(string name) => false;

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes)
    {
        // This feed has no state.
    }

    protected override void Apply(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        if (type == WatchEventType.NodeCreated && name.StartsWith(Prefix, StringComparison.Ordinal))
        {
            Log.Append(new QueueEvent(QueueEventType.DeadLettered, queue) { MessageId = name[Prefix.Length..] });
        }
    }
}
