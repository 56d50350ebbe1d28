using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace LockService.Testing;

/// <summary>
/// Ports for servers that are stopped and started again on the same port. They come from below the range the kernel hands to outgoing
/// connections, or one of those could take the port in between.
/// </summary>
public static class FreePort
{
    /// <summary>
    /// A server listens only seconds after its port was drawn, and not while it is stopped. So each port has a name that one process of the machine can
    /// have, until it ends: that of an abstract socket.
    /// </summary>
    private static readonly ConcurrentBag<Socket> s_reservations = [];

    /// <summary>A port on which nobody listens, and that no other test gets.</summary>
    public static int Next()
    {
        while (true)
        {
            int port = Random.Shared.Next(20_000, 32_000);
            var reservation = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            try
            {
                reservation.Bind(new UnixDomainSocketEndPoint($"\0lockservice-test-port-{port}"));
                using var probe = new TcpListener(IPAddress.Loopback, port);
                probe.Start();
                s_reservations.Add(reservation);
                return port;
            }
            catch (SocketException)
            {
                // Taken: the next draw finds another.
                reservation.Dispose();
            }
        }
    }
}
