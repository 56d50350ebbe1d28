using LockService.Node.Requests;
using LockService.Node.Tree;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Moving;

/// <summary>Carries out the transactions of a server's log on what its snapshot has.</summary>
/// <remarks>
/// A snapshot is written while transactions go on, so that it may have a part of those that came after its beginning. The log has them too, and says
/// of each what is there afterwards, not what changes. So it does no harm to carry them out again, in their order, and without any check.
/// </remarks>
internal sealed class LogReplay(ServerState state)
{
    private const OpCode CreateSession = (OpCode)(-10);
    private const OpCode DeleteContainer = (OpCode)20;

    /// <summary>Carries out a transaction that is newer than <see cref="ServerState.Zxid"/>.</summary>
    internal void Apply(ReadOnlySpan<byte> entry)
    {
        // TxnHeader: long clientId, int cxid, long zxid, long time, int type; then the record of that type, and since 3.6 a digest
        var reader = new JuteReader(entry);
        long session = reader.ReadLong();
        reader.ReadInt();
        var header = new Header(session, reader.ReadLong(), reader.ReadLong());
        if (header.Zxid > state.Zxid)
        {
            // Transactions are numbered without gaps, from 1 in each epoch.
            if (header.Zxid != state.Zxid + 1 && (uint)header.Zxid != 1)
            {
                throw new InvalidDataException(
                    $"The transactions between {state.Zxid:x} and {header.Zxid:x} are missing. Take all logs, or the files of another server."
                );
            }

            Carry((OpCode)reader.ReadInt(), header, ref reader);
            state.Tree.Settle();
            (state.Zxid, state.ChangedAt) = (header.Zxid, header.Time);
        }
    }

    private void Carry(OpCode op, Header header, ref JuteReader reader)
    {
        switch (op)
        {
            case OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl:
                Create(op, header, ref reader);
                break;
            case OpCode.Delete or DeleteContainer:
                Delete(state.Tree.Find(reader.ReadString()), header.Zxid);
                break;
            case OpCode.SetData or OpCode.Reconfig:
                SetData(header, ref reader);
                break;
            case OpCode.SetAcl:
                SetAcl(ref reader);
                break;
            case OpCode.Multi:
                CarryTransaction(header, ref reader);
                break;
            case CreateSession:
                state.Sessions[header.Session] = TimeSpan.FromMilliseconds(reader.ReadInt());
                break;
            case OpCode.CloseSession:
                Array.ForEach([.. state.Tree.EphemeralsOf(header.Session)], node => Delete(node, header.Zxid));
                state.Sessions.Remove(header.Session);
                break;
            case OpCode.Check or OpCode.Error:
                break;
            default:
                throw new InvalidDataException($"The log has a transaction of the unknown type {(int)op}.");
        }
    }

    // MultiTxn: vector<Txn>, each int type, buffer data. One error among them means that none of them was carried out.
    private void CarryTransaction(Header header, ref JuteReader reader)
    {
        var parts = new (OpCode Op, byte[] Data)[reader.ReadCount(2 * sizeof(int))];
        for (int i = 0; i < parts.Length; i++)
        {
            parts[i] = ((OpCode)reader.ReadInt(), reader.ReadBuffer());
        }

        if (!parts.Any(part => part.Op == OpCode.Error))
        {
            foreach ((OpCode op, byte[] data) in parts)
            {
                var part = new JuteReader(data);
                Carry(op, header, ref part);
            }
        }
    }

    // CreateTxn: ustring path, buffer data, vector<ACL> acl, bool ephemeral, int parentCVersion
    // CreateContainerTxn and CreateTTLTxn: without ephemeral; the latter ends with long ttl
    private void Create(OpCode op, Header header, ref JuteReader reader)
    {
        string path = reader.ReadString();
        byte[]? data = reader.ReadNullableBuffer();
        IReadOnlyList<Acl> acl = ChangeRequest.ReadAcl(ref reader);
        bool isEphemeral = op is OpCode.Create or OpCode.Create2 && reader.ReadBool();
        int creations = reader.ReadInt();
        (NodeKind kind, long owner) =
            op == OpCode.CreateContainer ? (NodeKind.Container, 0)
            : op == OpCode.CreateTtl ? (NodeKind.Ttl, reader.ReadLong())
            : isEphemeral ? (NodeKind.Ephemeral, header.Session)
            : (NodeKind.Persistent, 0);
        if (state.Tree.Find(path.AsSpan(0, path.LastIndexOf('/'))) is not { } parent)
        {
            // The snapshot came to the parent when that was gone: so its deletion follows.
            return;
        }

        Delete(state.Tree.Find(path), header.Zxid);
        (int creationsBefore, long zxidBefore) = (parent.Creations, parent.ChildrenZxid);
        state.Tree.Create(parent, path, data, acl, kind, owner, header.Zxid, header.Time);

        // A server does not take a smaller number, such as that of a transaction whose successors the snapshot has.
        (parent.Creations, parent.ChildrenZxid) = creations > creationsBefore ? (creations, header.Zxid) : (creationsBefore, zxidBefore);
    }

    // SetDataTxn: ustring path, buffer data, int version
    private void SetData(Header header, ref JuteReader reader)
    {
        string path = reader.ReadString();
        byte[]? data = reader.ReadNullableBuffer();
        if (path != SnapshotReader.Members && state.Tree.Find(path) is { } node)
        {
            state.Tree.SetData(node, data, header.Zxid, header.Time);
            node.Version = reader.ReadInt();
        }
    }

    // SetACLTxn: ustring path, vector<ACL> acl, int version
    private void SetAcl(ref JuteReader reader)
    {
        string path = reader.ReadString();
        IReadOnlyList<Acl> acl = ChangeRequest.ReadAcl(ref reader);
        if (state.Tree.Find(path) is { } node)
        {
            state.Tree.SetAcl(node, acl);
            node.AclVersion = reader.ReadInt();
        }
    }

    /// <summary>Deletes a node, if there is one, with all that the snapshot has too early below it.</summary>
    private void Delete(TreeNode? node, long zxid)
    {
        if (node is null)
        {
            return;
        }

        while (node.FirstChild is { } child)
        {
            Delete(child, zxid);
        }

        long before = node.Parent!.ChildrenZxid;
        state.Tree.Delete(node, zxid);
        node.Parent.ChildrenZxid = Math.Max(before, zxid);
    }

    private readonly record struct Header(long Session, long Zxid, long Time);
}
