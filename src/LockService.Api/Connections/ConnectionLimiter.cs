using System.Net;
using System.Net.Sockets;
using LockService.Api.Settings;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace LockService.Api.Connections;

/// <summary>
/// Limits connections in such a way that idle or unauthenticated connections cannot lock out real clients.
/// <list type="number">
/// <item>A connection is pending until one of its requests is admitted. Health probes and requests that fail authentication do not admit
/// it.</item>
/// <item>A pending connection has the normal idle timeout. Clients open connections ahead of need, and would lose a request that races with
/// an early close.</item>
/// <item>Pending connections may use the capacity that admitted connections leave, and always a minimum. When that is full, a new
/// connection evicts the longest-idle one from an address with at least the average number of them. A client that sends its request
/// promptly, such as an orchestrator's probe, therefore gets through.</item>
/// <item>When admitted connections reach the limit, requests on further connections are rejected, except for probes, renewals and
/// releases.</item>
/// <item>Such a renewal or release protects its connection from eviction while it waits for the store. The connection still takes up
/// capacity for pending connections.</item>
/// </list>
/// </summary>
/// <param name="limits">The capacities for connections in use and for pending connections.</param>
/// <param name="log">Receives a warning, at most once a minute, when pending connections are evicted.</param>
internal sealed partial class ConnectionLimiter(ConnectionLimits limits, TimeProvider clock, ILogger<ConnectionLimiter> log) : IDisposable
{
    /// <summary>
    /// The idle timeout. It is longer than that of common clients and gateways, so that they close first and no request races with our
    /// close.
    /// </summary>
    internal static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(130);

    /// <summary>The maximum capacity for pending connections. It bounds memory, because each can have buffered most of a request.</summary>
    private const int MaxPending = 10_000;

    private static readonly TimeSpan s_logInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();

    /// <summary>The pending connections that can be evicted, longest idle first.</summary>
    private readonly LinkedList<ClientConnection> _pending = new();

    /// <summary>The other pending connections, each with the number of requests that protect it.</summary>
    private readonly Dictionary<ClientConnection, int> _protected = [];

    /// <summary>The number of connections in <see cref="_pending"/> per address.</summary>
    private readonly Dictionary<IPAddress, int> _addresses = [];

    /// <summary>A connection holds a permit from <see cref="ArriveAsync"/> until <see cref="ServeAsync"/> has counted it.</summary>
    private readonly SemaphoreSlim _uncounted = new(limits.MaxUncounted);

    private long _inUse;
    private long? _loggedAt;

    public void Dispose() => _uncounted.Dispose();

    /// <summary>Logs a warning if the limit on open files is too low for the settings.</summary>
    internal void WarnIfLowered()
    {
        if (limits.AreLowered)
        {
            Log.Lowered(log, limits.OpenFiles, limits.MaxConnections, limits.MaxWaiters, limits.NeededFiles);
        }
    }

    /// <summary>Announces a connection that is on its way to <see cref="ServeAsync"/>, and waits while too many others are.</summary>
    internal Task ArriveAsync() => _uncounted.WaitAsync();

    /// <summary>Connection middleware that wraps the whole lifetime of a connection, including its TLS handshake.</summary>
    internal async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var client = new ClientConnection(this, connection, SourceOf(connection.RemoteEndPoint));
        connection.Features.Set(client);
        connection
            .Features.GetRequiredFeature<IConnectionHeartbeatFeature>()
            .OnHeartbeat(static client => ((ClientConnection)client).EnforceIdleTimeout(), client);
        if (Add(client) is { } surplus)
        {
            surplus.Abort();
            LogEviction(surplus.Source);
        }

