using LockService.ZooKeeper;

namespace LockService.Node.Tree;

/// <summary>
/// The nodes in memory. Changes take effect at once; those since the last <see cref="Settle"/> can be taken back, which is how a transaction is
/// all or nothing. Used by one thread at a time.
/// </summary>
internal sealed class DataTree
{
    private readonly Dictionary<string, TreeNode> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TreeNode>.AlternateLookup<ReadOnlySpan<char>> _byText;
    private readonly Dictionary<long, HashSet<TreeNode>> _ephemerals = [];
    private readonly HashSet<TreeNode> _ending = [];
    private readonly List<TreeEdit> _edits = [];
    private readonly List<TreeNode> _touched = [];
    private readonly QuotaSums _sums;
    private long _lastKey;

    internal DataTree()
    {
        _byText = _nodes.GetAlternateLookup<ReadOnlySpan<char>>();
        _sums = new QuotaSums(this);
        Root = Load(new TreeNode(1, "/", null) { Data = [] });
    }

    internal TreeNode Root { get; private set; }

    /// <summary>The number of nodes, the root included.</summary>
    internal int Count => _nodes.Count;

    /// <summary>What all nodes take in memory, about.</summary>
    internal long Bytes { get; private set; }

    /// <summary>What was changed since the last <see cref="Settle"/>, in its order.</summary>
    internal IReadOnlyList<TreeEdit> Edits => _edits;

    /// <summary>The containers and the nodes with a time to live.</summary>
    internal IReadOnlyCollection<TreeNode> Ending => _ending;

    /// <summary>All nodes as they are now, in any order.</summary>
    internal IReadOnlyCollection<TreeNode> All => _nodes.Values;

    /// <summary>All nodes as they are now, each after its parent.</summary>
    internal IEnumerable<TreeNode> ParentsFirst => _nodes.Values.OrderBy(node => node.Key);

    /// <summary>Null if there is no such node. An empty path is the root, as it is for ZooKeeper.</summary>
    internal TreeNode? Find(ReadOnlySpan<char> path) =>
        path.IsEmpty ? Root
        : _byText.TryGetValue(path, out TreeNode? node) ? node
        : null;

    /// <summary>The ephemeral nodes of a session.</summary>
    internal IReadOnlyCollection<TreeNode> EphemeralsOf(long session) =>
        _ephemerals.TryGetValue(session, out HashSet<TreeNode>? nodes) ? nodes : [];

    /// <summary>Adds a node as the store has it. Its parent must be there.</summary>
    internal TreeNode Load(TreeNode node)
    {
        if (node.Parent is null && Root is not null)
        {
            Bytes -= Root.Bytes;
        }

        if (node.Parent is null)
        {
            Root = node;
        }

        _lastKey = Math.Max(_lastKey, node.Key);
        Attach(node);
        return node;
    }

    /// <summary>Is called when all nodes are loaded.</summary>
    internal void Loaded() => _sums.CountAll();

    internal TreeNode Create(
        TreeNode parent,
        string path,
        byte[]? data,
        IReadOnlyList<Acl> acl,
        NodeKind kind,
        long owner,
        long zxid,
        long now
    )
    {
        var node = new TreeNode(++_lastKey, path, parent)
        {
            Data = data,
            Acl = acl,
            Kind = kind,
            Owner = owner,
            CreatedZxid = zxid,
            ModifiedZxid = zxid,
            ChildrenZxid = zxid,
            CreatedAt = now,
            ModifiedAt = now,
        };
        _edits.Add(new TreeEdit(EditKind.Created, node, parent.ChildrenZxid));
        parent.Creations = unchecked(parent.Creations + 1);
        parent.ChildrenZxid = zxid;
        Attach(node);
        Touch(node);
        Touch(parent);
        return node;
    }

    /// <summary>Deletes a node that has no children.</summary>
    internal void Delete(TreeNode node, long zxid)
    {
        TreeNode parent = node.Parent!;
        _edits.Add(new TreeEdit(EditKind.Deleted, node, parent.ChildrenZxid));
        parent.ChildrenZxid = zxid;
        Detach(node);
        Touch(node);
        Touch(parent);
    }

    internal void SetData(TreeNode node, byte[]? data, long zxid, long now)
    {
        _edits.Add(new TreeEdit(EditKind.DataSet, node, node.ModifiedZxid, node.ModifiedAt, node.Version, node.Data));
        Replace(node, data, unchecked(node.Version + 1), zxid, now);
    }

