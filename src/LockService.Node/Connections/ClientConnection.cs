using LockService.Node.Access;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Connections;

/// <summary>
/// One client's connection as the node sees it: who is there, and what it will be told once the changes before that are on the disk. Used by the
/// node's thread only, except for what a subclass says of itself.
/// </summary>
internal abstract class ClientConnection : IDisposable
{
    private readonly Outbox _outbox;
    private readonly JuteWriter _output = new();

    /// <param name="outbox">Sends for it.</param>
    /// <param name="address">Of the client; null if it is in this process.</param>
    protected ClientConnection(Outbox outbox, string? address)
    {
        _outbox = outbox;
        Identities = [new Identity(AccessRules.Ip, address ?? "127.0.0.1")];
        IsLocal = address is null;
    }

    /// <summary>Whether the client ends with this process.</summary>
    internal bool IsLocal { get; }

    /// <summary>What access control lists go by.</summary>
    internal List<Identity> Identities { get; }

    /// <summary>Null until the client has opened or resumed one.</summary>
    internal NodeSession? Session { get; set; }

    /// <summary>The last event that the client was told of; keeps it from hearing of one twice.</summary>
    internal long LastEvent { get; set; }

    /// <summary>Whether the connection ends once all is sent.</summary>
    internal bool IsEnding { get; private set; }

    /// <summary>Where the next frame for this client is written.</summary>
    internal JuteWriter Output
    {
        get
        {
            _outbox.Add(this);
            return _output;
        }
    }

    /// <summary>The bytes that were written since the last flush.</summary>
    internal int Unsent => _output.Length;

    /// <summary>Ends the connection when what was written before is sent. What the client sends from now on is ignored.</summary>
    internal void End()
    {
        IsEnding = true;
        _outbox.Add(this);
    }

    // WatcherEvent: int type, int state (3: connected), ustring path. In the header: xid -1, the zxid of the change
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

    /// <summary>Sends what was written.</summary>
    internal void Release()
    {
        if (_output.Length > 0)
        {
            Send(_output.Written);
            _output.Clear();
        }

        if (IsEnding)
        {
            Close();
        }
    }

    /// <summary>Only for the node's thread, when it has heard of the connection's end.</summary>
    public void Dispose() => _output.Dispose();

    /// <summary>Some frames of this client were carried out, and it may send more.</summary>
    internal virtual void Served() { }

    /// <summary>Cuts the connection. May be called twice.</summary>
    internal abstract void Close();

    /// <summary>Hands bytes to the client without waiting for it. One that does not read is cut off at some time.</summary>
    protected abstract void Send(ReadOnlySpan<byte> bytes);
}
