using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using LockService.ZooKeeper.Protocol;

namespace LockService.Node.Connections;

/// <summary>
/// A client at the other end of a socket. Two threads serve it, one for each direction, so that neither a starved thread pool nor a client that does not
/// read delays anybody else.
/// </summary>
internal sealed class SocketConnection : ClientConnection
{
    /// <summary>Beyond so many bytes on the way to it, a client has stopped to read.</summary>
    private const int MaxUnsent = 64 * 1024 * 1024;

    /// <summary>So many batches of frames of one client may wait to be carried out; then its socket is not read for a while.</summary>
    private const int MaxUnserved = 16;

    /// <summary>
    /// So long a client may take for its first request, as with ZooKeeper, and to read the rest when the connection has ended. Otherwise one that does
    /// nothing would keep the socket for ever.
    /// </summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _end = new();
    private readonly Socket _socket;
    private readonly Inbox _inbox;
    private readonly Func<string, string?> _command;
    private readonly BlockingCollection<byte[]> _unsent = [];
    private readonly SemaphoreSlim _served = new(MaxUnserved);
    private int _unsentBytes;
    private int _closed;

    /// <param name="socket">Connected.</param>
    /// <param name="outbox">Sends for it.</param>
    /// <param name="inbox">Gets its frames.</param>
    /// <param name="command">Answers a four-letter word; null if it is none.</param>
    internal SocketConnection(Socket socket, Outbox outbox, Inbox inbox, Func<string, string?> command)
        : base(outbox, ((IPEndPoint)socket.RemoteEndPoint!).Address.ToString())
    {
        _socket = socket;
        _inbox = inbox;
        _command = command;
        _end.Token.Register(socket.Dispose);
    }

    /// <summary>Serves the client until the connection ends.</summary>
    internal void Start()
    {
        new Thread(Receive) { IsBackground = true, Name = "zookeeper-node-receive" }.Start();
        new Thread(Send) { IsBackground = true, Name = "zookeeper-node-send" }.Start();
    }

    internal override void Served() => _served.Release();

    internal override void Close()
    {
        if (Interlocked.Exchange(ref _closed, 1) == 0)
        {
            _unsent.CompleteAdding();
            _end.CancelAfter(s_patience);
            _inbox.Add(this, null);
        }
    }

    protected override void Send(ReadOnlySpan<byte> bytes)
    {
        // What waits already is too much; a single answer may be as large as it must be.
        if (Interlocked.Add(ref _unsentBytes, bytes.Length) - bytes.Length > MaxUnsent)
        {
            Close();
            _end.Cancel();
        }

        if (Volatile.Read(ref _closed) == 0)
        {
            try
            {
                _unsent.Add(bytes.ToArray());
            }
            catch (InvalidOperationException)
            {
                // Closed in between: nobody listens any more.
            }
        }
    }

    private void Receive()
    {
        try
        {
            var frames = new FrameBuffer();
            _socket.ReceiveTimeout = (int)s_patience.TotalMilliseconds;
            Span<byte> room = frames.Room().Span;
            int count = 0;
            while (count < sizeof(int))
            {
                int received = _socket.Receive(room[count..]);
                count += received > 0 ? received : throw new SocketException((int)SocketError.Shutdown);
            }

            if (_command(Encoding.ASCII.GetString(room[..sizeof(int)])) is { } answer)
            {
                Send(Encoding.ASCII.GetBytes(answer));
                count = 0;
            }

            while (count > 0)
            {
                frames.Advance(count);
                if (frames.TryTake(out FrameBatch batch))
                {
                    _socket.ReceiveTimeout = 0;
                    _served.Wait(_end.Token);
                    _inbox.Add(this, batch);
                }

                count = _socket.Receive(frames.Room().Span);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException or ProtocolException)
        {
            // The client is gone, does nothing, or does not speak the protocol: there is nobody to tell.
        }

        Close();
    }

    /// <summary>Sends until the connection is closed and everything written before is sent. Then the client reads its end.</summary>
    private void Send()
    {
        try
        {
            foreach (byte[] bytes in _unsent.GetConsumingEnumerable())
            {
                for (int sent = 0; sent < bytes.Length; )
                {
                    sent += _socket.Send(bytes.AsSpan(sent));
                }

                Interlocked.Add(ref _unsentBytes, -bytes.Length);
            }

            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The receiving half sees the same and ends the connection.
        }

        _socket.Dispose();
    }
}
