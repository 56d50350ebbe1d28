using System.Buffers.Binary;
using LockService.Testing;

namespace LockService.ZooKeeper.Tests;

/// <summary>
/// Makes a client act on a short session timeout while the server keeps the long timeout of the connect request. The client then pings
/// often and soon notices a silent connection, but a stalled machine cannot expire the session.
/// </summary>
internal static class ShortTimeouts
{
    /// <summary>More than a test can use up, however often stalls make its client reconnect.</summary>
    private const int ManyConnections = 100;

    /// <summary>Reports <paramref name="timeout"/> in the next connect response only.</summary>
    /// <param name="proxy">The proxy.</param>
    /// <param name="timeout">The session timeout to report.</param>
    /// <param name="fault">Runs just before the response is delivered, so that a fault applies to all later traffic.</param>
    internal static Task ShortenNextTimeout(this ZooKeeperProxy proxy, TimeSpan timeout, Action? fault = null) =>
        proxy.RewriteNextConnectResponse(response =>
        {
            // The timeout follows the protocol version.
            BinaryPrimitives.WriteInt32BigEndian(response.AsSpan(sizeof(int)), (int)timeout.TotalMilliseconds);
            fault?.Invoke();
            return response;
        });

    /// <summary>Reports <paramref name="timeout"/> in every later connect response.</summary>
    internal static void ShortenTimeouts(this ZooKeeperProxy proxy, TimeSpan timeout)
    {
        for (int i = 0; i < ManyConnections; i++)
        {
            _ = proxy.ShortenNextTimeout(timeout);
        }
    }
}
