using System.Security.Cryptography;
using System.Text;
using LockService.EmbeddedStore.Sessions;
using LockService.EmbeddedStore.Tree;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Storage;

/// <summary>
/// Persists the tree and the sessions in a <see cref="DurableMap"/>, as one record with the full state of each znode or session.
/// </summary>
/// <remarks>
/// <para>
/// Znodes have positive keys and sessions negative keys. Key 0 holds the epoch and the secret from which session passwords derive.
/// </para>
/// <para>
/// <b>Fencing tokens never decrease.</b> Tokens are zxids, whose upper 32 bits are the epoch. Each start increments the stored epoch, and
/// flushes that commit to both the database and the <see cref="ControlFile"/> before any response is sent. If the database later loses that
/// commit, the control file reveals the loss, and the store refuses to start. If the database loses only later commits, it still has the
/// current epoch, so the next start uses a higher epoch than any zxid issued so far.
/// </para>
/// <para>Not thread-safe. The simulation overrides the two virtual methods to keep the records in memory.</para>
/// </remarks>
/// <param name="map">The map, or null to persist nothing.</param>
internal class TreeStore(DurableMap? map) : IDisposable
{
    private const long MetadataKey = 0;

    private readonly JuteWriter _batch = new();
    private byte[] _secret = RandomNumberGenerator.GetBytes(32);
    private char[] _pathBuffer = [];
    private long _epoch;

    /// <inheritdoc cref="DurableMap.IsFull"/>
    internal bool IsFull => map is { IsFull: true };

    /// <summary>Loads all records into an empty tree.</summary>
    /// <returns>The zxid at which the next epoch starts.</returns>
    /// <exception cref="StoreDamagedException">The stored data is damaged. The tree must be discarded.</exception>
    internal long Load(DataTree tree, out byte[] secret, out IReadOnlyList<StoredSession> sessions)
    {
        var storedSessions = new List<StoredSession>();
        long epoch = 0;
        ReadAll(
            (key, record) =>
            {
                var reader = new JuteReader(record);
                switch (key)
                {
                    case MetadataKey:
                        epoch = reader.ReadLong();
                        _secret = reader.ReadBuffer();
                        break;
                    case < 0:
                        storedSessions.Add(ReadSession(key, ref reader));
                        break;
                    default:
                        TreeNode node = tree.Load(ReadNode(key, ref reader, tree));
                        node.IsStored = true;
                        break;
                }
            }
        );

        if (!tree.Root.IsStored)
        {
            Seed(tree);
        }

        tree.FinishLoading();
        secret = _secret;
        sessions = storedSessions;
        return (epoch + 1) << 32;
    }

    /// <summary>Stores all changes since the last call as one batch, and returns when the batch is durable.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    internal void Commit(DataTree tree, SessionTracker sessions, long zxid)
    {
        _batch.Clear();
        bool startsEpoch = zxid >> 32 != _epoch;
        if (startsEpoch)
        {
            _epoch = zxid >> 32;
            _batch.WriteLong(MetadataKey);
            int record = _batch.BeginFrame();
            _batch.WriteLong(_epoch);
            _batch.WriteBuffer(_secret);
            _batch.EndFrame(record);
        }

        sessions.WriteChanges(_batch);
        tree.DrainDirty(Write);
        if (_batch.Length > 0)
        {
            Write(_batch.Written);
        }

        if (startsEpoch)
        {
            map?.FlushControlFile();
        }
    }

    /// <inheritdoc cref="DurableMap.RefreshDiskState"/>
    internal void CheckSpace() => map?.RefreshDiskState();

    /// <summary>Closes the map.</summary>
    public void Dispose()
    {
        _batch.Dispose();
        map?.Dispose();
    }

    /// <inheritdoc cref="DurableMap.Load"/>
    protected virtual void ReadAll(RecordVisitor visitor) => map?.Load(visitor);

    /// <inheritdoc cref="DurableMap.Commit"/>
    protected virtual void Write(ReadOnlySpan<byte> batch) => map?.Commit(batch);

    private static StoredSession ReadSession(long key, ref JuteReader reader) =>
        new(key, reader.ReadLong(), TimeSpan.FromMilliseconds(reader.ReadLong()), reader.ReadBool());

