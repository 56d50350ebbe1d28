using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace LockService.Benchmarks.Load;

/// <summary>
/// A load generator that multiplexes conversations over one WebSocket from a single thread. All pending requests are batched into one
/// message.
/// </summary>
internal sealed class SocketLoad : ILoad
{
    private static readonly TimeSpan s_drainTimeout = TimeSpan.FromSeconds(60);

    private readonly Uri _server;
    private readonly IReadOnlyList<Conversation> _conversations;
    private readonly LoadMeter _meter;
    private readonly ArrayBufferWriter<byte> _message = new(64 * 1024);

    /// <summary>The header of a WebSocket text frame with a 64-bit payload length and an all-zero masking key.</summary>
    private readonly byte[] _head = [0x81, 0xff, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

    private byte[] _buffer = new byte[256 * 1024];
    private int _received;
    private int _active;
    private Socket _socket = null!;

    internal SocketLoad(Uri server, int serverProcess, IReadOnlyList<Conversation> conversations) =>
        (_server, _conversations, _meter) = (server, conversations, new LoadMeter(conversations, [serverProcess]));

    public void Dispose()
    {
        // Each run opens and closes its own connection.
    }

    public Figure Run(TimeSpan duration)
    {
        // Reconnect for each run. A connection left idle while other contenders run would not respond to the service's pings.
        using Socket socket = _socket = Connect();
        LoadMeter.Moment before = _meter.Now();
        for (int i = 0; i < _conversations.Count; i++)
        {
            Add(i, _conversations[i].NextRequest().Span);
        }

        _active = _conversations.Count;
        LoadMeter.Moment? after = null;
        while (_active > 0)
        {
            Send();
            TimeSpan elapsed = TimeProvider.System.GetElapsedTime(before.Timestamp);
            after ??= elapsed >= duration ? _meter.Now() : null;
            if (elapsed > duration + s_drainTimeout)
            {
                throw new TimeoutException($"{_active} conversations did not finish their cycles.");
            }

            Receive(isOver: after is not null);
        }

        return _meter.Between(before, after ?? _meter.Now());
    }

    private Socket Connect()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(new IPEndPoint(IPAddress.Loopback, _server.Port));
        socket.Send(
            Encoding.ASCII.GetBytes(
                "GET /v1/socket HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                    + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: lockservice.v1\r\n\r\n"
            )
        );
        int length = socket.Receive(_buffer);
        _received = 0;
        return _buffer.AsSpan(0, length).StartsWith("HTTP/1.1 101"u8)
            ? socket
            : throw new InvalidOperationException($"The WebSocket handshake failed: {Encoding.UTF8.GetString(_buffer, 0, length)}");
    }

    /// <summary>Converts an HTTP request to the WebSocket request format and appends it to the pending message.</summary>
    private void Add(int number, ReadOnlySpan<byte> http)
    {
        ReadOnlySpan<byte> path = http["POST ".Length..http.IndexOf(" HTTP"u8)];
        ReadOnlySpan<byte> body = http[(http.IndexOf("\r\n\r\n"u8) + 4)..];
        _message.Write(_message.WrittenCount == 0 ? "[{\"id\":"u8 : ",{\"id\":"u8);
        _ = Utf8Formatter.TryFormat(number, _message.GetSpan(11), out int digits);
        _message.Advance(digits);
        _message.Write(",\"post\":\""u8);
        _message.Write(path);
        _message.Write(body.IsEmpty ? "\""u8 : "\",\"body\":"u8);
        _message.Write(body);
        _message.Write("}"u8);
    }

    /// <summary>Sends the pending message as one frame. The masking key is zero, so the payload is sent unchanged.</summary>
    private void Send()
    {
        if (_message.WrittenCount == 0)
        {
            return;
        }

        _message.Write("]"u8);
        BinaryPrimitives.WriteInt64BigEndian(_head.AsSpan(2), _message.WrittenCount);
        _ = MemoryMarshal.TryGetArray(_message.WrittenMemory, out ArraySegment<byte> text);
        _socket.Send([_head, text]);
        _message.ResetWrittenCount();
    }

    private void Receive(bool isOver)
    {
        if (_received == _buffer.Length)
        {
            Array.Resize(ref _buffer, 2 * _buffer.Length);
        }

        int count = _socket.Receive(_buffer.AsSpan(_received));
        if (count == 0)
        {
            throw new InvalidOperationException("The service closed the socket.");
        }

        _received += count;
        int taken = 0;
        while (TryReadFrame(_buffer.AsSpan(taken, _received - taken), out Range payload, out int length))
        {
            if ((_buffer[taken] & 0x0f) == 1)
            {
                ProcessMessage(_buffer.AsSpan(taken, length)[payload], isOver);
            }

            taken += length;
        }

        _buffer.AsSpan(taken, _received - taken).CopyTo(_buffer);
        _received -= taken;
    }

    private static bool TryReadFrame(ReadOnlySpan<byte> bytes, out Range payload, out int length)
    {
        (payload, length) = (default, 0);
        if (
            bytes.Length < 10
            && (
                bytes.Length < 2
                || bytes.Length
                    < 2
                        + (
                            bytes[1] switch
                            {
                                126 => 2,
                                127 => 8,
                                _ => 0,
                            }
                        )
            )
        )
        {
            return false;
        }

        (int head, long size) = bytes[1] switch
        {
            126 => (4, BinaryPrimitives.ReadUInt16BigEndian(bytes[2..])),
            127 => (10, BinaryPrimitives.ReadInt64BigEndian(bytes[2..])),
            _ => (2, bytes[1]),
        };
        length = head + (int)size;
        payload = head..length;
        return bytes.Length >= length;
    }

    /// <summary>
    /// Splits a message into responses without parsing the JSON. This relies on each response starting with its id and status, and on no
    /// nested object starting with an <c>id</c> field.
    /// </summary>
    private void ProcessMessage(ReadOnlySpan<byte> message, bool isOver)
    {
        ReadOnlySpan<byte> start = "{\"id\":"u8;
        int at = message.IndexOf(start);
        while (at >= 0)
        {
            ReadOnlySpan<byte> rest = message[(at + start.Length)..];
            int next = rest.IndexOf(start);
            ReadOnlySpan<byte> response = next < 0 ? rest : rest[..next];
            _ = Utf8Parser.TryParse(response, out int number, out int digits);
            _ = Utf8Parser.TryParse(response[(digits + ",\"status\":".Length)..], out int status, out _);
            Continue(_conversations[number], number, new HttpResponse(status, response, response.Length), isOver);
            message = rest;
            at = next;
        }
    }

    private void Continue(Conversation conversation, int number, HttpResponse response, bool isOver)
    {
        conversation.Take(response);
        if (isOver && conversation.IsBetweenCycles)
        {
            _active--;
        }
        else
        {
            Add(number, conversation.NextRequest().Span);
        }
    }
}