    internal void SetAcl(TreeNode node, IReadOnlyList<Acl> acl)
    {
        node.Acl = acl;
        node.AclVersion = unchecked(node.AclVersion + 1);
        Touch(node);
    }

    /// <summary>What was changed stays so.</summary>
    internal void Settle() => _edits.Clear();

    /// <summary>Undoes what was changed since the last <see cref="Settle"/>, the last change first.</summary>
    internal void TakeBack()
    {
        for (int i = _edits.Count - 1; i >= 0; i--)
        {
            TreeEdit edit = _edits[i];
            switch (edit.Kind)
            {
                case EditKind.Created:
                    Detach(edit.Node);
                    edit.Node.Parent!.Creations = unchecked(edit.Node.Parent.Creations - 1);
                    edit.Node.Parent.ChildrenZxid = edit.Zxid;
                    break;
                case EditKind.Deleted:
                    Attach(edit.Node);
                    edit.Node.Parent!.ChildrenZxid = edit.Zxid;
                    break;
                default:
                    Replace(edit.Node, edit.Data, edit.Version, edit.Zxid, edit.Time);
                    break;
            }
        }

        _edits.Clear();
    }

    /// <summary>Hands over each node of which the store does not have the present state. Nodes that came and went in between are left out.</summary>
    internal void TakeTouched(Action<TreeNode> take)
    {
        foreach (TreeNode node in _touched)
        {
            node.Touched = false;
            if (node.Exists || node.Stored)
            {
                take(node);
                node.Stored = node.Exists;
            }
        }

        _touched.Clear();
    }

    /// <summary>Has the store told of the node.</summary>
    internal void Touch(TreeNode node)
    {
        if (!node.Touched)
        {
            node.Touched = true;
            _touched.Add(node);
        }
    }

    /// <summary>Replaces data that the server itself keeps up to date: no client is told, and the store need not know.</summary>
    internal void Correct(TreeNode node, byte[] data)
    {
        Bytes += data.Length - (node.Data?.Length ?? 0);
        node.Data = data;
    }

    private void Replace(TreeNode node, byte[]? data, int version, long zxid, long time)
    {
        int more = (data?.Length ?? 0) - (node.Data?.Length ?? 0);
        Bytes += more;
        node.Data = data;
        _sums.Change(node.Path, 0, more);
        node.Version = version;
        node.ModifiedZxid = zxid;
        node.ModifiedAt = time;
        Touch(node);
    }

    private void Attach(TreeNode node)
    {
        _nodes[node.Path] = node;
        node.Exists = true;
        Bytes += node.Bytes;
        if (node.Parent is { } parent)
        {
            node.Previous = null;
            node.Next = parent.FirstChild;
            parent.FirstChild?.Previous = node;
            parent.FirstChild = node;
            parent.ChildCount++;
        }

        if (node.Kind == NodeKind.Ephemeral)
        {
            if (!_ephemerals.TryGetValue(node.Owner, out HashSet<TreeNode>? nodes))
            {
                _ephemerals.Add(node.Owner, nodes = []);
            }

            nodes.Add(node);
        }
        else if (node.Kind != NodeKind.Persistent)
        {
            _ending.Add(node);
        }

        _sums.Added(node);
    }

    private void Detach(TreeNode node)
    {
        _nodes.Remove(node.Path);
        node.Exists = false;
        Bytes -= node.Bytes;
        TreeNode parent = node.Parent!;
        if (node.Previous is null)
        {
            parent.FirstChild = node.Next;
        }
        else
        {
            node.Previous.Next = node.Next;
        }

        node.Next?.Previous = node.Previous;
        parent.ChildCount--;
        if (node.Kind == NodeKind.Ephemeral)
        {
            HashSet<TreeNode> nodes = _ephemerals[node.Owner];
            nodes.Remove(node);
            if (nodes.Count == 0)
            {
                _ephemerals.Remove(node.Owner);
            }
        }
        else if (node.Kind != NodeKind.Persistent)
        {
            _ending.Remove(node);
        }

        _sums.Removed(node);
    }
}

internal enum EditKind
{
    Created,
    Deleted,
    DataSet,
}

/// <summary>One change, with what it takes to undo it.</summary>
/// <param name="Kind">What was done.</param>
/// <param name="Node">To which node.</param>
/// <param name="Zxid">Before: of the node's data if that was set, otherwise of its parent's children.</param>
/// <param name="Time">When the data was set before.</param>
/// <param name="Version">Of the data before.</param>
/// <param name="Data">The data before.</param>
internal readonly record struct TreeEdit(EditKind Kind, TreeNode Node, long Zxid, long Time = 0, int Version = 0, byte[]? Data = null);
