using System.Net.Sockets;
using LockService.Store.Requests;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace LockService.Api.Connections;

/// <summary>
/// Closes the connections of hosts that have vanished. A host that loses power or its network sends no FIN or RST, so its waiters would
/// otherwise keep their queue positions until they time out.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>TCP keep-alive probes an idle connection every second. Unacknowledged data is retransmitted instead, on Linux 6.15 and later also
/// every second. Either way, the kernel hears regularly from a live peer.</item>
/// <item>Kestrel's heartbeat reads the time since the last packet from TCP_INFO. After a short silence the peer is suspected, and its
/// waiters are not granted leases.</item>
/// <item>After <see cref="MaxSilentBeats"/> silent heartbeats, the connection is aborted, which cancels its requests.</item>
/// </list>
/// The limit counts heartbeats rather than elapsed time, because after a pause of this process every peer would appear to have been silent.
/// Other operating systems have only step 1, which detects a dead peer only if no unacknowledged data is outstanding.
/// </remarks>
internal sealed partial class DeadPeerDetection
{
    /// <summary>A dead peer's waiters leave their queues after this many seconds, plus at most about 2 s.</summary>
    private const int MaxSilentBeats = 10;

    /// <summary>The silence after which a peer is suspected: the probe interval of one second plus a margin for network latency.</summary>
    private const int SuspiciousMs = 1_500;

    /// <summary>IPPROTO_TCP and TCP_INFO.</summary>
    private const int TcpLevel = 6;
    private const int TcpInfo = 11;

    /// <summary>The socket option TCP_RTO_MAX_MS and its minimum value.</summary>
    private const int TcpRtoMaxMs = 44;
    private const int MaxRetransmissionTimeoutMs = 1000;

    /// <summary>The offsets of tcpi_last_data_recv and tcpi_last_ack_recv in struct tcp_info. Both fields are in milliseconds.</summary>
    private const int LastDataReceived = 52;
    private const int LastAckReceived = 56;

    private static volatile bool s_canCapRetransmissionTimeout = OperatingSystem.IsLinux();

    private readonly bool _hasKeepAlive;
    private readonly bool _measuresSilence;

    /// <summary>Finds out what the platform supports. Wine, sandboxed kernels and old versions of Windows lack some socket options.</summary>
    /// <param name="probe">An unconnected socket on which to try the options.</param>
    /// <param name="log">Gets one warning if an option is missing.</param>
    internal DeadPeerDetection(Socket probe, ILogger log)
    {
        try
        {
            EnableKeepAlive(probe);
            _hasKeepAlive = true;

            // Only with keep-alive: without its probes, a healthy idle peer is silent too.
            if (OperatingSystem.IsLinux())
            {
                probe.GetRawSocketOption(TcpLevel, TcpInfo, stackalloc byte[sizeof(int)]);
                _measuresSilence = true;
            }
        }
        catch (SocketException e)
        {
            Log.Unsupported(log, e.Message);
        }
    }

    internal void Use(ListenOptions listen) =>
        listen.Use(next =>
            connection =>
            {
                if (
                    _hasKeepAlive
                    && connection.Features.Get<IConnectionSocketFeature>()?.Socket
                        is { AddressFamily: AddressFamily.InterNetwork or AddressFamily.InterNetworkV6 } socket
                )
                {
                    Watch(connection, socket);
                }

                return next(connection);
            }
        );

    private static void EnableKeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 1);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, MaxSilentBeats);
    }

    private void Watch(ConnectionContext connection, Socket socket)
    {
        try
        {
            EnableKeepAlive(socket);
            CapRetransmissionTimeout(socket);
        }
        catch (Exception e) when (e is ObjectDisposedException or SocketException)
        {
            // The peer has already reset the connection.
            return;
        }

        if (_measuresSilence && connection.Features.Get<IConnectionHeartbeatFeature>() is { } heartbeat)
        {
            var peer = new Peer(connection, socket);
            connection.Features.Set(peer.Liveness);
            heartbeat.OnHeartbeat(static peer => ((Peer)peer).CheckLiveness(), peer);
        }
    }

    /// <summary>
    /// Caps the retransmission timeout at one second. With exponential backoff, a peer that recovers after 7 s would not be probed again
    /// until 13 s, by which time its connection has been aborted.
    /// </summary>
    private static void CapRetransmissionTimeout(Socket socket)
    {
        if (!s_canCapRetransmissionTimeout)
        {
            return;
        }

        try
        {
            socket.SetRawSocketOption(TcpLevel, TcpRtoMaxMs, BitConverter.GetBytes(MaxRetransmissionTimeoutMs));
        }
        catch (SocketException)
        {
            // The kernel is older than 6.15.
            s_canCapRetransmissionTimeout = false;
        }
    }

    /// <summary>Tracks the liveness of one connection's remote host.</summary>
    private sealed class Peer(ConnectionContext connection, Socket socket)
    {
        private int _silentBeats;

        internal CallerLiveness Liveness { get; } = new();

        internal void CheckLiveness()
        {
            if (connection.ConnectionClosed.IsCancellationRequested)
            {
                return;
            }

            _silentBeats = SilenceMs() > SuspiciousMs ? _silentBeats + 1 : 0;
            Liveness.IsSuspected = _silentBeats > 0;
            if (_silentBeats == MaxSilentBeats)
            {
                connection.Abort(new ConnectionAbortedException("The remote host stopped responding."));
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
                // The connection has just been closed.
                return 0;
            }
        }
    }

    private static partial class Log
    {
        [LoggerMessage(
            1,
            LogLevel.Warning,
            "This platform lacks a TCP option for detecting vanished hosts, so their waiters can stay queued until they time out: {Reason}"
        )]
        internal static partial void Unsupported(ILogger log, string reason);
    }
}
