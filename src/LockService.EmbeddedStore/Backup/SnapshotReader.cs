using System.Buffers.Binary;
using System.Text;
using LockService.EmbeddedStore.Tree;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Backup;

/// <summary>Reads a snapshot written by ZooKeeper or by <see cref="SnapshotWriter"/>, which documents the format.</summary>
/// <param name="file">The snapshot, positioned at its start.</param>
internal sealed class SnapshotReader(FileStream file)
{
    private const int MinAclBytes = 3 * sizeof(int);

    /// <summary>
    /// The znode that lists the servers of the ensemble. A backup omits its data. Otherwise, after a restore, clients that take their
    /// server list from this znode would connect to the old ensemble.
    /// </summary>
    internal const string ConfigPath = "/zookeeper/config";

    private readonly Adler32 _sum = new();
    private readonly Dictionary<long, IReadOnlyList<Acl>> _acls = new() { [-1] = Acl.Open };
    private byte[] _buffer = new byte[4096];
    private long _key;

    /// <summary>Loads the sessions and znodes into an empty state.</summary>
    /// <returns>The <c>dbid</c> field of the file header.</returns>
    /// <exception cref="InvalidDataException">The file is damaged or is not a snapshot.</exception>
    internal long ReadInto(ServerState state)
    {
        // int magic, int version, long dbid
        if (!Take(sizeof(int)).SequenceEqual(SnapshotWriter.Magic))
        {
            throw Damaged("is neither a backup nor a ZooKeeper snapshot");
        }

        Take(sizeof(int));
        long databaseId = ReadLong();
        for (int left = ReadCount(sizeof(long) + sizeof(int)); left > 0; left--)
        {
            state.Sessions[ReadLong()] = TimeSpan.FromMilliseconds(ReadInt());
        }

        for (int left = ReadCount(sizeof(long) + sizeof(int)); left > 0; left--)
        {
            _acls[ReadLong()] = ReadAcl();
        }

        for (string path = ReadString(); path != "/"; path = ReadString())
        {
            state.Tree.Load(ReadNode(path, state.Tree));
        }

        long sum = _sum.Value;
        if (ReadLong() != sum || ReadString() != "/")
        {
            throw Damaged("is damaged: it fails its checksum");
        }

        state.Tree.FinishLoading();
        return databaseId;
    }

    // SnapshotWriter.Write(TreeNode) lists the fields of a znode record.
    private TreeNode ReadNode(string path, DataTree tree)
    {
        int slash = path.LastIndexOf('/');
        TreeNode? parent = null;
        if (path.Length > 0)
        {
            if (slash < 0)
            {
                throw Damaged("is damaged: it contains a znode with an invalid path");
            }

            parent = tree.Find(path.AsSpan(0, slash)) ?? throw Damaged($"is damaged: it contains {path} but not its parent");
        }

        int length = ReadInt();
        byte[]? data = length < 0 ? null : Take(length).ToArray();
        var rest = new JuteReader(Take((7 * sizeof(long)) + (3 * sizeof(int))));
        long acl = rest.ReadLong();
        (long created, long modified, long createdAt, long modifiedAt) = (
            rest.ReadLong(),
            rest.ReadLong(),
            rest.ReadLong(),
            rest.ReadLong()
        );
        (int version, int creations, int aclVersion) = (rest.ReadInt(), rest.ReadInt(), rest.ReadInt());
        (NodeKind kind, long owner) = OwnerField.Read(rest.ReadLong());
        return new TreeNode(++_key, path[(slash + 1)..], parent)
        {
            Data = path == ConfigPath ? [] : data,
            Acl = _acls.GetValueOrDefault(acl) ?? throw Damaged($"is damaged: the ACL of {path} is missing"),
            Kind = kind,
            Owner = owner,
            CreatedZxid = created,
            ModifiedZxid = modified,
            CreatedAt = createdAt,
            ModifiedAt = modifiedAt,
            Version = version,
            ChildrenCreated = creations,
            AclVersion = aclVersion,
            ChildrenZxid = rest.ReadLong(),
        };
    }

    private IReadOnlyList<Acl> ReadAcl()
    {
        var acl = new Acl[ReadCount(MinAclBytes)];
        for (int i = 0; i < acl.Length; i++)
        {
            acl[i] = new Acl((Permissions)ReadInt(), ReadString(), ReadString());
        }

        return acl.SequenceEqual(Acl.Open) ? Acl.Open : acl;
    }

    private int ReadCount(int minItemBytes)
    {
        int count = ReadInt();
        if (count < 0 || count > file.Length / minItemBytes)
        {
            throw Damaged($"is damaged: it contains an invalid list length, {count}");
        }

        return count;
    }

    private string ReadString() => Encoding.UTF8.GetString(Take(ReadInt()));

    private int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)));

    private long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)));

    /// <summary>Reads bytes and adds them to the checksum. The result is valid until the next call.</summary>
    private ReadOnlySpan<byte> Take(int count)
    {
        if (count < 0 || count > file.Length - file.Position)
        {
            throw Damaged("is damaged or truncated");
        }

        if (_buffer.Length < count)
        {
            _buffer = new byte[Math.Max(count, 2 * _buffer.Length)];
        }

        Span<byte> taken = _buffer.AsSpan(0, count);
        file.ReadExactly(taken);
        _sum.Add(taken);
        return taken;
    }

    private InvalidDataException Damaged(string problem) => new($"{file.Name} {problem}.");
}
