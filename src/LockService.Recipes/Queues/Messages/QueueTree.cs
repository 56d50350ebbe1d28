using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing;

/// <summary>The nodes of one queue, from its creation to its removal. One that is made again under the same name has another life, and no node in common.</summary>
/// <param name="Root">The service's root.</param>
/// <param name="Name">The queue's name.</param>
/// <param name="Life">16 random hexadecimal digits.</param>
internal readonly record struct QueueTree(string Root, string Name, string Life)
{
    internal const int LifeLength = 16;

    private static readonly string[] s_shelves = [.. Enum.GetNames<Shelf>().Select(name => name.ToLowerInvariant())];

    /// <summary>The node whose data is the life: while it exists, the queue does.</summary>
    internal string Pointer => $"{Pointers(Root)}/{ResourceName.ToNode(Name)}";

    internal string Backlog => $"{Backlogs(Root)}/{Life}";

    /// <summary>See <see cref="TailRecord"/>. Removed in the transaction that removes the pointer: every unit sets or checks it.</summary>
    internal string Tail => $"{Backlog}/tail";

    /// <summary>
    /// Set whenever a message becomes ready again, so that instances hear of it whose callers wait for messages, and by an instance that asks for its
    /// turn. Its version counts both. Its data is for how many milliseconds the instance that asks has had no message.
    /// </summary>
    internal string Returns => $"{Backlog}/returns";

    /// <summary>See <see cref="Deduplication"/>.</summary>
    internal string Keys => $"{Backlog}/keys";

    /// <summary>Has a node for each group that waits for one of its messages. Made with the first group.</summary>
    internal string Groups => $"{Backlog}/groups";

    /// <summary>
    /// The node whose version counts how often the queue was paused or resumed, as its tail does. So a unit can have that as its condition, which the
    /// tail's version cannot be: each enqueue changes it. A removal of the queue changes it, too.
    /// </summary>
    internal string Pauses => Shelf(Queueing.Shelf.Deliveries);

    /// <summary>The nodes of a queue that is about to be made.</summary>
    internal static QueueTree New(string root, string name) => new(root, name, Chance.Hex(LifeLength));

    /// <summary>Finds a queue by its name.</summary>
    /// <returns>Its nodes, and its tail as it was read; null if there is no such queue.</returns>
    internal static async Task<(QueueTree Tree, NodeData Tail)?> FindAsync(
        SharedReads reads,
        ZooKeeperClient client,
        string root,
        string name,
        bool latest,
        CancellationToken cancellation
    )
    {
        var pointer = new QueueTree(root, name, "");
        while (
            await reads.GetDataAsync(client, [pointer.Pointer], latest, cancellation).ConfigureAwait(false)
                is [{ Data.Length: LifeLength } life]
        )
        {
            QueueTree tree = pointer with { Life = System.Text.Encoding.ASCII.GetString(life.Data.Span) };
            if (await reads.GetDataAsync(client, [tree.Tail], latest: false, cancellation).ConfigureAwait(false) is [{ } tail])
            {
                return (tree, tail);
            }

            // Removed between the two reads: there may be another one by now.
        }

        return null;
    }

    /// <summary>Whether a path is that of a segment, or of a shard of keys or groups: what has nodes in it, two levels below a backlog.</summary>
    internal static bool IsSegment(string path)
    {
        const string backlogs = "/backlogs/";
        int life = path.LastIndexOf(backlogs, StringComparison.Ordinal) + backlogs.Length;
        return life >= backlogs.Length && path.AsSpan(life).Count('/') == 2;
    }

    internal static string Pointers(string root) => $"{root}/queues";

    internal static string Backlogs(string root) => $"{root}/backlogs";

    /// <summary>The queue and the message that a delivery's path belongs to. The queue's name is not part of it.</summary>
    internal static (QueueTree Tree, MessageName Name) OfDelivery(string root, string path)
    {
        string[] parts = path[(Backlogs(root).Length + 1)..].Split('/');
        return (new QueueTree(root, "", parts[0]), MessageName.Parse(parts[^1])!.Value);
    }

    internal string Shelf(Shelf shelf) => $"{Backlog}/{s_shelves[(int)shelf]}";

    internal string Segment(Shelf shelf, SegmentName segment) => $"{Backlog}/{s_shelves[(int)shelf]}/{segment}";

    internal string Node(Shelf shelf, MessageName name) => $"{Backlog}/{s_shelves[(int)shelf]}/{name.Segment}/{name}";

    internal string Message(MessageName name) => Node(Queueing.Shelf.Messages, name);

    internal string Delivery(MessageName name) => Node(Queueing.Shelf.Deliveries, name);

    /// <summary>The node that exists while a message's group waits for one of its messages; data = the name of that one.</summary>
    internal string Group(MessageName name) => $"{Groups}/{name.Group.AsSpan(0, 2)}/{name.Group}";

    /// <summary>A unit that is refused once the queue was removed; if a number of pauses is given, also if there was another one.</summary>
    internal AtomicWrite NewUnit(Action<CommitResult>? unclaimed = null, UnitNeed ifAdding = UnitNeed.New, int? pauses = null)
    {
        var unit = new AtomicWrite(Backlog) { Unclaimed = unclaimed, IfAdding = ifAdding };
        return pauses is { } count ? unit.Check(Pauses, count) : unit.Check(Tail, -1);
    }
}

/// <summary>The directories of a queue, which have these names in lower case. Each has segments, and nodes named like the messages in them.</summary>
internal enum Shelf
{
    /// <summary>The messages, with header and body; never changed.</summary>
    Messages,

    /// <summary>What became of a message since it was first leased or delayed, see <see cref="DeliveryRecord"/>. Stays until the message goes.</summary>
    Deliveries,

    /// <summary>Marks of the messages whose record says that they are ready again.</summary>
    Returned,

    /// <summary>Marks of the messages whose record says that they are delayed.</summary>
    Delayed,

    /// <summary>Marks of the messages whose record says that they are dead letters.</summary>
    Dead,
}
