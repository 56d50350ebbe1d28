using System.Net;
using System.Net.Sockets;

namespace LockService.Benchmarks.Load;

/// <summary>A non-blocking keep-alive connection with at most one request in flight.</summary>
internal sealed class HttpConnection : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private byte[] _buffer = new byte[2 * 1024];
    private int _received;

    internal HttpConnection(IPEndPoint server)
    {
        _socket.Blocking = false;
        try
        {
            _socket.Connect(server);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // The handshake continues. TrySend fails until it is complete.
        }
    }

    internal void WatchWith(Epoll epoll, int number) => epoll.Watch(_socket, number);

    /// <summary>Sends a request, which must be small enough to fit in the socket's send buffer.</summary>
    /// <returns>False if the socket is not connected.</returns>
    internal bool TrySend(ReadOnlyMemory<byte> request) => _socket.Send(request.Span, SocketFlags.None, out _) == request.Length;

    /// <summary>Reads the available bytes. The parsed response is valid until the next call.</summary>
    /// <returns>False if the response is still incomplete.</returns>
    internal bool TryReceive(out HttpResponse response)
    {
        if (_received == _buffer.Length)
        {
            Array.Resize(ref _buffer, 2 * _buffer.Length);
        }

        int count = _socket.Receive(_buffer.AsSpan(_received), SocketFlags.None, out SocketError error);
        if (error == SocketError.WouldBlock)
        {
            response = default;
            return false;
        }

        if (count == 0)
        {
            throw new IOException($"The server closed a connection ({error}).");
        }

        _received += count;
        if (!HttpResponse.TryRead(_buffer.AsSpan(0, _received), out response))
        {
            return false;
        }

        if (response.Length != _received)
        {
            throw new InvalidDataException("The server sent unexpected bytes after the response.");
        }

        _received = 0;
        return true;
    }

    public void Dispose() => _socket.Dispose();
}
