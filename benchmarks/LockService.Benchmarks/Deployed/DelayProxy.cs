using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace LockService.Benchmarks.Deployed;

/// <summary>A TCP proxy that delays both directions equally, like the link between two zones.</summary>
/// <remarks>One thread delivers all data in order.</remarks>
internal sealed class DelayProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly BlockingCollection<Packet> _inFlight = [];

    internal DelayProxy(int targetPort)
    {
        _listener.Start();
        _ = AcceptAsync(targetPort);
        new Thread(Deliver) { IsBackground = true }.Start();
    }

    internal int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The time that the proxy adds to a request and its reply together. It can be changed at any time.</summary>
    internal double RoundTripMs { get; set; }

    /// <summary>Stops accepting connections. Existing connections last until one of their ends closes.</summary>
    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(int targetPort)
    {
        while (true)
        {
            Socket client = await _listener.AcceptSocketAsync();
            client.NoDelay = true;
            var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await server.ConnectAsync(IPAddress.Loopback, targetPort);
            _ = ForwardAsync(client, server);
            _ = ForwardAsync(server, client);
        }
    }

    private async Task ForwardAsync(Socket from, Socket to)
    {
        byte[] buffer = new byte[64 * 1024];
        int count;
        do
        {
            try
            {
                count = await from.ReceiveAsync(buffer);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                count = 0;
            }

            _inFlight.Add(new Packet(to, buffer[..count], TimeProvider.System.GetTimestamp()));
        } while (count > 0);
    }

    private void Deliver()
    {
        foreach (Packet packet in _inFlight.GetConsumingEnumerable())
        {
            PreciseSleep.Until(packet.SentAt, RoundTripMs / 2);
            try
            {
                if (packet.Data.Length == 0)
                {
                    packet.To.Dispose();
                }
                else
                {
                    packet.To.Send(packet.Data);
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The receiver has gone. Its own forwarding loop closes the other end.
            }
        }
    }

    /// <summary>Data on its way. Empty data closes the connection.</summary>
    private sealed record Packet(Socket To, byte[] Data, long SentAt);
}
