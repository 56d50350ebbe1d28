using LockService.Node.Connections;
using LockService.Node.Requests;
using LockService.Node.Sessions;
using LockService.Node.Storage;
using LockService.Node.Tree;
using LockService.Node.Watches;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node;

/// <summary>
/// What the node does, without threads, sockets or timers of its own: <see cref="Handle"/> carries out one frame of a client, <see cref="Tick"/>
/// ends sessions and nodes whose time is over, and <see cref="Flush"/> makes everything since the last one durable and then tells the clients.
/// </summary>
/// <remarks>
/// Requests are carried out one after the other, in the order in which they came. So every read sees all that was acknowledged to anybody, and more:
/// what it sees is on the disk before its answer leaves. If the disk fails, nobody is answered; the tree is then read anew from the store.
/// </remarks>
internal sealed class NodeCore : IDisposable
{
    /// <summary>How often <see cref="Tick"/> is to be called.</summary>
    internal static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private readonly NodeOptions _options;
    private readonly TimeProvider _clock;
    private readonly TreeStore _store;
    private readonly DataTree _tree;
    private readonly SessionBook _sessions;
    private readonly WatchBook _watches = new();
    private readonly ChangeHandler _changes;
    private readonly ReadHandler _reads;
    private readonly WatchHandler _watchRequests;
    private readonly JuteWriter _body = new();
    private readonly List<ChangeRequest> _parts = [];
    private long _zxid;
    private long _sweptAt;

    /// <summary>Goes on where the store ends.</summary>
    internal NodeCore(NodeOptions options, TimeProvider clock, TreeStore store, Outbox outbox)
    {
        _options = options;
        _clock = clock;
        _store = store;
        Outbox = outbox;
        _tree = new DataTree();
        _zxid = store.Load(_tree, out byte[] secret, out IReadOnlyList<StoredSession> sessions);
        _sessions = new SessionBook(options, secret, clock);
        _changes = new ChangeHandler(_tree, store, options);
        _reads = new ReadHandler(_tree, _watches);
        _watchRequests = new WatchHandler(_tree, _watches);
        _sweptAt = clock.GetTimestamp();
        foreach (StoredSession session in sessions)
        {
            _sessions.Load(session.Id, session.Key, session.Timeout, session.IsLocal);
        }

        // Their clients ended with the process that had this store before.
        foreach (NodeSession session in _sessions.All.Where(session => session.IsLocal).ToArray())
        {
            EndSession(session);
        }

        store.LookForRoom();
        Flush();
    }

    /// <summary>Collects what clients are told by the next <see cref="Flush"/>. Every connection is made with it.</summary>
    internal Outbox Outbox { get; }

    internal long Zxid => _zxid;

    internal int NodeCount => _tree.Count;

    internal int SessionCount => _sessions.Count;

    /// <summary>Carries out a request, without the length before it.</summary>
    internal void Handle(ClientConnection caller, ReadOnlySpan<byte> frame)
    {
        if (caller.IsEnding)
        {
            return;
        }

        var reader = new JuteReader(frame, isLenient: true);
        if (caller.Session is not { } session)
        {
            try
            {
                Connect(caller, ref reader);
            }
            catch (ProtocolException)
            {
                caller.End();
            }

            return;
        }

        if (frame.Length < 2 * sizeof(int))
        {
            caller.End();
            return;
        }

        session.HeardAt = _clock.GetTimestamp();
        int xid = reader.ReadInt();
        var op = (OpCode)reader.ReadInt();
        _body.Clear();
        ErrorCode error;
        try
        {
            error = Carry(op, caller, ref reader);
        }
        catch (ProtocolException)
        {
            error = ErrorCode.MarshallingError;
        }

        Reply(
            caller,
            xid,
            op is OpCode.Auth or OpCode.Sasl ? 0
                : error == ErrorCode.Unimplemented ? -1
                : _zxid,
            error
        );
        if (error is ErrorCode.Unimplemented or ErrorCode.AuthFailed || op == OpCode.CloseSession)
        {
            caller.End();
        }
    }

