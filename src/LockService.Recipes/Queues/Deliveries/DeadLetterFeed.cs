using LockService.Recipes.Engine;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Deliveries;

/// <summary>
/// Tells whoever follows a queue of its dead letters. The transaction that makes one also creates a node below the queue's whose name has the message's id, and
/// deletes that: nothing of it ever stays, but watches report the name.
/// </summary>
internal sealed class DeadLetterFeed(RecipeServices services, string queue, string path) : Feed<QueueEvent>(services, path)
{
    private const string Prefix = "dead-";

    protected override QueueEvent Resync => new(QueueEventType.Resync, queue);

    internal static void AddNotice(AtomicWrite unit, QueueTree tree, MessageName name)
    {
        string notice = $"{tree.Pointer}/{Prefix}{DeliveryId.MessageId(tree.Life, name)}";
        unit.Create(notice, default, CreateMode.Persistent).Delete(notice, -1);
    }

    protected override bool IsWanted(string name) => false;

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes)
    {
        // There is no state to begin with.
    }

    protected override void TakeIn(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        if (type == WatchEventType.NodeCreated && name.StartsWith(Prefix, StringComparison.Ordinal))
        {
            Log.Append(new QueueEvent(QueueEventType.DeadLettered, queue) { MessageId = name[Prefix.Length..] });
        }
    }

    protected override TimeSpan? TellWhatIsDue() => null;
}
