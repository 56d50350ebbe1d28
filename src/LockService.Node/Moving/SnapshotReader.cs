using System.Buffers.Binary;
using System.Text;
using LockService.Node.Tree;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Moving;

/// <summary>Reads what <see cref="SnapshotWriter"/> and the servers of ZooKeeper write.</summary>
/// <param name="file">At its beginning.</param>
internal sealed class SnapshotReader(FileStream file)
{
    private const int SmallestAcl = 3 * sizeof(int);

    /// <summary>The members of an ensemble, which the embedded store does not have. Clients that follow it would go to them.</summary>
    internal const string Members = "/zookeeper/config";

    private readonly Adler32 _sum = new();
    private readonly Dictionary<long, IReadOnlyList<Acl>> _acls = new() { [-1] = Acl.Open };
    private byte[] _buffer = new byte[4096];
    private long _key;

    /// <summary>Adds everything to a state that has nothing yet.</summary>
    /// <returns>Its <c>dbid</c>.</returns>
    /// <exception cref="InvalidDataException">This is no snapshot, or a damaged one.</exception>
    internal long ReadInto(ServerState state)
    {
        // int magic, int version, long dbid
        if (!Take(sizeof(int)).SequenceEqual(SnapshotWriter.Magic))
        {
            throw Damaged("is neither a backup nor a snapshot of ZooKeeper");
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
        return ReadLong() == sum ? databaseId : throw Damaged("is damaged: its checksum is another one");
    }

    // See SnapshotWriter.Write.
    private TreeNode ReadNode(string path, DataTree tree)
    {
        int slash = path.LastIndexOf('/');
        TreeNode? parent =
            path.Length == 0 ? null
            : slash < 0 ? throw Damaged("is damaged: it has a node without a path")
            : tree.Find(path.AsSpan(0, slash)) ?? throw Damaged($"has {path}, but not its parent");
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
        return new TreeNode(++_key, parent is null ? "/" : path, parent)
        {
            Data = path == Members ? [] : data,
            Acl = _acls.GetValueOrDefault(acl) ?? throw Damaged($"lacks the access control list of {path}"),
            Kind = kind,
            Owner = owner,
            CreatedZxid = created,
            ModifiedZxid = modified,
            CreatedAt = createdAt,
            ModifiedAt = modifiedAt,
            Version = version,
            Creations = creations,
            AclVersion = aclVersion,
            ChildrenZxid = rest.ReadLong(),
        };
    }

    private IReadOnlyList<Acl> ReadAcl()
    {
        var acl = new Acl[ReadCount(SmallestAcl)];
        for (int i = 0; i < acl.Length; i++)
        {
            acl[i] = new Acl((Permissions)ReadInt(), ReadString(), ReadString());
        }

        return acl.SequenceEqual(Acl.Open) ? Acl.Open : acl;
    }

    private int ReadCount(int smallestItem)
    {
        int count = ReadInt();
        return count >= 0 && count <= file.Length / smallestItem ? count : throw Damaged($"is damaged: it has a list of {count} items");
    }

    private string ReadString() => Encoding.UTF8.GetString(Take(ReadInt()));

    private int ReadInt() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)));

    private long ReadLong() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)));

    /// <summary>The next bytes, until the next call.</summary>
    private ReadOnlySpan<byte> Take(int count)
    {
        if (count < 0 || count > file.Length - file.Position)
        {
            throw Damaged("is damaged, or was not written to its end");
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

    private InvalidDataException Damaged(string how) => new($"{file.Name} {how}.");
}