    /// <summary>The connection is gone. Its session lives on for its timeout.</summary>
    internal void Disconnected(ClientConnection connection)
    {
        _watches.RemoveAll(connection);
        connection.End();
        if (connection.Session is { } session && session.Connection == connection)
        {
            session.Connection = null;
        }
    }

    /// <summary>Ends sessions without a word for too long, empty containers, and nodes past their time to live.</summary>
    internal void Tick()
    {
        foreach (NodeSession session in _sessions.Expired(TickInterval))
        {
            session.Connection?.End();
            EndSession(session);
        }

        if (_store.IsFull)
        {
            _store.LookForRoom();
        }

        if (_clock.GetElapsedTime(_sweptAt) >= _options.SweepInterval)
        {
            _sweptAt = _clock.GetTimestamp();
            Sweep();
        }
    }

    /// <summary>Makes all changes durable, and then sends all answers and notifications.</summary>
    /// <exception cref="IOException">The disk failed. Nobody was answered, and this object is of no use any more.</exception>
    /// <exception cref="StoreFullException">As above: there is no room.</exception>
    internal void Flush()
    {
        _store.Commit(_tree, _sessions, _zxid);
        Outbox.Release();
    }

    /// <summary>Closes the store.</summary>
    public void Dispose()
    {
        _body.Dispose();
        _store.Dispose();
    }

    private ErrorCode Carry(OpCode op, ClientConnection caller, ref JuteReader reader)
    {
        switch (op)
        {
            case OpCode.Ping:
                return ErrorCode.Ok;
            case OpCode.Multi:
                return CarryTransaction(caller, ref reader);
            case OpCode.Exists:
                return _reads.Exists(ref reader, caller, _body);
            case OpCode.GetData:
                return _reads.GetData(ref reader, caller, _body);
            case OpCode.GetChildren or OpCode.GetChildren2:
                return _reads.GetChildren(ref reader, caller, _body, withStat: op == OpCode.GetChildren2);
            case OpCode.MultiRead:
                return _reads.Multi(ref reader, caller, _body);
            case OpCode.GetAcl:
                return _reads.GetAcl(ref reader, caller, _body);
            case OpCode.GetAllChildrenNumber:
                return _reads.CountDescendants(ref reader, caller, _body);
            case OpCode.GetEphemerals:
                return _reads.GetEphemerals(ref reader, caller, _body);
            case OpCode.Sync:
                // Every request waits for those before it, so there is nothing to wait for.
                _body.WriteString(reader.ReadString());
                return ErrorCode.Ok;
            case OpCode.AddWatch:
                return _watchRequests.Add(ref reader, caller, _body);
            case OpCode.CheckWatches or OpCode.RemoveWatches:
                return _watchRequests.Check(ref reader, caller, remove: op == OpCode.RemoveWatches);
            case OpCode.SetWatches or OpCode.SetWatches2:
                return _watchRequests.Restore(ref reader, caller, withPersistent: op == OpCode.SetWatches2);
            case OpCode.SetAcl:
                return CarryChange(ChangeRequest.Read(op, ref reader), caller);
            case OpCode.WhoAmI:
                return IdentityHandler.WhoAmI(caller, _body);
            case OpCode.Auth:
                return IdentityHandler.Authenticate(ref reader, caller, _options.SuperDigest);
            case OpCode.Sasl:
                // Null instead of a challenge: this server has no SASL.
                _body.WriteInt(-1);
                return ErrorCode.Ok;
            case OpCode.Reconfig:
                return ErrorCode.ReconfigDisabled;
            case OpCode.CloseSession:
                EndSession(caller.Session!);
                return ErrorCode.Ok;
            // Refused outside transactions, as by ZooKeeper since 3.9.3.
            case OpCode.Check:
                return ErrorCode.Unimplemented;
            default:
                return ChangeRequest.IsKnown(op) ? CarryChange(ChangeRequest.Read(op, ref reader), caller) : ErrorCode.Unimplemented;
        }
    }

    /// <summary>A refusal takes a zxid too, as it does with ZooKeeper.</summary>
    private ErrorCode CarryChange(in ChangeRequest request, ClientConnection caller)
    {
        ErrorCode error = _changes.Apply(request, caller, ++_zxid, Now(), _body);
        Settle();
        return error;
    }

