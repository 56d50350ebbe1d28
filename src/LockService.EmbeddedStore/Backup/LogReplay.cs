using LockService.EmbeddedStore.Requests;
using LockService.EmbeddedStore.Tree;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Backup;

/// <summary>Applies ZooKeeper's transaction logs to the state from a snapshot, and verifies that no transaction is missing.</summary>
/// <remarks>
/// <para>
/// <b>Fuzzy snapshots.</b> ZooKeeper writes a snapshot while it keeps applying transactions, so the snapshot may contain parts of
/// transactions that follow it. A log record holds the resulting state rather than a change to it. Replaying all records in order, without
/// checking any precondition, therefore gives the correct result.
/// </para>
/// <para>
/// <b>Gaps.</b> A zxid consists of an epoch, which changes with each leader election, and a counter. Within an epoch the counter has no
/// gaps, so a missing log is easy to detect. In a new epoch the counter restarts at 1, which does not reveal whether the end of the
/// previous epoch is missing. So when a log starts with a new epoch, the replayed tree is instead compared with the next checksum of the
/// whole tree that ZooKeeper recorded in the log (<see cref="TreeDigest"/>).
/// </para>
/// </remarks>
/// <param name="state">The state from the snapshot, which the replay updates.</param>
internal sealed class LogReplay(ServerState state)
{
    private const OpCode CreateSession = (OpCode)(-10);
    private const OpCode DeleteContainer = (OpCode)20;

    /// <summary>
    /// The name of a log that starts with a new epoch, or null if no such log awaits verification. The zxids cannot show whether
    /// transactions are missing before such a log, so <see cref="VerifyDigest"/> checks the tree's checksum and then clears this field.
    /// </summary>
    private string? _unverifiedLog;

    /// <summary>
    /// The highest zxid found in the snapshot's znodes. ZooKeeper kept applying transactions while it wrote the snapshot, so the state is
    /// inconsistent until the replay has reached this zxid.
    /// </summary>
    internal long SnapshotEndZxid { get; } = state.Tree.All.Max(node => Math.Max(node.ModifiedZxid, node.ChildrenZxid));

    /// <summary>Applies the transactions of one log that are newer than <see cref="ServerState.Zxid"/>.</summary>
    /// <param name="file">The log.</param>
    /// <param name="firstZxid">The zxid in the name of the log.</param>
    /// <exception cref="InvalidDataException">The log is damaged, or transactions are missing.</exception>
    internal void Apply(FileStream file, long firstZxid)
    {
        var log = new TransactionLogReader(file);
        bool isFirst = true;
        for (; log.TryRead(out ReadOnlySpan<byte> record); isFirst = false)
        {
            // TxnHeader: long clientId, int cxid, long zxid, long time, int type. The record of that type follows.
            var reader = new JuteReader(record);
            long session = reader.ReadLong();
            reader.ReadInt();
            var header = new Header(session, reader.ReadLong(), reader.ReadLong());
            if (isFirst && header.Zxid != firstZxid)
            {
                throw new InvalidDataException($"{file.Name} is damaged or was renamed: it starts with transaction {header.Zxid:x}.");
            }

            if (header.Zxid > state.Zxid)
            {
                VerifySequence(header.Zxid, file.Name, isFirst);
                ApplyOperation((OpCode)reader.ReadInt(), header, ref reader);
                state.Tree.Commit();
                (state.Zxid, state.ChangedAt) = (header.Zxid, header.Time);
                VerifyDigest(ref reader);
            }
        }

        if (isFirst && firstZxid > state.Zxid)
        {
            throw new InvalidDataException(
                $"{file.Name} contains no transaction. If the server has only just created it, run the backup again. "
                    + $"Otherwise the file was emptied, or the server crashed while creating it. {TransactionLogReader.Remedy}"
            );
        }
    }

    private void VerifySequence(long zxid, string log, bool startsLog)
    {
        if (zxid == state.Zxid + 1)
        {
            return;
        }

        if ((uint)zxid != 1)
        {
            throw new InvalidDataException(
                $"The transactions between {state.Zxid:x} and {zxid:x} (in {log}) are missing. "
                    + "Provide all logs, or back up another server of the ensemble."
            );
        }

        if (startsLog)
        {
            _unverifiedLog ??= log;
        }
    }

    // TxnDigest, after the record: int version, long digest. It is absent before ZooKeeper 3.6, or if digests are disabled.
    private void VerifyDigest(ref JuteReader reader)
    {
        if (_unverifiedLog is null || state.Zxid < SnapshotEndZxid)
        {
            return;
        }

        if (reader.Remaining != sizeof(int) + sizeof(long) || reader.ReadInt() != TreeDigest.Version)
        {
            return;
        }

        if (reader.ReadLong() != TreeDigest.Of(state.Tree))
        {
            throw new InvalidDataException(
                $"Transactions before {_unverifiedLog} are missing: the data does not match ZooKeeper's digest at {state.Zxid:x}. "
                    + "Provide all logs, or back up another server of the ensemble."
            );
        }

        _unverifiedLog = null;
    }

