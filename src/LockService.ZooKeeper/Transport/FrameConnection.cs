using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper.Transport;

/// <summary>A TCP, TLS or in-process connection that carries length-prefixed frames.</summary>
/// <remarks>
/// I/O is deliberately blocking, on one dedicated reader thread and one writer thread, so that a starved thread pool cannot delay pings or
/// their replies and expire the session. Any thread may call <see cref="Abort"/>.
/// </remarks>
internal sealed class FrameConnection : IDisposable
{
    private const int DefaultBufferBytes = 64 * 1024;
    private const int MaxRetainedBytes = 1024 * 1024;

    /// <summary>How often a pending connect checks whether it was aborted.</summary>
    private static readonly TimeSpan s_abortInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Null for an in-process connection.</summary>
    private readonly Socket? _socket;
    private readonly Func<Stream>? _inProcess;
    private readonly ServerAddress _server;
    private readonly int _maxFrame;
    private readonly TimeProvider _clock;
    private SocketStream? _transport;
    private volatile Stream? _stream;
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(DefaultBufferBytes);
    private int _start;
    private int _end;
    private volatile bool _aborted;

    /// <summary>
    /// Creates the connection without opening it, so that another thread can <see cref="Abort"/> it during <see cref="Open"/>.
    /// </summary>
    /// <param name="server">The server to connect to.</param>
    /// <param name="maxFrame">The maximum size of a received frame, in bytes.</param>
    /// <param name="clock">The time source for the timeouts of <see cref="Open"/>.</param>
    /// <param name="inProcess">If set, opens a stream to an in-process server instead of a socket.</param>
    internal FrameConnection(ServerAddress server, int maxFrame, TimeProvider clock, Func<Stream>? inProcess = null)
    {
        _inProcess = inProcess;
        _socket = inProcess is null
            ? new Socket(server.EndPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : null;
        _server = server;
        _maxFrame = maxFrame;
        _clock = clock;
    }

    internal IPEndPoint Server => _server.EndPoint;

    /// <summary>Whether a complete frame is buffered, so that <see cref="ReadFrame"/> will not block.</summary>
    internal bool HasFrame =>
        _end - _start >= sizeof(int) && _end - _start - sizeof(int) >= BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_start));

    /// <summary>The size of the receive buffer. Tests use it to check that a large buffer is released.</summary>
    internal int BufferBytes => _buffer.Length;

    /// <summary>Connects, and performs the TLS handshake if TLS is configured.</summary>
    /// <param name="connecting">The timeout for the TCP connect.</param>
    /// <param name="opening">The total time allowed for all I/O until <see cref="SetIdleLimit"/> is called.</param>
    /// <param name="tls">The TLS settings, or null for a plaintext connection.</param>
    /// <exception cref="SocketException">The connect was refused, aborted or timed out, or the host is unreachable.</exception>
    /// <exception cref="TlsRefusedException">The TLS handshake failed.</exception>
    internal void Open(TimeSpan connecting, TimeSpan opening, TlsOptions? tls)
    {
        if (_inProcess is not null)
        {
            _stream = _inProcess();
            SetIdleLimit(opening);
            return;
        }

        long start = _clock.GetTimestamp();
        Connect(_socket!, connecting);
        _transport = new SocketStream(_socket!, _clock, opening - _clock.GetElapsedTime(start));
        if (tls is null)
        {
            _stream = _transport;
        }
        else
        {
            _stream = TlsChannel.Open(_transport, tls, _server.Host);
        }
    }

    /// <summary>Sets how long each later read or write may block before it fails with <see cref="SocketError.TimedOut"/>.</summary>
    internal void SetIdleLimit(TimeSpan limit)
    {
        if (_transport is not null)
        {
            _transport.SetIdleLimit(limit);
        }
        else
        {
            _stream!.ReadTimeout = Math.Max(1, (int)limit.TotalMilliseconds);
        }
    }

    /// <summary>Sends all bytes.</summary>
    /// <exception cref="SocketException">The connection was lost. Some of the bytes may have been sent.</exception>
    /// <exception cref="IOException">The TLS layer or the in-process stream failed. Some of the bytes may have been sent.</exception>
    internal void Send(ReadOnlySpan<byte> bytes)
    {
        try
        {
            _stream!.Write(bytes);
        }
        catch (IOException e)
        {
            throw Unwrapped(e);
        }
    }

    /// <summary>Blocks for the next frame. The span is valid until the next call.</summary>
    /// <exception cref="SocketException">The connection is lost or has been idle for too long.</exception>
    /// <exception cref="TlsRefusedException">
    /// The TLS layer failed. With TLS 1.3, a rejected client certificate is only reported here, at the first read.
    /// </exception>
    /// <exception cref="EndOfStreamException">The server closed the connection.</exception>
    /// <exception cref="ProtocolException">The length is negative or above the limit.</exception>
    internal ReadOnlySpan<byte> ReadFrame()
    {
        Fill(sizeof(int));
        int length = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_start));
        if (length < 0 || length > _maxFrame)
        {
            throw new ProtocolException($"a frame of {length} bytes, where at most {_maxFrame} are accepted");
        }

        Fill(sizeof(int) + length);
        ReadOnlySpan<byte> frame = _buffer.AsSpan(_start + sizeof(int), length);
        _start += sizeof(int) + length;
        return frame;
    }

    /// <summary>Sends a four-letter word instead of a handshake, and reads the response until the server closes the connection.</summary>
    /// <inheritdoc cref="Send" path="/exception"/>
    internal string Ask(ReadOnlySpan<byte> word)
    {
        try
        {
            Send(word);
            Fill(DefaultBufferBytes);
        }
        catch (Exception e) when (e is EndOfStreamException or SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // The response has no length prefix, so this is its regular end.
        }

        return Encoding.UTF8.GetString(_buffer, _start, _end - _start);
    }

    /// <summary>Breaks the connection, which makes blocked reads and writes fail. May be called from any thread.</summary>
    internal void Abort()
    {
        _aborted = true;
        if (_socket is null)
        {
            _stream?.Dispose();
            return;
        }

        try
        {
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The socket is either already closed or not yet connected. In the second case, Connect sees _aborted and fails.
        }

        // On Windows, a shutdown does not wake a thread that is blocked on the socket.
        if (OperatingSystem.IsWindows())
        {
            _socket.Dispose();
        }
    }

    /// <summary>Closes the socket. Must be called by the reader thread, after its last read.</summary>
    public void Dispose()
    {
        _stream?.Dispose();
        _socket?.Dispose();
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }

    /// <summary>Runs a blocking connect on a helper thread, so that it can time out or be aborted.</summary>
    /// <remarks>
    /// The usual approach, a non-blocking connect and a poll, is too costly here. Once a socket has been non-blocking, .NET only emulates
    /// blocking mode on it, and every read then costs a failed system call, a poll and a wake-up (about a third of the client's CPU time).
    /// </remarks>
    private void Connect(Socket socket, TimeSpan timeout)
    {
        Exception? failure = null;
        var attempt = new Thread(() =>
        {
            try
            {
                socket.Connect(Server);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                failure = e;
            }
        })
        {
            IsBackground = true,
            Name = "zookeeper-connect",
        };
        long start = _clock.GetTimestamp();
        attempt.Start();
        while (!attempt.Join(s_abortInterval))
        {
            if (_aborted || _clock.GetElapsedTime(start) > timeout)
            {
                socket.Dispose();
                throw new SocketException((int)(_aborted ? SocketError.OperationAborted : SocketError.TimedOut));
            }
        }

        // An Abort that ran before the connect started may have had no effect on the socket.
        if (_aborted)
        {
            throw new SocketException((int)SocketError.OperationAborted);
        }

        if (failure is not null)
        {
            throw failure as SocketException ?? new SocketException((int)SocketError.OperationAborted);
        }
    }

    private int Receive(Span<byte> buffer)
    {
        try
        {
            return _stream!.Read(buffer);
        }
        catch (IOException e)
        {
            throw Unwrapped(e);
        }
    }

    /// <summary>Extracts the socket error that the TLS stream wrapped. Any other error on a socket connection is a TLS failure.</summary>
    private Exception Unwrapped(IOException e)
    {
        if (_socket is null)
        {
            return e;
        }

        return e.InnerException is SocketException inner ? inner : new TlsRefusedException(_server.Host, e);
    }

    private void Fill(int wanted)
    {
        if (_end - _start >= wanted)
        {
            return;
        }

        // Shrink the buffer again after a large reply.
        bool oversized = _buffer.Length > MaxRetainedBytes && Math.Max(wanted, _end - _start) <= DefaultBufferBytes;
        if (_buffer.Length - _start < wanted || oversized)
        {
            MoveTo(wanted <= _buffer.Length && !oversized ? _buffer : ArrayPool<byte>.Shared.Rent(Math.Max(wanted, DefaultBufferBytes)));
        }
        else if (_start == _end)
        {
            _start = _end = 0;
        }

        while (_end - _start < wanted)
        {
            int received = Receive(_buffer.AsSpan(_end));
            if (received <= 0)
            {
                throw new EndOfStreamException("The server closed the connection.");
            }

            _end += received;
        }
    }

    /// <summary>Moves the unread bytes to the start of <paramref name="target"/>, which may be the current buffer.</summary>
    private void MoveTo(byte[] target)
    {
        _buffer.AsSpan(_start, _end - _start).CopyTo(target);
        if (target != _buffer)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = target;
        }

        _end -= _start;
        _start = 0;
    }
}
