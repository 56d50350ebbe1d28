using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace LockService.Testing;

/// <summary>
/// TCP ports for servers that are stopped and restarted on the same port. The ports lie below the operating system's ephemeral range, so
/// an outgoing connection cannot take one while its server is down.
/// </summary>
public static class FreePort
{
    private const int First = 20_000;
    private const int Count = 12_000;

    /// <summary>
    /// A server may start listening seconds after its port was chosen, so a free port can already belong to another test process. Each
    /// TCP port is therefore reserved by binding a UDP port derived from it. The operating system releases that when the process exits.
    /// </summary>
    private static readonly ConcurrentBag<Socket> s_reservations = [];

    /// <summary>Returns a port that has no listener and that no other test on this machine is given.</summary>
    public static int Next()
    {
        while (true)
        {
            int port = First + Random.Shared.Next(Count);
            var reservation = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            try
            {
                // Not the same number: some servers use their port for both TCP and UDP.
                reservation.Bind(new IPEndPoint(IPAddress.Loopback, port - Count));
                using var probe = new TcpListener(IPAddress.Loopback, port);
                probe.Start();
                s_reservations.Add(reservation);
                return port;
            }
            catch (SocketException)
            {
                // The port is taken. Try another.
                reservation.Dispose();
            }
        }
    }
}
