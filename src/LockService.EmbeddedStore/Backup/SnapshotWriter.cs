using LockService.EmbeddedStore.Storage;
using LockService.EmbeddedStore.Tree;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Backup;

/// <summary>Writes a snapshot that ZooKeeper 3.5 and later can load.</summary>
/// <remarks>
/// ZooKeeper appends a tree digest since 3.6 and the last zxid since 3.9. Both are optional and are omitted here. ZooKeeper then takes the
/// zxid from the file name.
/// </remarks>
/// <param name="sessionMask">A value that is XORed into every session id, to give the sessions new ids. 0 keeps the ids.</param>
internal sealed class SnapshotWriter(Stream output, long sessionMask) : IDisposable
{
    /// <summary>The <c>dbid</c> in every snapshot that ZooKeeper itself writes.</summary>
    internal const long NoDatabaseId = -1;

    private const int Version = 2;
    private const int FlushedBytes = 64 * 1024;

    /// <summary>The predefined id of the open ACL. It does not appear in the snapshot's ACL table.</summary>
    private const long OpenAcl = -1;

    private static readonly EqualityComparer<IReadOnlyList<Acl>> s_sameEntries = EqualityComparer<IReadOnlyList<Acl>>.Create(
        (acl, other) => acl!.SequenceEqual(other!),
        list => list.Aggregate(0, HashCode.Combine)
    );

    private readonly JuteWriter _bytes = new();
    private readonly Adler32 _sum = new();

    /// <summary>The id of each distinct ACL. ZooKeeper requires that equal ACLs share one id.</summary>
    private readonly Dictionary<IReadOnlyList<Acl>, long> _acls = new(s_sameEntries) { [Acl.Open] = OpenAcl };

    internal static ReadOnlySpan<byte> Magic => "ZKSN"u8;

    /// <summary>Writes a snapshot to a temporary file and renames it when it is complete.</summary>
    internal static void WriteFile(ServerState state, string path, string unfinished, long databaseId, long sessionMask = 0)
    {
        File.Delete(unfinished);
        using (FileStream file = PrivateFiles.Create(unfinished))
        using (var writer = new SnapshotWriter(file, sessionMask))
        {
            writer.Write(state, databaseId);
        }

        PrivateFiles.Publish(unfinished, path);
    }

    // int magic, int version, long dbid; map<long session, int timeout>; map<long number, vector<ACL>>; znodes; ustring "/"; long sum,
    // ustring "/"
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

        // "/" marks the end of the znodes. The root is written with the empty path.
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
        _bytes.WriteInt(node.ChildrenCreated);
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
