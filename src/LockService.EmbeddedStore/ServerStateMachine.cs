using LockService.EmbeddedStore.Connections;
using LockService.EmbeddedStore.Requests;
using LockService.EmbeddedStore.Sessions;
using LockService.EmbeddedStore.Storage;
using LockService.EmbeddedStore.Tree;
using LockService.EmbeddedStore.Watches;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore;

/// <summary>The state machine of the server: it executes ZooKeeper requests against the tree, the sessions and the watches.</summary>
/// <remarks>
/// <para>
/// <b>Threading.</b> It has no threads, sockets or timers, and is not thread-safe. <see cref="ServerLoop"/> drives it in production, and
/// the simulation drives it in virtual time. The driver calls <see cref="Handle"/> for each request, <see cref="Tick"/> periodically, and
/// <see cref="Flush"/> to commit.
/// </para>
/// <para><b>Ordering.</b> Requests are executed one at a time in arrival order, so all operations are linearizable.</para>
/// <para>
/// <b>Durability.</b> Changes apply to memory at once, but responses and notifications wait in the <see cref="Outbox"/> until
/// <see cref="Flush"/> has made the changes durable. No client ever sees a change that a crash could undo. If a flush fails, memory is
/// ahead of the disk, and the driver must discard this object and load a new one.
/// </para>
/// </remarks>
internal sealed class ServerStateMachine : IDisposable
{
    /// <summary>How often the driver must call <see cref="Tick"/>.</summary>
    internal static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private readonly EmbeddedStoreOptions _options;
    private readonly TimeProvider _clock;
    private readonly TreeStore _store;
    private readonly DataTree _tree;
    private readonly SessionTracker _sessions;
    private readonly SpaceQuota _quota;
    private readonly WatchRegistry _watches = new();
    private readonly WriteHandler _writes;
    private readonly ReadHandler _reads;
    private readonly WatchHandler _watchRequests;
    private readonly JuteWriter _body = new();
    private readonly List<WriteRequest> _operations = [];
    private long _zxid;
    private long _sweptAt;

    /// <summary>
    /// Loads the stored state and commits the start of a new epoch (the upper 32 bits of a zxid), so that all new zxids are higher than
    /// those issued before the restart.
    /// </summary>
    internal ServerStateMachine(EmbeddedStoreOptions options, TimeProvider clock, TreeStore store, Outbox outbox)
    {
        _options = options;
        _clock = clock;
        _store = store;
        Outbox = outbox;
        _tree = new DataTree();
        _zxid = store.Load(_tree, out byte[] secret, out IReadOnlyList<StoredSession> sessions);
        _sessions = new SessionTracker(options, secret, clock);
        _quota = new SpaceQuota(_tree, options.MaxBytes);
        _writes = new WriteHandler(_tree, _quota);
        _reads = new ReadHandler(_tree, _watches);
        _watchRequests = new WatchHandler(_tree, _watches);
        _sweptAt = clock.GetTimestamp();
        foreach (StoredSession session in sessions)
        {
            _sessions.Load(session.Id, session.Key, session.Timeout, session.IsLocal);
        }

        // In-process clients did not survive the restart. End their sessions now instead of waiting for the timeout.
        foreach (ServerSession session in _sessions.All.Where(session => session.IsLocal).ToArray())
        {
            EndSession(session);
        }

        Flush();
    }

    /// <summary>Holds the responses and notifications that the next <see cref="Flush"/> sends.</summary>
    internal Outbox Outbox { get; }

    internal long Zxid => _zxid;

    internal int NodeCount => _tree.Count;

    internal int WatchCount => _watches.Data.Count + _watches.Children.Count;

    /// <inheritdoc cref="DataTree.Bytes"/>
    internal long TreeBytes => _tree.Bytes;

    internal int SessionCount => _sessions.Count;

    /// <inheritdoc cref="SpaceQuota.DiskHeadroom"/>
    internal long? DiskHeadroom => _quota.DiskHeadroom;

    /// <summary>Executes one request and queues its response. The frame excludes the length prefix.</summary>
    internal void Handle(ClientConnection caller, ReadOnlySpan<byte> frame)
    {
        if (caller.IsClosing)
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
                caller.CloseAfterFlush();
            }