    // multi: for each part MultiHeader and its request; reply: for each part MultiHeader and its reply, or type -1 and int err for all of them
    private ErrorCode CarryTransaction(ClientConnection caller, ref JuteReader reader)
    {
        _parts.Clear();
        _zxid++;
        while (MultiHeader.TryRead(ref reader, out OpCode op))
        {
            _parts.Add(ChangeRequest.ReadPart(op, ref reader));
        }

        long now = Now();
        for (int i = 0; i < _parts.Count; i++)
        {
            // All replies with a Stat have the type of create2.
            MultiHeader.WriteResult(_body, _parts[i].Op is OpCode.CreateContainer or OpCode.CreateTtl ? OpCode.Create2 : _parts[i].Op);
            ErrorCode error = _changes.Apply(_parts[i], caller, _zxid, now, _body);
            if (error != ErrorCode.Ok)
            {
                _tree.TakeBack();
                _body.Clear();
                for (int part = 0; part < _parts.Count; part++)
                {
                    MultiHeader.WriteError(
                        _body,
                        part < i ? ErrorCode.Ok
                            : part == i ? error
                            : ErrorCode.RuntimeInconsistency
                    );
                }

                break;
            }
        }

        MultiHeader.WriteEnd(_body);
        Settle();
        return ErrorCode.Ok;
    }

    /// <summary>Tells of the changes that were made.</summary>
    private void Settle()
    {
        foreach (TreeEdit edit in _tree.Edits)
        {
            _watches.Fire(edit, _zxid);
        }

        _tree.Settle();
    }

    private void Sweep()
    {
        long now = Now();
        foreach (TreeNode node in _tree.Ending.ToArray())
        {
            bool isOver = node.Kind == NodeKind.Container ? node.Creations > 0 : now - node.ModifiedAt > node.Owner;
            if (node.ChildCount == 0 && isOver)
            {
                _tree.Delete(node, ++_zxid);
                Settle();
            }
        }
    }

    private void EndSession(NodeSession session)
    {
        _zxid++;
        foreach (TreeNode node in _tree.EphemeralsOf(session.Id).ToArray())
        {
            _tree.Delete(node, _zxid);
        }

        Settle();
        _sessions.Remove(session);
    }

    // ConnectRequest: int protocolVersion, long lastZxidSeen, int timeOut, long sessionId, buffer passwd, bool readOnly
    private void Connect(ClientConnection caller, ref JuteReader reader)
    {
        reader.ReadInt();
        long lastZxid = reader.ReadLong();
        int timeoutMs = reader.ReadInt();
        long id = reader.ReadLong();
        byte[] password = reader.ReadBuffer();
        bool tellsReadOnly = reader.Remaining > 0;
        if (lastZxid > _zxid)
        {
            // The client has seen what this node does not have, such as before an older copy was put back.
            caller.End();
            return;
        }

        NodeSession? session = id == 0 ? _sessions.Open(++_zxid, timeoutMs, caller.IsLocal) : _sessions.Resume(id, password, timeoutMs);
        if (session is not null)
        {
            session.Connection?.End();
            session.Connection = caller;
            caller.Session = session;
        }

        JuteWriter output = caller.Output;
        int frame = output.BeginFrame();
        output.WriteInt(0);
        output.WriteInt((int)(session?.Timeout.TotalMilliseconds ?? 0));
        output.WriteLong(session?.Id ?? 0);
        output.WriteBuffer(session is null ? new byte[16] : _sessions.PasswordOf(session.Id));
        if (tellsReadOnly)
        {
            output.WriteBool(false);
        }

        output.EndFrame(frame);
        if (session is null)
        {
            caller.End();
        }
    }

    private void Reply(ClientConnection caller, int xid, long zxid, ErrorCode error)
    {
        JuteWriter output = caller.Output;
        int frame = output.BeginFrame();
        output.WriteInt(xid);
        output.WriteLong(zxid);
        output.WriteInt((int)error);
        if (error == ErrorCode.Ok)
        {
            output.WriteRaw(_body.Written);
        }

        output.EndFrame(frame);
    }

    private long Now() => _clock.GetUtcNow().ToUnixTimeMilliseconds();
}
