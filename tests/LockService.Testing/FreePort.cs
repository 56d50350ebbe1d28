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
    /// <summary>The first of the ports that tests may bind.</summary>
    public const int First = 20_000;

    /// <summary>The number of ports that tests may bind.</summary>
    public const int Count = 12_000;

    /// <summary>
    /// A server may start listening seconds after its port was chosen, so a free port can already belong to another test process. Each
    /// TCP port is therefore reserved by binding the next UDP port. The operating system releases that when the process exits.
    /// </summary>
    /// <remarks>
    /// The reservation has another number, because some servers use their port for both TCP and UDP. It stays within the range, because
    /// a program with fixed ports cannot start while one of them is reserved.
    /// </remarks>
    private static readonly ConcurrentBag<Socket> s_reservations = [];

    /// <summary>Returns a port that has no listener and that no other test on this machine is given.</summary>
    /// <exception cref="InvalidOperationException">All ports are taken.</exception>
    public static int Next()
    {
        int start = Random.Shared.Next(Count / 2) * 2;
        for (int offset = 0; offset < Count; offset += 2)
        {
            int port = First + ((start + offset) % Count);
            var reservation = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            try
            {
                reservation.Bind(new IPEndPoint(IPAddress.Loopback, port + 1));
                using var probe = new TcpListener(IPAddress.Loopback, port);
                probe.Start();
                s_reservations.Add(reservation);
                return port;
            }
            catch (SocketException)
            {
                // The port is taken. Try the next one.
                reservation.Dispose();
            }
        }

        throw new InvalidOperationException($"All ports from {First} to {First + Count - 1} are taken. Run fewer tests at a time.");
    }
}