    /// <summary>Creates the built-in znodes of a new store.</summary>
    private static void Seed(DataTree tree)
    {
        tree.MarkDirty(tree.Root);
        foreach ((long key, string path) in ((long, string)[])[(2, "/zookeeper"), (3, "/zookeeper/config"), (4, "/zookeeper/quota")])
        {
            TreeNode parent = tree.Find(path.AsSpan(0, path.LastIndexOf('/')))!;
            bool isConfig = path == "/zookeeper/config";
            IReadOnlyList<Acl> acl = isConfig ? [new Acl(Permissions.Read, "world", "anyone")] : Acl.Open;
            tree.MarkDirty(
                tree.Load(
                    new TreeNode(key, TreeNode.NameOf(path).ToString(), parent)
                    {
                        Data = [],
                        Acl = acl,
                        AclVersion = isConfig ? -1 : 0,
                    }
                )
            );
        }
    }

    // ustring path, buffer data, bool open, [vector<ACL> acl], long czxid, mzxid, pzxid, ctime, mtime, int version, aversion, creations,
    // kind, long owner
    private void Write(TreeNode node)
    {
        _batch.WriteLong(node.Key);
        if (!node.Exists)
        {
            _batch.WriteInt(-1);
            return;
        }

        int record = _batch.BeginFrame();
        _batch.WriteString(node.Path);
        _batch.WriteNullableBuffer(node.Data);
        bool isOpen = ReferenceEquals(node.Acl, Acl.Open);
        _batch.WriteBool(isOpen);
        if (!isOpen)
        {
            _batch.WriteAcl(node.Acl);
        }

        _batch.WriteLong(node.CreatedZxid);
        _batch.WriteLong(node.ModifiedZxid);
        _batch.WriteLong(node.ChildrenZxid);
        _batch.WriteLong(node.CreatedAt);
        _batch.WriteLong(node.ModifiedAt);
        _batch.WriteInt(node.Version);
        _batch.WriteInt(node.AclVersion);
        _batch.WriteInt(node.ChildrenCreated);
        _batch.WriteInt((int)node.Kind);
        _batch.WriteLong(node.Owner);
        _batch.EndFrame(record);
    }

    /// <summary>
    /// Decodes a path into a reused buffer, which avoids allocating a string for each of millions of znodes at start-up. The result is
    /// valid until the next call.
    /// </summary>
    private ReadOnlySpan<char> ReadPath(ref JuteReader reader)
    {
        ReadOnlySpan<byte> utf8 = reader.ReadSpan();
        if (_pathBuffer.Length < utf8.Length)
        {
            _pathBuffer = new char[2 * utf8.Length];
        }

        return _pathBuffer.AsSpan(0, Encoding.UTF8.GetChars(utf8, _pathBuffer));
    }

    /// <summary>Decodes a znode. Its parent is already loaded, because a parent is created first and so has a lower key.</summary>
    private TreeNode ReadNode(long key, ref JuteReader reader, DataTree tree)
    {
        ReadOnlySpan<char> path = ReadPath(ref reader);
        TreeNode? parent = path is "/" ? null : tree.Find(path[..path.LastIndexOf('/')]);
        byte[]? data = reader.ReadNullableBuffer();
        IReadOnlyList<Acl> acl = reader.ReadBool() ? Acl.Open : reader.ReadAcl();
        (long created, long modified, long children, long createdAt, long modifiedAt) = (
            reader.ReadLong(),
            reader.ReadLong(),
            reader.ReadLong(),
            reader.ReadLong(),
            reader.ReadLong()
        );
        (int version, int aclVersion, int creations, var kind) = (
            reader.ReadInt(),
            reader.ReadInt(),
            reader.ReadInt(),
            (NodeKind)reader.ReadInt()
        );
        return new TreeNode(key, TreeNode.NameOf(path).ToString(), parent)
        {
            Data = data,
            Acl = acl,
            Kind = kind,
            Owner = reader.ReadLong(),
            CreatedZxid = created,
            ModifiedZxid = modified,
            ChildrenZxid = children,
            CreatedAt = createdAt,
            ModifiedAt = modifiedAt,
            Version = version,
            AclVersion = aclVersion,
            ChildrenCreated = creations,
        };
    }
}
