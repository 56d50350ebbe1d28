using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Connections;

/// <summary>A TCP connection to a client.</summary>
/// <remarks>
/// Each connection has one dedicated thread for receiving and one for sending. The server thread therefore never blocks on a client that
/// has stopped reading, and a starved thread pool cannot delay the connection.
/// </remarks>
internal sealed class SocketConnection : ClientConnection
{
    /// <summary>A client is disconnected when more bytes than this are queued for it.</summary>
    private const int MaxUnsent = 64 * 1024 * 1024;

    /// <summary>The socket is not read while this many batches of the client's requests wait for the server thread.</summary>
    private const int MaxPendingBatches = 16;

    /// <summary>
    /// How long a client may take to send its first request, or to read the remaining output after the connection is closed. Without a
    /// limit, an idle client could hold a socket and two threads forever.
    /// </summary>
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _end = new();
    private readonly Socket _socket;
    private readonly Inbox _inbox;
    private readonly Func<string, string?> _command;
    private readonly BlockingCollection<byte[]> _unsent = [];
    private readonly SemaphoreSlim _pendingSlots = new(MaxPendingBatches);
    private int _unsentBytes;
    private int _closed;

    /// <summary>Creates a connection. Call <see cref="Start"/> next.</summary>
    /// <param name="outbox">Sends this connection's output after each commit.</param>
    /// <param name="inbox">Receives this connection's requests.</param>
    /// <param name="command">Returns the response to a four-letter command such as <c>ruok</c>, or null for other input.</param>
    internal SocketConnection(Socket socket, Outbox outbox, Inbox inbox, Func<string, string?> command)
        : base(outbox, ((IPEndPoint)socket.RemoteEndPoint!).Address.ToString())
    {
        _socket = socket;
        _inbox = inbox;
        _command = command;
        _end.Token.Register(socket.Dispose);
    }

    internal void Start()
    {
        new Thread(Receive) { IsBackground = true, Name = "embedded-store-receive" }.Start();
        new Thread(Send) { IsBackground = true, Name = "embedded-store-send" }.Start();
    }

    internal override void OnBatchProcessed() => _pendingSlots.Release();

    internal override void Close()
    {
        if (Interlocked.Exchange(ref _closed, 1) == 0)
        {
            _unsent.CompleteAdding();
            _end.CancelAfter(s_idleTimeout);
            _inbox.Add(this, null);
        }
    }

    protected override void Send(ReadOnlySpan<byte> bytes)
    {
        // The limit applies to the bytes already queued, so that a single response of any size can still be sent.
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
                // Another thread has just closed the connection, so the bytes are no longer needed.
            }
        }
    }

    private void Receive()
    {
        try
        {
            var frames = new FrameBuffer();
            _socket.ReceiveTimeout = (int)s_idleTimeout.TotalMilliseconds;
            Span<byte> buffer = frames.GetFreeSpace().Span;
            int count = 0;
            while (count < sizeof(int))
            {
                int received = _socket.Receive(buffer[count..]);
                if (received <= 0)
                {
                    throw new SocketException((int)SocketError.Shutdown);
                }

                count += received;
            }

            if (_command(Encoding.ASCII.GetString(buffer[..sizeof(int)])) is { } response)
            {
                Send(Encoding.ASCII.GetBytes(response));
                count = 0;
            }

            while (count > 0)
            {
                frames.Advance(count);
                if (frames.TryTake(out FrameBatch batch))
                {
                    _socket.ReceiveTimeout = 0;
                    _pendingSlots.Wait(_end.Token);
                    _inbox.Add(this, batch);
                }

                count = _socket.Receive(frames.GetFreeSpace().Span);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException or ProtocolException)
        {
            // The client disconnected, timed out or violated the protocol. In each case the connection is closed below.
        }

        Close();
    }

    /// <summary>Sends queued bytes until the connection is closed and the queue is empty, then shuts the socket down.</summary>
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
            // Disposing the socket also fails the receiving thread, which closes the connection.
        }

        _socket.Dispose();
    }
}
