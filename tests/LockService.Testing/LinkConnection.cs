using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace LockService.Testing;

/// <summary>One connection through a <see cref="Link"/>.</summary>
internal sealed class LinkConnection(Link link, Socket client)
{
    private const int GreetingLength = 64;

    /// <summary>The maximum number of chunks buffered per direction. Beyond it, the sender is subject to back-pressure.</summary>
    private const int MostPieces = 256;

    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(20);

    private Socket _server = NewSocket();
    private byte[] _greeting = [];
    private volatile bool _ended;
    private volatile bool _isHalfOpen;

    /// <summary>The start of the first chunk delivered to the client.</summary>
    internal byte[] Greeting => Volatile.Read(ref _greeting);

    /// <summary>Forwards data until both sides have closed or <see cref="End"/> is called.</summary>
    internal async Task RunAsync(int targetPort)
    {
        try
        {
            client.NoDelay = true;
            await ConnectAsync(targetPort);
            await Task.WhenAll(
                CarryAsync(client, _server, ProxyDirections.ToServer),
                CarryAsync(_server, client, ProxyDirections.ToClient)
            );
            if (!_isHalfOpen)
            {
                End(reset: false);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The target is unreachable, one side reset its connection, or End was called.
            ForwardReset();
        }
    }

    /// <summary>Closes both sockets, gracefully or with a TCP reset.</summary>
    internal void End(bool reset)
    {
        _ended = true;
        Close(client, reset);
        Close(_server, reset);
        link.Forget(this);
    }

    /// <summary>Resets one socket now, and the other when the stalled link resumes.</summary>
    internal async Task ResetOneSideAsync(ProxyDirections end)
    {
        _isHalfOpen = true;
        Close(end == ProxyDirections.ToClient ? client : _server, reset: true);
        await link.WhenOpen(end);
        End(reset: true);
    }

    /// <summary>Drops the client's packets, and hides a failure of the target from the client.</summary>
    internal void Vanish()
    {
        _isHalfOpen = true;
        try
        {
            PacketFilter.DropAll(client);
        }
        catch (ObjectDisposedException)
        {
            // The connection has just ended.
        }
    }

    private static void Close(Socket socket, bool reset)
    {
        try
        {
            if (reset)
            {
                socket.LingerState = new LingerOption(true, 0);
            }
            else
            {
                socket.Shutdown(SocketShutdown.Both);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The socket is already closed.
        }

        socket.Dispose();
    }

    /// <summary>Passes the failure of one socket on to the other, unless <see cref="ResetOneSideAsync"/> is hiding it.</summary>
    private void ForwardReset()
    {
        if (!_isHalfOpen)
        {
            End(reset: true);
        }
    }

    private static Socket NewSocket() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    private async Task ConnectAsync(int targetPort)
    {
        for (long begin = TimeProvider.System.GetTimestamp(); ; )
        {
            try
            {
                await _server.ConnectAsync(IPAddress.Loopback, targetPort);
                return;
            }
            catch (SocketException) when (!_ended && TimeProvider.System.GetElapsedTime(begin) < link.ConnectTimeout)
            {
                // A socket cannot be reused after a failed connect.
                _server.Dispose();
                _server = NewSocket();
                await Task.Delay(s_retryPause, TimeProvider.System);
            }
        }
    }

    private async Task CarryAsync(Socket from, Socket to, ProxyDirections direction)
    {
        Channel<(byte[] Bytes, long ReadAt)> underWay = Channel.CreateBounded<(byte[], long)>(MostPieces);
        Task delivery = DeliverAsync(underWay.Reader, to, direction);
        byte[] buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer) is > 0 and int length)
            {
                await underWay.Writer.WriteAsync((buffer[..length], TimeProvider.System.GetTimestamp()));
            }
        }
        catch (SocketException)
        {
            // Forward a reset immediately. As on a real network, buffered data is lost.
            ForwardReset();
        }
        finally
        {
            underWay.Writer.Complete();
            await delivery;
        }
    }

    private async Task DeliverAsync(ChannelReader<(byte[] Bytes, long ReadAt)> underWay, Socket to, ProxyDirections direction)
    {
        try
        {
            await foreach ((byte[] bytes, long readAt) in underWay.ReadAllAsync())
            {
                TimeSpan left = link.Latency(direction) - TimeProvider.System.GetElapsedTime(readAt);
                if (left > TimeSpan.Zero)
                {
                    await Task.Delay(left, TimeProvider.System);
                }

                await link.WhenOpen(direction);
                if (direction == ProxyDirections.ToClient && Greeting.Length == 0)
                {
                    Volatile.Write(ref _greeting, bytes[..Math.Min(bytes.Length, GreetingLength)]);
                }

                for (int sent = 0, piece = link.Slices ? 1 : bytes.Length; sent < bytes.Length; sent += piece)
                {
                    await to.SendAsync(bytes.AsMemory(sent, piece));
                }
            }

            await link.WhenOpen(direction);
            to.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            ForwardReset();
            await foreach (var _ in underWay.ReadAllAsync())
            {
                // Drain the channel, so that the receive loop does not block on it forever.
            }
        }
    }
}
