using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using LockService.ZooKeeper;
using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Tests;

/// <summary>A raw TCP connection on which a test can pipeline requests and send malformed bytes.</summary>
internal sealed class WireConnection : IDisposable
{
    /// <summary>Far longer than any response takes on a loaded machine.</summary>
    private const int TimeoutMs = 120_000;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
        ReceiveTimeout = TimeoutMs,
        SendTimeout = TimeoutMs,
    };
    private byte[] _received = new byte[64 * 1024];
    private int _start;
    private int _end;

    internal WireConnection(int port) => _socket.Connect(IPAddress.Loopback, port);

    /// <summary>Whether the server has closed the connection. Detects this without reading from it.</summary>
    internal bool IsCut
    {
        get
        {
            try
            {
                Send([0]);
                return false;
            }
            catch (SocketException)
            {
                return true;
            }
        }
    }

    public void Dispose() => _socket.Dispose();

    internal void Send(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            bytes = bytes[_socket.Send(bytes)..];
        }
    }

    /// <summary>Waits for the next frame, which is valid until the next call.</summary>
    /// <returns>False if the server has closed the connection.</returns>
    internal bool TryReceive(out ReadOnlySpan<byte> frame)
    {
        frame = default;
        if (!TryFill(sizeof(int)))
        {
            return false;
        }

        int length = BinaryPrimitives.ReadInt32BigEndian(_received.AsSpan(_start));
        if (!TryFill(sizeof(int) + length))
        {
            return false;
        }

        frame = _received.AsSpan(_start + sizeof(int), length);
        _start += sizeof(int) + length;
        return true;
    }

    /// <summary>Reads raw text until the server closes the connection.</summary>
    internal string ReceiveText()
    {
        while (TryFill(_end - _start + 1)) { }

        return Encoding.ASCII.GetString(_received.AsSpan(_start, _end - _start));
    }

    /// <summary>Creates a znode and waits for the response.</summary>
    internal void Create(string path, CreateMode mode) => Ask(new Request(OpCode.Create) { Path = path, Number = (int)mode });

    internal bool Exists(string path) => Ask(new Request(OpCode.Exists) { Path = path }) == ErrorCode.Ok;

    /// <summary>Opens or resumes a session.</summary>
    /// <returns>Null if the server closed the connection without a response.</returns>
    internal ConnectResponse? Open(long session = 0, byte[]? password = null, int timeoutMs = 600_000, long lastZxid = 0)
    {
        using var writer = new JuteWriter();
        new ConnectRequest(lastZxid, timeoutMs, session, password ?? new byte[16]).WriteTo(writer);
        Send(writer.Written);
        if (!TryReceive(out ReadOnlySpan<byte> frame))
        {
            return null;
        }

        var reader = new JuteReader(frame);
        return ConnectResponse.ReadFrom(ref reader);
    }

    private ErrorCode Ask(Request request)
    {
        using var writer = new JuteWriter();
        request.WriteTo(writer, 1);
        Send(writer.Written);
        return TryReceive(out ReadOnlySpan<byte> frame)
            ? (ErrorCode)BinaryPrimitives.ReadInt32BigEndian(frame[12..])
            : ErrorCode.SessionExpired;
    }

    /// <summary>Reads until the buffer holds this many bytes. Returns false if the connection closes first.</summary>
    private bool TryFill(int count)
    {
        if (_received.Length - _start < count)
        {
            byte[] target = count <= _received.Length ? _received : new byte[Math.Max(count, _received.Length * 2)];
            _received.AsSpan(_start, _end - _start).CopyTo(target);
            (_received, _start, _end) = (target, 0, _end - _start);
        }

        while (_end - _start < count)
        {
            int received;
            try
            {
                received = _socket.Receive(_received.AsSpan(_end));
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
            {
                received = 0;
            }

            if (received == 0)
            {
                return false;
            }

            _end += received;
        }

        return true;
    }
}