        _uncounted.Release();
        try
        {
            if (await client.BeginAsync())
            {
                await next(connection);
            }
        }
        finally
        {
            // The socket stays open until the client has read the last response, and must be counted for that long. Kestrel would wait
            // for that only after this method has returned.
            await connection.DisposeAsync();
            Remove(client);
            client.Slot.Close();
        }
    }

    /// <summary>Moves a pending connection to the connections in use.</summary>
    /// <returns>False if too many connections are in use.</returns>
    internal bool TryAdmit(ClientConnection client)
    {
        lock (_gate)
        {
            if (client.PendingNode.List is null && !_protected.ContainsKey(client))
            {
                // A concurrent request has already admitted the connection, or it has just been closed.
                return true;
            }

            if (_inUse >= limits.MaxConnections)
            {
                return false;
            }

            Forget(client);
            client.IsInUse = true;
            _inUse++;
            return true;
        }
    }

    /// <summary>Moves a pending connection to the end of the eviction order.</summary>
    internal void Refresh(ClientConnection client)
    {
        lock (_gate)
        {
            if (client.PendingNode.List is not null)
            {
                _pending.Remove(client.PendingNode);
                _pending.AddLast(client.PendingNode);
            }
        }
    }

    /// <summary>Exempts a pending connection from eviction until <see cref="Unprotect"/>.</summary>
    /// <remarks>
    /// A quarter of the capacity is never protected. Renewals that pile up behind a slow store would otherwise fill it, and every new
    /// connection would be evicted on arrival, including those of the liveness probe.
    /// </remarks>
    /// <returns>False if the connection is not pending, or too many are protected.</returns>
    internal bool TryProtect(ClientConnection client)
    {
        lock (_gate)
        {
            int requests = _protected.GetValueOrDefault(client);
            if (requests == 0 && (client.PendingNode.List is null || _protected.Count >= limits.MinPending * 3 / 4))
            {
                return false;
            }

            Forget(client);
            _protected[client] = requests + 1;
            return true;
        }
    }

    /// <summary>Undoes one successful <see cref="TryProtect"/>, unless the connection has been admitted or closed since.</summary>
    internal void Unprotect(ClientConnection client)
    {
        lock (_gate)
        {
            int requests = _protected.GetValueOrDefault(client);
            if (requests > 1)
            {
                _protected[client] = requests - 1;
            }
            else if (requests == 1)
            {
                _protected.Remove(client);
                Append(client);
            }
        }
    }

    /// <summary>Stops counting a connection that was closed.</summary>
    private void Remove(ClientConnection client)
    {
        lock (_gate)
        {
            Forget(client);
            if (client.IsInUse)
            {
                _inUse--;
            }

            client.IsInUse = false;
        }
    }

    /// <returns>The connection to evict, or null if there was capacity.</returns>
    private ClientConnection? Add(ClientConnection client)
    {
        lock (_gate)
        {
            Append(client);
            if (_pending.Count + _protected.Count <= Math.Clamp(limits.MaxConnections - _inUse, limits.MinPending, MaxPending))
            {
                return null;
            }

            // At least one address has the average number or more, so this always finds a connection.
            int part = _pending.Count / _addresses.Count;
            ClientConnection surplus = _pending.First(pending => _addresses[pending.Source] >= part);
            Forget(surplus);
            return surplus;
        }
    }

    private void LogEviction(IPAddress source)
    {
        lock (_gate)
        {
            if (_loggedAt is { } last && clock.GetElapsedTime(last) < s_logInterval)
            {
                return;
            }

            _loggedAt = clock.GetTimestamp();
        }

        Log.Full(log, source);
    }

    private void Append(ClientConnection client)
    {
        _pending.AddLast(client.PendingNode);
        _addresses[client.Source] = _addresses.GetValueOrDefault(client.Source) + 1;
    }

    private void Forget(ClientConnection client)
    {
        _protected.Remove(client);
        if (client.PendingNode.List is null)
        {
            return;
        }

        _pending.Remove(client.PendingNode);
        _addresses[client.Source]--;
        if (_addresses[client.Source] == 0)
        {
            _addresses.Remove(client.Source);
        }
    }

    /// <summary>Returns the IPv4 address, or the /64 network of an IPv6 address, because one client usually controls a whole /64.</summary>
    private static IPAddress SourceOf(EndPoint? remote)
    {
        if (remote is not IPEndPoint { Address: var address })
        {
            return IPAddress.None;
        }

        if (address.IsIPv4MappedToIPv6)
        {
            return address.MapToIPv4();
        }

        if (address.AddressFamily == AddressFamily.InterNetwork)
        {
            return address;
        }

        byte[] bytes = address.GetAddressBytes();
        bytes.AsSpan(8).Clear();
        return new IPAddress(bytes);
    }

    private static partial class Log
    {
        [LoggerMessage(
            1,
            LogLevel.Warning,
            "Too many connections have not sent a request, so idle ones are being closed. One of them came from {Address}. If "
                + "this warning keeps naming that address and it is not one of your clients, block the address"
        )]
        internal static partial void Full(ILogger log, IPAddress address);

        [LoggerMessage(
            2,
            LogLevel.Warning,
            "The process may open only {OpenFiles} files, so it serves at most {Connections} connections and {Waiters} waiters. Raise the "
                + "hard limit on open files to {NeededFiles} (LimitNOFILE in systemd, --ulimit nofile in Docker), or lower "
                + "LockService__MaxConnections"
        )]
        internal static partial void Lowered(ILogger log, int openFiles, int connections, int waiters, int neededFiles);
    }
}
