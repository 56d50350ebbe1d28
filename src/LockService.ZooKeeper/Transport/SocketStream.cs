using System.Net.Sockets;

namespace LockService.ZooKeeper.Transport;

/// <summary>
/// A blocking socket stream with timeouts. During the handshake all reads and writes share one deadline, so that a server that trickles
/// bytes cannot use up the session timeout. Afterwards each read or write has its own timeout.
/// </summary>
internal sealed class SocketStream(Socket socket, TimeProvider clock, TimeSpan opening) : NetworkStream(socket, ownsSocket: false)
{
    private readonly long _start = clock.GetTimestamp();
    private TimeSpan? _opening = opening;

    /// <summary>Switches from the handshake deadline to a timeout per operation. Must not run concurrently with a read or write.</summary>
    internal void SetIdleLimit(TimeSpan limit)
    {
        _opening = null;
        SetTimeouts(limit);
    }

    /// <exception cref="SocketException">The connection was lost or the read timed out.</exception>
    public override int Read(Span<byte> buffer)
    {
        CheckDeadline();
        return Socket.Receive(buffer);
    }

    /// <exception cref="SocketException">The connection was lost or the write timed out.</exception>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        CheckDeadline();
        while (!buffer.IsEmpty)
        {
            buffer = buffer[Socket.Send(buffer)..];
        }
    }

    private void CheckDeadline()
    {
        if (_opening is { } limit)
        {
            TimeSpan left = limit - clock.GetElapsedTime(_start);
            if (left <= TimeSpan.Zero)
            {
                throw new SocketException((int)SocketError.TimedOut);
            }

            SetTimeouts(left);
        }
    }

    private void SetTimeouts(TimeSpan limit)
    {
        Socket.ReceiveTimeout = Math.Max(1, (int)limit.TotalMilliseconds);
        Socket.SendTimeout = Math.Max(1, (int)limit.TotalMilliseconds);
    }
}
