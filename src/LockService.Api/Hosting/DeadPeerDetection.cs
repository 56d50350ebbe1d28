using System.Net.Sockets;
using LockService.Recipes;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace LockService.Api.Hosting;

/// <summary>
/// Ends the connections of machines that have gone without a word: one that loses its power or its network closes nothing, and its callers would wait for
/// ever.
/// </summary>
/// <remarks>
/// 1. A connection on which nothing happens is asked for a sign of life every second, by TCP's keep-alive. What was sent and is not acknowledged is sent
/// again, which asks as well: every second, too, from Linux 6.15 on. So whatever is on the connection, the system hears from a machine that is there.
/// 2. The server's heartbeat looks when that was. After a moment of silence the machine is suspected, and its callers are granted nothing.
/// 3. After <see cref="MaxSilentBeats"/> the connection is ended, and with it all that waits for it.
/// <para>Heartbeats are counted, and not the time: after a pause of this machine all others have been silent for long. Systems that do not tell of their
/// connections as Linux does end them by themselves, but only if nothing was sent in vain.</para>
/// </remarks>
internal static class DeadPeerDetection
{
    /// <summary>So many seconds after the machine has gone its callers are out of all queues, and some 2 s later at most.</summary>
    private const int MaxSilentBeats = 10;

    /// <summary>Longer than between two signs of life: one second, and the time that the network takes.</summary>
    private const int SuspiciousMs = 1_500;

    /// <summary>IPPROTO_TCP and TCP_INFO.</summary>
    private const int TcpLevel = 6;
    private const int TcpInfo = 11;

    /// <summary>TCP_RTO_MAX_MS, and the least that it can be.</summary>
    private const int LongestPause = 44;
    private const int LongestPauseMs = 1000;

    /// <summary>In struct tcp_info: the milliseconds since data came, and since an acknowledgement did.</summary>
    private const int LastDataReceived = 52;
    private const int LastAckReceived = 56;

    private static volatile bool s_canLimitPauses = OperatingSystem.IsLinux();

    internal static void Use(ListenOptions listen) =>
        listen.Use(next =>
            connection =>
            {
                if (
                    connection.Features.Get<IConnectionSocketFeature>()?.Socket is
                    { AddressFamily: AddressFamily.InterNetwork or AddressFamily.InterNetworkV6 } socket
                )
                {
                    Watch(connection, socket);
                }

                return next(connection);
            }
        );

    private static void Watch(ConnectionContext connection, Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 1);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, MaxSilentBeats);
        LimitPauses(socket);
        if (OperatingSystem.IsLinux() && connection.Features.Get<IConnectionHeartbeatFeature>() is { } heartbeat)
        {
            var peer = new Peer(connection, socket);
            connection.Features.Set(peer.Liveness);
            heartbeat.OnHeartbeat(static peer => ((Peer)peer).Look(), peer);
        }
    }

    /// <summary>
    /// Has the system send again every second what is not acknowledged. It would wait for twice as long each time, and a machine that is back after 7 s would be heard from
    /// after 13, when its connection has been ended.
    /// </summary>
    private static void LimitPauses(Socket socket)
    {
        if (!s_canLimitPauses)
        {
            return;
        }

        try
        {
            socket.SetRawSocketOption(TcpLevel, LongestPause, BitConverter.GetBytes(LongestPauseMs));
        }
        catch (SocketException)
        {
            // An older system.
            s_canLimitPauses = false;
        }
    }

    /// <summary>The machine at the other end of a connection.</summary>
    private sealed class Peer(ConnectionContext connection, Socket socket)
    {
        private int _silentBeats;

        internal CallerLiveness Liveness { get; } = new();

        internal void Look()
        {
            if (connection.ConnectionClosed.IsCancellationRequested)
            {
                return;
            }

            _silentBeats = SilenceMs() > SuspiciousMs ? _silentBeats + 1 : 0;
            Liveness.IsSuspected = _silentBeats > 0;
            if (_silentBeats == MaxSilentBeats)
            {
                connection.Abort(new ConnectionAbortedException("The other machine gives no sign of life."));
            }
        }

        private int SilenceMs()
        {
            Span<byte> info = stackalloc byte[LastAckReceived + sizeof(int)];
            try
            {
                socket.GetRawSocketOption(TcpLevel, TcpInfo, info);
                return Math.Min(BitConverter.ToInt32(info[LastDataReceived..]), BitConverter.ToInt32(info[LastAckReceived..]));
            }
            catch (Exception e) when (e is ObjectDisposedException or SocketException)
            {
                // The connection has just ended.
                return 0;
            }
        }
    }
}
