using LockService.Store;
using LockService.Store.Commit;

namespace LockService.Recipes.Queues.Storage;

/// <summary>
/// The znode paths of one incarnation of a queue, that is, one lifetime from its creation to its deletion. A queue that is deleted and
/// re-created gets a new random incarnation id and therefore new paths, so a delayed write for the old queue cannot change the new queue.
/// </summary>
/// <param name="Root">The service's root.</param>
/// <param name="Incarnation">16 random hexadecimal digits.</param>
internal readonly record struct QueueTree(string Root, string Name, string Incarnation)
{
    internal const int IncarnationLength = 16;

    private const string BacklogsName = "backlogs";

    private static readonly string[] s_folders = [.. Enum.GetNames<QueueFolder>().Select(name => name.ToLowerInvariant())];

    /// <summary>The znode that maps the queue's name to its incarnation. The queue exists as long as this znode does.</summary>
    internal string Pointer => $"{Pointers(Root)}/{ResourceName.ToNode(Name)}";

    internal string Backlog => $"{Root}/{BacklogsName}/{Incarnation}";

    /// <summary>
    /// The znode with the <see cref="TailRecord"/>. It is deleted together with the pointer, so a write that checks it fails once the queue
    /// is deleted.
    /// </summary>
    internal string Tail => $"{Backlog}/tail";

    /// <summary>
    /// The znode that is written whenever a message becomes ready again, for example after a nack. Instances with waiting consumers watch
    /// it.
    /// </summary>
    internal string Returns => $"{Backlog}/returns";

    /// <summary>The parent znode of the queue's deduplication keys; see <see cref="Deduplication"/>.</summary>
    internal string Keys => $"{Backlog}/keys";

    /// <summary>
    /// The parent of the znodes of blocked message groups (see <see cref="Group"/>). It is created when the first group is blocked.
    /// </summary>
    internal string Groups => $"{Backlog}/groups";

    /// <summary>
    /// The znode whose version rises by one with each pause and resume and with the queue's deletion, and by two with each change of
    /// <see cref="QueueSettings.MaxHold"/>. A write that grants or extends leases checks this version, and so fails if it rests on an
    /// outdated tail. Checking the tail's version instead would conflict with every enqueue. The <c>deliveries</c> directory doubles as
    /// this znode.
    /// </summary>
    internal string DeliveryRulesVersion => Folder(QueueFolder.Deliveries);

    /// <summary>
    /// The znode whose version counts the writes that enqueued a message with a priority above 0. Only such a message can overtake one that
    /// an instance has cached, so a write that leases from the cache checks this version and does not conflict with other enqueues. The
    /// <c>messages</c> directory doubles as this znode.
    /// </summary>
    internal string PriorityVersion => Folder(QueueFolder.Messages);

    /// <summary>
    /// The znode whose modification time is about that of the last acknowledgement. The <c>leased</c> directory doubles as this znode.
    /// </summary>
    internal string LastAck => Folder(QueueFolder.Leased);

    /// <summary>About the length of a <see cref="Node"/> path, for estimating the size of a write before it is built.</summary>
    internal int TypicalPathBytes => Root.Length + 96;

    /// <summary>Returns the paths of a new incarnation.</summary>
    internal static QueueTree New(string root, string name) => new(root, name, RandomSource.Hex(IncarnationLength));

    /// <summary>
    /// Whether a path is a directory two levels below a queue's <see cref="Backlog"/> znode: a segment such as <c>messages/0-3</c>, or a
    /// shard such as <c>keys/a7</c> or <c>groups/a7</c>.
    /// </summary>
    internal static bool IsSegment(string path)
    {
        const string backlogs = $"/{BacklogsName}/";
        int incarnation = path.LastIndexOf(backlogs, StringComparison.Ordinal) + backlogs.Length;
        return incarnation >= backlogs.Length && path.AsSpan(incarnation).Count('/') == 2;
    }

    internal static string Pointers(string root) => $"{root}/queues";

    internal static string Backlogs(string root) => $"{root}/{BacklogsName}";

    /// <summary>Parses the path of a delivery znode. The queue's name is not in the path and is left empty.</summary>
    internal static (QueueTree Tree, MessageName Name) OfDelivery(string root, string path)
    {
        string[] parts = path[(Backlogs(root).Length + 1)..].Split('/');
        return (new QueueTree(root, "", parts[0]), MessageName.Parse(parts[^1])!.Value);
    }

    /// <summary>Returns the incarnation that the data of the <see cref="Pointer"/> names; null if the data is unreadable.</summary>
    internal QueueTree? Follow(ReadOnlySpan<byte> pointerData)
    {
        string incarnation = System.Text.Encoding.ASCII.GetString(pointerData);
        return incarnation.Length == IncarnationLength && incarnation.All(char.IsAsciiHexDigit)
            ? this with
            {
                Incarnation = incarnation,
            }
            : null;
    }

    /// <summary>The error for a queue that lacks one of its fixed znodes. Retrying cannot help, so operations fail at once.</summary>
    internal UnreadableDataException Damaged(string missingPath) =>
        new(
            $"The queue's znode {missingPath} was deleted by another program. Delete {Pointer} and {Tail} in ZooKeeper to discard the queue."
        )
        {
            Znode = missingPath,
        };

    internal string Folder(QueueFolder folder) => $"{Backlog}/{s_folders[(int)folder]}";

    internal string Segment(QueueFolder folder, SegmentName segment) => $"{Backlog}/{s_folders[(int)folder]}/{segment}";

    /// <summary>The path of a message's znode in a folder. A delivery needs several of these, so it is formatted in one step.</summary>
    internal string Node(QueueFolder folder, MessageName name) =>
        $"{Root}/{BacklogsName}/{Incarnation}/{s_folders[(int)folder]}/{name.Segment}/{name}";

    internal string Message(MessageName name) => Node(QueueFolder.Messages, name);

    internal string Delivery(MessageName name) => Node(QueueFolder.Deliveries, name);

    /// <summary>The znode that exists while a message blocks this message's group. Its data is the blocking message's name.</summary>
    internal string Group(MessageName name) => $"{Groups}/{name.Group.AsSpan(0, 2)}/{name.Group}";

    /// <summary>The digest in the path of a <see cref="Group"/> znode; null for any other path below <see cref="Backlog"/>.</summary>
    internal string? ParseGroup(string path) => path[Backlog.Length..].Split('/') is ["", "groups", _, string group] ? group : null;

    /// <summary>Parses the path of a <see cref="Node"/>; null for any other path below <see cref="Backlog"/>.</summary>
    internal (QueueFolder Folder, MessageName Name)? ParseNode(string path)
    {
        if (path[Backlog.Length..].Split('/') is not ["", string folder, _, string node])
        {
            return null;
        }

        int index = Array.IndexOf(s_folders, folder);
        return index >= 0 && MessageName.Parse(node) is { } name ? ((QueueFolder)index, name) : null;
    }

    /// <summary>
    /// Starts a write that fails if the queue has been deleted. If the <see cref="TailRecord.DeliveryRulesVersion"/> that the caller has read is
    /// given, the write also fails if that version has changed since.
    /// </summary>
    internal AtomicWrite NewWrite(Action<CommitResult>? onLateCommit = null, int? rulesVersion = null) =>
        AddCheck(new AtomicWrite(Backlog) { OnLateCommit = onLateCommit }, rulesVersion);

    /// <summary>Adds the check of <see cref="NewWrite"/> to another write.</summary>
    internal AtomicWrite AddCheck(AtomicWrite write, int? rulesVersion) =>
        rulesVersion is { } version ? write.Check(DeliveryRulesVersion, version) : write.Check(Tail, -1);
}
