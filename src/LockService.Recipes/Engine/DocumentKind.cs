using System.Text;
using System.Text.Json.Serialization.Metadata;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Engine;

/// <summary>What the documents of one kind hold, and what is recorded of their changes.</summary>
/// <typeparam name="T">The content; null means that there is no document.</typeparam>
/// <typeparam name="TOutcome">What a change tells its caller. With a key it is recorded, and told again.</typeparam>
/// <param name="Name">The name of the node above them.</param>
/// <param name="Read">Reads a content from a node's data; null if the data is something else.</param>
/// <param name="Write">Writes a content that is not null; never as no data.</param>
/// <param name="Outcomes">How outcomes are written.</param>
internal sealed record DocumentKind<T, TOutcome>(
    string Name,
    Func<ReadOnlyMemory<byte>, T> Read,
    Func<T, ReadOnlyMemory<byte>> Write,
    JsonTypeInfo<TOutcome> Outcomes
)
{
    /// <summary>Whether a content means that there is no document. Its node then goes when no instance can know it any more. Default: null does.</summary>
    internal Func<T, bool> IsVacant { get; init; } = static content => content is null;

    /// <summary>How many documents are read with one request, at most. Default: as many as are wanted, since they are small.</summary>
    internal int ReadAtOnce { get; init; } = int.MaxValue;

    /// <summary>
    /// Whether a content says no more than that there is no document, so that it is removed, at the latest when room is short: told the content and the shared
    /// time (<see cref="SharedClock"/>), and the wall clock's. Default: none does.
    /// </summary>
    internal Func<T, long, long, bool>? IsOver { get; init; }

    /// <summary>What comes and goes with a content; null for nothing. Such a document leaves no node behind when it is removed.</summary>
    internal DependentNodes<T>? Dependents { get; init; }

    /// <summary>The data of the node above them.</summary>
    internal byte[] Mark { get; } = Encoding.ASCII.GetBytes(Name);

    /// <summary>Makes the node above a document; it is never removed, so that doing it twice is no harm.</summary>
    internal Task<bool> EnsureParentAsync(ZooKeeperClient client, string path, CancellationToken cancellation) =>
        NodeTree.EnsureAsync(client, path[..path.LastIndexOf('/')], Mark, cancellation);

    /// <summary>The nodes on which a change of a document is built.</summary>
    internal string[] NodesOf(string path) => IsOver is null ? [path] : [path, path[..path.LastIndexOf('/')]];

    /// <summary>Whether there is a node for a content.</summary>
    internal bool HasNode(T content) => Dependents is null ? content is not null : !IsVacant(content);

    /// <summary>Adds the change of a document to another content, or to none, on condition that nobody else has changed it.</summary>
    internal void AddChangeTo(AtomicWrite unit, string path, DocumentNode<T> before, T after)
    {
        if (Dependents is null)
        {
            before.AddChangeTo(unit, after is null ? default : Write(after), path);
        }
        else if (!HasNode(after))
        {
            Dependents.AddTo(unit, path, before.Content, after);
            before.AddRemovalTo(unit, path);
        }
        else
        {
            _ = before.Version is { } version
                ? unit.SetData(path, Write(after), version)
                : unit.Create(path, Write(after), CreateMode.Persistent);
            Dependents.AddTo(unit, path, before.Content, after);
        }
    }

    /// <summary>The document after that write.</summary>
    internal DocumentNode<T> After(DocumentNode<T> before, T after, CommitResult written) =>
        Dependents is null ? before.After(after, written)
        : !HasNode(after) ? default
        : new(Dependents.Settle(after, written.Zxid), before.Version + 1 ?? 0, written.Zxid, written.CommittedAtMs);

    /// <summary>Takes in what was read of <see cref="NodesOf"/>.</summary>
    /// <exception cref="WrongKindException">The node is no document of this kind.</exception>
    internal DocumentNode<T> Parse(IReadOnlyList<NodeData?> nodes) =>
        Parse(nodes[0]) with
        {
            Life = nodes.Count > 1 ? nodes[1]?.Stat.Version : null,
        };

    /// <returns>Null if the node is no document of this kind.</returns>
    internal DocumentNode<T>? TryParse(NodeData? node)
    {
        if (node is null)
        {
            return default(DocumentNode<T>);
        }

        T content = node.Data.IsEmpty ? default! : Read(node.Data);
        return (node.Stat.ChildCount > 0 && Dependents is null) || (content is null && !node.Data.IsEmpty)
            ? null
            : new DocumentNode<T>(
                Dependents is null ? content : Dependents.Settle(content, node.Stat.ModifiedZxid),
                node.Stat.Version,
                node.Stat.ModifiedZxid,
                node.Stat.ModifiedAt
            );
    }

    /// <exception cref="WrongKindException">The node is no document of this kind.</exception>
    internal DocumentNode<T> Parse(NodeData? node) =>
        TryParse(node)
        ?? throw new WrongKindException($"The node at this name is none of the {Name}: its data is something else, or it has children.");
}
