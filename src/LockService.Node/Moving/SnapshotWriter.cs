using LockService.Node.Storage;
using LockService.Node.Tree;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Moving;

/// <summary>Writes a snapshot from which servers of ZooKeeper 3.5 and later start.</summary>
/// <remarks>
/// Servers since 3.6 add a digest of the nodes, and since 3.9 the last transaction. Both may be missing: the name of the file tells the transaction.
/// </remarks>
/// <param name="output">Gets the snapshot.</param>
/// <param name="sessionMask">The bits that are flipped in the id of each session.</param>
internal sealed class SnapshotWriter(Stream output, long sessionMask) : IDisposable
{
    /// <summary>The <c>dbid</c> that servers write.</summary>
    internal const long NoDatabaseId = -1;

    private const int Version = 2;
    private const int FlushedBytes = 64 * 1024;

    /// <summary>The list that is open to all has this number, and is not among the lists that are written.</summary>
    private const long OpenAcl = -1;

    private static readonly EqualityComparer<IReadOnlyList<Acl>> s_sameEntries = EqualityComparer<IReadOnlyList<Acl>>.Create(
        (one, other) => one!.SequenceEqual(other!),
        list => list.Aggregate(0, HashCode.Combine)
    );

    private readonly JuteWriter _bytes = new();
    private readonly Adler32 _sum = new();

    /// <summary>The numbers of the access control lists. Servers expect that no two of them are equal.</summary>
    private readonly Dictionary<IReadOnlyList<Acl>, long> _acls = new(s_sameEntries) { [Acl.Open] = OpenAcl };

    internal static ReadOnlySpan<byte> Magic => "ZKSN"u8;

    /// <summary>Writes a file, which has another name until it is complete.</summary>
    internal static void WriteFile(ServerState state, string path, string unfinished, long databaseId, long sessionMask = 0)
    {
        File.Delete(unfinished);
        using (FileStream file = PrivateFiles.Create(unfinished))
        using (var writer = new SnapshotWriter(file, sessionMask))
        {
            writer.Write(state, databaseId);
        }

        PrivateFiles.Finish(unfinished, path);
    }

    // int magic, int version, long dbid; map<long session, int timeout>; map<long number, vector<ACL>>; nodes; ustring "/"; long sum, ustring "/"
    private void Write(ServerState state, long databaseId)
    {
        _bytes.WriteRaw(Magic);
        _bytes.WriteInt(Version);
        _bytes.WriteLong(databaseId);
        _bytes.WriteInt(state.Sessions.Count);
        foreach ((long session, TimeSpan timeout) in state.Sessions)
        {
            _bytes.WriteLong(session ^ sessionMask);
            _bytes.WriteInt((int)timeout.TotalMilliseconds);
        }

        TreeNode[] nodes = [.. state.Tree.ParentsFirst];
        WriteAcls(nodes);
        foreach (TreeNode node in nodes)
        {
            Write(node);
            if (_bytes.Length > FlushedBytes)
            {
                Flush();
            }
        }

        // The root itself has the path "".
        _bytes.WriteString("/");
        Flush();
        _bytes.WriteLong(_sum.Value);
        _bytes.WriteString("/");
        Flush();
    }

    public void Dispose() => _bytes.Dispose();

    private void WriteAcls(TreeNode[] nodes)
    {
        foreach (TreeNode node in nodes)
        {
            _acls.TryAdd(node.Acl, _acls.Count);
        }

        _bytes.WriteInt(_acls.Count - 1);
        foreach ((IReadOnlyList<Acl> acl, long number) in _acls.Where(entry => entry.Value != OpenAcl))
        {
            _bytes.WriteLong(number);
            _bytes.WriteAcl(acl);
        }
    }

    // ustring path, buffer data, long acl, long czxid, mzxid, ctime, mtime, int version, cversion, aversion, long ephemeralOwner, pzxid
    private void Write(TreeNode node)
    {
        _bytes.WriteString(node.Parent is null ? "" : node.Path);
        _bytes.WriteNullableBuffer(node.Data);
        _bytes.WriteLong(_acls[node.Acl]);
        _bytes.WriteLong(node.CreatedZxid);
        _bytes.WriteLong(node.ModifiedZxid);
        _bytes.WriteLong(node.CreatedAt);
        _bytes.WriteLong(node.ModifiedAt);
        _bytes.WriteInt(node.Version);
        _bytes.WriteInt(node.Creations);
        _bytes.WriteInt(node.AclVersion);
        _bytes.WriteLong(OwnerField.Of(node) ^ (node.Kind == NodeKind.Ephemeral ? sessionMask : 0));
        _bytes.WriteLong(node.ChildrenZxid);
    }

    private void Flush()
    {
        _sum.Add(_bytes.Written);
        output.Write(_bytes.Written);
        _bytes.Clear();
    }
}
