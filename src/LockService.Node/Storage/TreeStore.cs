using System.Security.Cryptography;
using LockService.Node.Sessions;
using LockService.Node.Tree;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Storage;

/// <summary>
/// Keeps the tree and the sessions in a <see cref="DurableMap"/>: a record for each node and for each session, always with its whole present state.
/// </summary>
/// <param name="map">Null to keep nothing.</param>
internal class TreeStore(DurableMap? map) : IDisposable
{
    /// <summary>The record of the store itself. Nodes have positive keys, sessions negative ones.</summary>
    private const long OwnKey = 0;

    /// <summary>From here on keys are those of the ballast; the last one is the probe's.</summary>
    private const long BallastKey = long.MinValue;

    /// <summary>Each has room for some tens of sessions.</summary>
    private const int BallastRecords = 64;

    private static readonly byte[] s_ballast = new byte[4000];

    private readonly HashSet<long> _ballast = [];
    private readonly JuteWriter _entry = new();
    private byte[] _secret = RandomNumberGenerator.GetBytes(32);
    private long _epoch;

    /// <summary>
    /// Whether nothing may be written that makes the store larger. New sessions may still be, since without one nobody could delete anything: they take
    /// the place of some ballast.
    /// </summary>
    internal bool IsFull { get; private set; }

    /// <summary>Reads everything into an empty tree.</summary>
    /// <returns>
    /// The zxid from which to go on. It has a higher epoch than any that was given before: refused changes had zxids too, and left nothing here.
    /// </returns>
    internal long Load(DataTree tree, out byte[] secret, out IReadOnlyList<StoredSession> sessions)
    {
        var read = new List<StoredSession>();
        long epoch = 0;
        foreach ((long key, byte[] record) in ReadAll())
        {
            var reader = new JuteReader(record);
            switch (key)
            {
                case OwnKey:
                    epoch = reader.ReadLong();
                    _secret = reader.ReadBuffer();
                    break;
                case <= BallastKey + BallastRecords:
                    _ballast.Add(key);
                    break;
                case < 0:
                    read.Add(new StoredSession(key, reader.ReadLong(), TimeSpan.FromMilliseconds(reader.ReadLong()), reader.ReadBool()));
                    break;
                default:
                    TreeNode node = tree.Load(ReadNode(key, ref reader, tree));
                    node.Stored = true;
                    break;
            }
        }

        if (!tree.Root.Stored)
        {
            Seed(tree);
        }

        tree.Loaded();
        secret = _secret;
        sessions = read;
        return (epoch + 1) << 32;
    }

    /// <summary>Writes what has changed since the last call, if anything has. Returns when it is on the disk.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="StoreFullException">There is no room.</exception>
    internal void Commit(DataTree tree, SessionBook sessions, long zxid)
    {
        _entry.Clear();
        if (zxid >> 32 != _epoch)
        {
            _epoch = zxid >> 32;
            _entry.WriteLong(OwnKey);
            int record = _entry.BeginFrame();
            _entry.WriteLong(_epoch);
            _entry.WriteBuffer(_secret);
            _entry.EndFrame(record);
        }

        bool hasMore = sessions.WriteTouched(_entry);
        if (hasMore && IsFull && _ballast.Count > 0)
        {
            long key = _ballast.First();
            _ballast.Remove(key);
            _entry.WriteLong(key);
            _entry.WriteInt(-1);
        }

        tree.TakeTouched(Write);
        if (_entry.Length > 0)
        {
            Write(_entry.Written);
        }
    }

    /// <summary>Finds out whether the store may grow, by having it grow.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    internal void LookForRoom()
    {
        if (map is null)
        {
            return;
        }

        const long probe = BallastKey + BallastRecords;
        _entry.Clear();
        for (long key = BallastKey; key <= probe; key++)
        {
            if (!_ballast.Contains(key))
            {
                _entry.WriteLong(key);
                _entry.WriteBuffer(s_ballast);
            }
        }

        try
        {
            map.Commit(_entry.Written);
            _ballast.UnionWith(Enumerable.Range(0, BallastRecords).Select(i => BallastKey + i));
            IsFull = false;
        }
        catch (StoreFullException)
        {
            IsFull = true;
            return;
        }

        _entry.Clear();
        _entry.WriteLong(probe);
        _entry.WriteInt(-1);
        map.Commit(_entry.Written);
    }

    /// <summary>Closes the map.</summary>
    public void Dispose()
    {
        _entry.Dispose();
        map?.Dispose();
    }

    /// <inheritdoc cref="DurableMap.ReadAll"/>
    protected virtual IEnumerable<KeyValuePair<long, byte[]>> ReadAll() => map?.ReadAll() ?? [];

    /// <inheritdoc cref="DurableMap.Commit"/>
    protected virtual void Write(ReadOnlySpan<byte> entry) => map?.Commit(entry);

    /// <summary>The nodes that every ZooKeeper has.</summary>
    private static void Seed(DataTree tree)
    {
        tree.Touch(tree.Root);
        foreach ((long key, string path) in ((long, string)[])[(2, "/zookeeper"), (3, "/zookeeper/config"), (4, "/zookeeper/quota")])
        {
            TreeNode parent = tree.Find(path.AsSpan(0, path.LastIndexOf('/')))!;
            bool isConfig = path == "/zookeeper/config";
            IReadOnlyList<Acl> acl = isConfig ? [new Acl(Permissions.Read, "world", "anyone")] : Acl.Open;
            tree.Touch(
                tree.Load(
                    new TreeNode(key, path, parent)
                    {
                        Data = [],
                        Acl = acl,
                        AclVersion = isConfig ? -1 : 0,
                    }
                )
            );
        }
    }

    // ustring path, buffer data, bool open, [vector<ACL> acl], long czxid, mzxid, pzxid, ctime, mtime, int version, aversion, creations, kind, long owner
    private void Write(TreeNode node)
    {
        _entry.WriteLong(node.Key);
        if (!node.Exists)
        {
            _entry.WriteInt(-1);
            return;
        }

        int record = _entry.BeginFrame();
        _entry.WriteString(node.Path);
        _entry.WriteNullableBuffer(node.Data);
        bool isOpen = ReferenceEquals(node.Acl, Acl.Open);
        _entry.WriteBool(isOpen);
        if (!isOpen)
        {
            _entry.WriteAcl(node.Acl);
        }

        _entry.WriteLong(node.CreatedZxid);
        _entry.WriteLong(node.ModifiedZxid);
        _entry.WriteLong(node.ChildrenZxid);
        _entry.WriteLong(node.CreatedAt);
        _entry.WriteLong(node.ModifiedAt);
        _entry.WriteInt(node.Version);
        _entry.WriteInt(node.AclVersion);
        _entry.WriteInt(node.Creations);
        _entry.WriteInt((int)node.Kind);
        _entry.WriteLong(node.Owner);
        _entry.EndFrame(record);
    }

    /// <summary>A parent is created before its children, so that it has a lower key and is there already.</summary>
    private static TreeNode ReadNode(long key, ref JuteReader reader, DataTree tree)
    {
        string path = reader.ReadString();
        TreeNode? parent = path == "/" ? null : tree.Find(path.AsSpan(0, path.LastIndexOf('/')));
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
        return new TreeNode(key, path, parent)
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
            Creations = creations,
        };
    }
}

/// <summary>A session as the store has it; see <see cref="Connections.NodeSession"/>.</summary>
internal readonly record struct StoredSession(long Key, long Id, TimeSpan Timeout, bool IsLocal);