            return;
        }

        if (frame.Length < 2 * sizeof(int))
        {
            caller.CloseAfterFlush();
            return;
        }

        session.LastSeenAt = _clock.GetTimestamp();
        int xid = reader.ReadInt();
        var op = (OpCode)reader.ReadInt();
        _body.Clear();
        ErrorCode error;
        try
        {
            error = Execute(op, caller, ref reader);
        }
        catch (ProtocolException)
        {
            error = ErrorCode.MarshallingError;
        }

        long replyZxid = (op, error) switch
        {
            (OpCode.Auth or OpCode.Sasl, _) => 0,
            (_, ErrorCode.Unimplemented) => -1,
            _ => _zxid,
        };
        Reply(caller, xid, replyZxid, error);
        if (error is ErrorCode.Unimplemented or ErrorCode.AuthFailed || op == OpCode.CloseSession)
        {
            caller.CloseAfterFlush();
        }
    }

    /// <summary>Removes the watches of a closed connection. Its session lives on until the timeout.</summary>
    internal void Disconnected(ClientConnection connection)
    {
        _watches.RemoveAll(connection);
        connection.CloseAfterFlush();
        if (connection.Session is { } session && session.Connection == connection)
        {
            session.Connection = null;
        }
    }

    /// <summary>Expires sessions, checks the free disk space, and deletes empty containers and expired TTL znodes.</summary>
    internal void Tick()
    {
        foreach (ServerSession session in _sessions.FindExpired(TickInterval))
        {
            session.Connection?.CloseAfterFlush();
            EndSession(session);
        }

        _store.CheckSpace();
        if (_clock.GetElapsedTime(_sweptAt) >= _options.SweepInterval)
        {
            _sweptAt = _clock.GetTimestamp();
            Sweep();
        }
    }

    /// <summary>Makes all changes durable, and then sends the queued responses and notifications.</summary>
    /// <exception cref="IOException">The disk failed or is full. Nothing was sent, and this object must be discarded.</exception>
    internal void Flush()
    {
        _store.Commit(_tree, _sessions, _zxid);
        _quota.Update(_store.IsFull);
        Outbox.Flush();
    }

    /// <summary>Closes the store.</summary>
    public void Dispose()
    {
        _body.Dispose();
        _store.Dispose();
    }

    private ErrorCode Execute(OpCode op, ClientConnection caller, ref JuteReader reader)
    {
        switch (op)
        {
            case OpCode.Ping:
                return ErrorCode.Ok;
            case OpCode.Multi:
                return ExecuteMulti(caller, ref reader);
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
            case OpCode.Sync:
                // A single server is never behind, so sync has nothing to wait for.
                _body.WriteString(reader.ReadString());
                return ErrorCode.Ok;
            case OpCode.AddWatch:
                return _watchRequests.Add(ref reader, caller, _body);
            case OpCode.CheckWatches or OpCode.RemoveWatches:
                return _watchRequests.Check(ref reader, caller, remove: op == OpCode.RemoveWatches);
            case OpCode.SetWatches or OpCode.SetWatches2:
                return _watchRequests.Restore(ref reader, caller, withPersistent: op == OpCode.SetWatches2);
            case OpCode.SetAcl:
                return ExecuteWrite(WriteRequest.Read(op, ref reader), caller);
            case OpCode.Auth:
                return IdentityHandler.Authenticate(ref reader, caller);
            case OpCode.Sasl:
                // A null token instead of a challenge tells the client that SASL is not supported.
                _body.WriteInt(-1);
                return ErrorCode.Ok;
            case OpCode.Reconfig:
                return ErrorCode.ReconfigDisabled;
            case OpCode.CloseSession:
                EndSession(caller.Session!);
                return ErrorCode.Ok;
            // Like ZooKeeper 3.9.3 and later, reject a check outside a multi request.
            case OpCode.Check:
                return ErrorCode.Unimplemented;
            default:
                return WriteRequest.IsAllowedInMulti(op)
                    ? ExecuteWrite(WriteRequest.Read(op, ref reader), caller)
                    : ErrorCode.Unimplemented;
        }
    }

    /// <summary>Executes a single write. As in ZooKeeper, a failed write also consumes a zxid.</summary>
    private ErrorCode ExecuteWrite(in WriteRequest request, ClientConnection caller)
    {
        ErrorCode error = _writes.Apply(request, caller, ++_zxid, Now(), _body);
        CompleteTransaction();
        return error;
    }

    // multi: per operation, a MultiHeader and the request; reply: per operation, a MultiHeader and the result. If one operation fails,
    // every result is instead type -1 and int error.
    private ErrorCode ExecuteMulti(ClientConnection caller, ref JuteReader reader)
    {
        _operations.Clear();
        _zxid++;
        while (MultiHeader.TryRead(ref reader, out OpCode op))
        {
            _operations.Add(WriteRequest.ReadMultiOperation(op, ref reader));
        }

        long now = Now();
        for (int i = 0; i < _operations.Count; i++)
        {
            // Like ZooKeeper, label the results of createContainer and createTTL as create2, whose result has the same format.
            MultiHeader.WriteResult(
                _body,
                _operations[i].Op is OpCode.CreateContainer or OpCode.CreateTtl ? OpCode.Create2 : _operations[i].Op
            );
            ErrorCode error = _writes.Apply(_operations[i], caller, _zxid, now, _body);
            if (error != ErrorCode.Ok)
            {
                _tree.RollBack();
                _body.Clear();
                for (int part = 0; part < _operations.Count; part++)
                {
                    ErrorCode partError = part.CompareTo(i) switch
                    {
                        < 0 => ErrorCode.Ok,
                        0 => error,
                        _ => ErrorCode.RuntimeInconsistency,
                    };
                    MultiHeader.WriteError(_body, partError);
                }

                break;
            }
        }

        MultiHeader.WriteEnd(_body);
        CompleteTransaction();
        return ErrorCode.Ok;
    }

    /// <summary>Queues the watch notifications for the current transaction, and ends the transaction.</summary>
    private void CompleteTransaction()
    {
        foreach (TreeEdit edit in _tree.Edits)
        {
            _watches.Fire(edit, _zxid);
        }

        _tree.Commit();
    }

    private void Sweep()
    {
        long now = Now();
        foreach (TreeNode node in _tree.Expirable.ToArray())
        {
            bool isOver = node.Kind == NodeKind.Container ? node.ChildrenCreated > 0 : now - node.ModifiedAt > node.Owner;
            if (node.ChildCount == 0 && isOver)
            {
                _tree.Delete(node, ++_zxid);
                CompleteTransaction();
            }
        }
    }

    private void EndSession(ServerSession session)
    {
        _zxid++;
        foreach (TreeNode node in _tree.EphemeralsOf(session.Id).ToArray())
        {
            _tree.Delete(node, _zxid);
        }

        CompleteTransaction();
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
        bool hasReadOnlyFlag = reader.Remaining > 0;
        if (lastZxid > _zxid)
        {
            // The client has seen a later zxid than this store has, for example because the data was replaced with an older copy. Like
            // ZooKeeper, refuse the connection rather than show the client older state.
            caller.CloseAfterFlush();
            return;
        }

        ServerSession? session;
        if (id == 0)
        {
            _zxid++;
            session = _sessions.Open(_zxid, timeoutMs, caller.IsLocal);
        }
        else
        {
            session = _sessions.Resume(id, password, timeoutMs);
        }

        if (session is not null)
        {
            session.Connection?.CloseAfterFlush();
            session.Connection = caller;
            caller.Session = session;
        }

        JuteWriter output = caller.Output;
        int frame = output.BeginFrame();
        output.WriteInt(0);
        output.WriteInt((int)(session?.Timeout.TotalMilliseconds ?? 0));
        output.WriteLong(session?.Id ?? 0);
        output.WriteBuffer(session is null ? new byte[16] : _sessions.PasswordOf(session.Id));
        if (hasReadOnlyFlag)
        {
            output.WriteBool(false);
        }

        output.EndFrame(frame);
        if (session is null)
        {
            caller.CloseAfterFlush();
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