    private void ApplyOperation(OpCode op, Header header, ref JuteReader reader)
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
                ApplyMulti(header, ref reader);
                break;
            case CreateSession:
                state.Sessions[header.Session] = TimeSpan.FromMilliseconds(reader.ReadInt());
                break;
            case OpCode.CloseSession:
                foreach (TreeNode ephemeral in state.Tree.EphemeralsOf(header.Session).ToArray())
                {
                    Delete(ephemeral, header.Zxid);
                }

                state.Sessions.Remove(header.Session);

                // CloseSessionTxn, since ZooKeeper 3.6: the paths of the deleted znodes. Skip them to reach the digest.
                if (reader.Remaining > 0 && reader.Remaining != sizeof(int) + sizeof(long))
                {
                    reader.ReadStrings();
                }

                break;
            case OpCode.Check or OpCode.Error:
                break;
            default:
                throw new InvalidDataException($"The log contains a transaction of unknown type {(int)op}.");
        }
    }

    // MultiTxn: vector<Txn>, each int type, buffer data. If any operation is an error, the whole transaction failed.
    private void ApplyMulti(Header header, ref JuteReader reader)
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
                ApplyOperation(op, header, ref part);
            }
        }
    }

    // CreateTxn: ustring path, buffer data, vector<ACL> acl, bool ephemeral, int parentCVersion
    // CreateContainerTxn and CreateTTLTxn: without ephemeral; the latter ends with long ttl
    private void Create(OpCode op, Header header, ref JuteReader reader)
    {
        string path = reader.ReadString();
        byte[]? data = reader.ReadNullableBuffer();
        IReadOnlyList<Acl> acl = WriteRequest.ReadAcl(ref reader);
        bool isEphemeral = false;
        if (op is OpCode.Create or OpCode.Create2)
        {
            isEphemeral = reader.ReadBool();
        }

        int creations = reader.ReadInt();
        NodeKind kind = NodeKind.Persistent;
        long owner = 0;
        if (op == OpCode.CreateContainer)
        {
            kind = NodeKind.Container;
        }
        else if (op == OpCode.CreateTtl)
        {
            kind = NodeKind.Ttl;
            owner = reader.ReadLong();
        }
        else if (isEphemeral)
        {
            kind = NodeKind.Ephemeral;
            owner = header.Session;
        }

        if (state.Tree.Find(path.AsSpan(0, path.LastIndexOf('/'))) is not { } parent)
        {
            // The parent is missing because a later transaction deleted it while ZooKeeper was still writing the snapshot. This znode must
            // have been deleted before its parent, so its creation can be skipped.
            return;
        }

        Delete(state.Tree.Find(path), header.Zxid);
        (int creationsBefore, long zxidBefore) = (parent.ChildrenCreated, parent.ChildrenZxid);
        state.Tree.Create(parent, path, data, acl, kind, owner, header.Zxid, header.Time);

        // Like ZooKeeper, never lower the parent's count of created children (its cversion). The snapshot was written while transactions
        // continued, so it may already count later creations.
        (parent.ChildrenCreated, parent.ChildrenZxid) =
            creations > creationsBefore ? (creations, header.Zxid) : (creationsBefore, zxidBefore);
    }

    // SetDataTxn: ustring path, buffer data, int version
    private void SetData(Header header, ref JuteReader reader)
    {
        string path = reader.ReadString();
        byte[]? data = reader.ReadNullableBuffer();
        int version = reader.ReadInt();
        if (path != SnapshotReader.ConfigPath && state.Tree.Find(path) is { } node)
        {
            state.Tree.SetData(node, data, header.Zxid, header.Time);
            node.Version = version;
        }
    }

    // SetACLTxn: ustring path, vector<ACL> acl, int version
    private void SetAcl(ref JuteReader reader)
    {
        string path = reader.ReadString();
        IReadOnlyList<Acl> acl = WriteRequest.ReadAcl(ref reader);
        if (state.Tree.Find(path) is { } node)
        {
            state.Tree.SetAcl(node, acl);
            node.AclVersion = reader.ReadInt();
        }
    }

    /// <summary>
    /// Deletes a znode, if it exists, together with its descendants. It can have descendants if later transactions re-created the znode and
    /// added children while ZooKeeper was still writing the snapshot. Replaying those transactions adds them again.
    /// </summary>
    private void Delete(TreeNode? node, long zxid)
    {
        if (node is null)
        {
            return;
        }

        foreach (TreeNode child in node.Children.ToArray())
        {
            Delete(child, zxid);
        }

        long before = node.Parent!.ChildrenZxid;
        state.Tree.Delete(node, zxid);
        node.Parent.ChildrenZxid = Math.Max(before, zxid);
    }

    private readonly record struct Header(long Session, long Zxid, long Time);
}
