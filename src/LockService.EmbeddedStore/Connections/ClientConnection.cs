using LockService.EmbeddedStore.Access;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Connections;

/// <summary>
/// The server side of one client connection: the client's identities, its session, and the responses that wait for the next commit.
/// </summary>
/// <remarks>Only the server thread uses it, except for <see cref="Close"/>, which any thread may call.</remarks>
internal abstract class ClientConnection : IDisposable
{
    private readonly Outbox _outbox;
    private readonly JuteWriter _output = new();

    /// <summary>Creates the state of a new connection.</summary>
    /// <param name="outbox">Sends this connection's output after each commit.</param>
    /// <param name="address">The client's IP address, or null for an in-process client.</param>
    protected ClientConnection(Outbox outbox, string? address)
    {
        _outbox = outbox;
        Identities = [new Identity(AccessRules.Ip, address ?? "127.0.0.1")];
        IsLocal = address is null;
    }

    /// <summary>Whether the client runs in the same process as the store.</summary>
    internal bool IsLocal { get; }

    /// <summary>The identities that ACLs are checked against.</summary>
    internal List<Identity> Identities { get; }

    /// <summary>The session, or null before the handshake.</summary>
    internal ServerSession? Session { get; set; }

    /// <summary>
    /// The id of the last watch event sent to this client. Prevents duplicates when several of its watches match one event.
    /// </summary>
    internal long LastEventId { get; set; }

    /// <summary>Whether the connection will be closed after its pending output has been sent.</summary>
    internal bool IsClosing { get; private set; }

    /// <summary>
    /// The buffer for responses and notifications. Accessing it schedules the connection for the next flush of the outbox.
    /// </summary>
    internal JuteWriter Output
    {
        get
        {
            _outbox.Add(this);
            return _output;
        }
    }

    /// <summary>The number of bytes waiting in <see cref="Output"/>.</summary>
    internal int Unsent => _output.Length;

    /// <summary>Closes the connection after its pending output has been sent. Further requests are ignored.</summary>
    internal void CloseAfterFlush()
    {
        IsClosing = true;
        _outbox.Add(this);
    }

    // Header: int xid (-1), long zxid of the change, int error. WatcherEvent: int type, int state (3 = connected), ustring path
    internal void Notify(WatchEventType type, string path, long zxid)
    {
        JuteWriter output = Output;
        int frame = output.BeginFrame();
        output.WriteInt(Xid.Notification);
        output.WriteLong(zxid);
        output.WriteInt(0);
        output.WriteInt((int)type);
        output.WriteInt(3);
        output.WriteString(path);
        output.EndFrame(frame);
    }

    /// <summary>Sends the pending output. Must be called only after the changes that it reports are durable.</summary>
    internal void FlushOutput()
    {
        if (_output.Length > 0)
        {
            Send(_output.Written);
            _output.Clear();
        }

        if (IsClosing)
        {
            Close();
        }
    }

    /// <summary>Frees the output buffer. The server thread calls this after it has processed the disconnect.</summary>
    public void Dispose() => _output.Dispose();

    /// <summary>Called after a batch of this client's requests has been processed. Used for flow control.</summary>
    internal virtual void OnBatchProcessed() { }

    /// <summary>Closes the connection without sending the pending output. Thread-safe and idempotent.</summary>
    internal abstract void Close();

    /// <summary>Queues bytes for the client without blocking. Closes the connection if too much is unread.</summary>
    protected abstract void Send(ReadOnlySpan<byte> bytes);
}
