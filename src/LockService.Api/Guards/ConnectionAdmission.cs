using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace LockService.Api.Guards;

/// <summary>
/// Limits connections so that those who say nothing keep nobody out.
/// <list type="number">
/// <item>A connection is pending until a request on it has been let in. Probes, and callers who do not prove who they are, let none in.</item>
/// <item>It may be silent for as long as one that is idle between two requests: clients open connections that they need only later, and would lose a request on one that is
/// closed at that moment.</item>
/// <item>Pending connections have the room that those in use leave, and always some. If it is full, a new one takes the place of the one that has been silent for
/// longest, of an address that has more than its part. So whoever speaks at once is heard, the probes of an orchestrator above all.</item>
/// <item>Beyond the limit for all others, requests are refused, and probes answered.</item>
/// </list>
/// </summary>
/// <param name="limit">How many connections may be in use.</param>
/// <param name="clock">The clock.</param>
/// <param name="log">Hears, now and then, that there is no room.</param>
internal sealed partial class ConnectionAdmission(long limit, TimeProvider clock, ILogger<ConnectionAdmission> log)
{
    /// <summary>How long a connection may be idle: longer than clients and gateways keep one, so that these close it and no request meets a closed one.</summary>
    internal static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(130);

    /// <summary>Room for pending connections, however many are in use: at 10,000 new ones a second each has a tenth of a second to speak.</summary>
    private const int MinPending = 1000;

    /// <summary>The most of them, however many may be in use: each can have sent most of a request.</summary>
    private const int MaxPending = 10_000;

    private static readonly TimeSpan s_logInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();

    /// <summary>Those that have been silent for longest come first.</summary>
    private readonly LinkedList<ClientConnection> _pending = new();

    /// <summary>How many of them each address has.</summary>
    private readonly Dictionary<IPAddress, int> _addresses = [];

    private long _inUse;
    private long? _loggedAt;

    internal long Limit => limit;

    /// <summary>Serves a connection from its beginning, before TLS, to its end.</summary>
    internal async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var client = new ClientConnection(this, connection, SourceOf(connection.RemoteEndPoint));
        connection.Features.Set(client);
        connection.Features.Set<IDecrementConcurrentConnectionCountFeature>(client);
        connection
            .Features.GetRequiredFeature<IConnectionHeartbeatFeature>()
            .OnHeartbeat(static client => ((ClientConnection)client).CountSecond(), client);
        if (Add(client) is { } surplus)
        {
            surplus.Abort();
            Tell(surplus.Source);
        }

        try
        {
            if (await client.BeginAsync())
            {
                await next(connection);
            }
        }
        finally
        {
            Remove(client);
            client.Seat.Close();
        }
    }

    /// <summary>A request on a pending connection was let in.</summary>
    /// <returns>False if too many connections are in use.</returns>
    internal bool TryAdmit(ClientConnection client)
    {
        lock (_gate)
        {
            if (client.Place.List is null)
            {
                // Another request came first, or it has just been closed.
                return true;
            }

            if (_inUse >= limit)
            {
                return false;
            }

            Forget(client);
            client.IsInUse = true;
            _inUse++;
            return true;
        }
    }

    /// <summary>A pending connection has said something.</summary>
    internal void Refresh(ClientConnection client)
    {
        lock (_gate)
        {
            if (client.Place.List is not null)
            {
                _pending.Remove(client.Place);
                _pending.AddLast(client.Place);
            }
        }
    }

    /// <summary>The connection is over, or counted elsewhere.</summary>
    internal void Remove(ClientConnection client)
    {
        lock (_gate)
        {
            Forget(client);
            _inUse -= client.IsInUse ? 1 : 0;
            client.IsInUse = false;
        }
    }

    /// <returns>The one whose place it takes; null if there was room.</returns>
    private ClientConnection? Add(ClientConnection client)
    {
        lock (_gate)
        {
            _pending.AddLast(client.Place);
            _addresses[client.Source] = _addresses.GetValueOrDefault(client.Source) + 1;
            if (_pending.Count <= Math.Clamp(limit - _inUse, MinPending, MaxPending))
            {
                return null;
            }

            // There is always an address that has no less than the average.
            int part = _pending.Count / _addresses.Count;
            ClientConnection surplus = _pending.First(one => _addresses[one.Source] >= part);
            Forget(surplus);
            return surplus;
        }
    }

    private void Tell(IPAddress source)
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

    private void Forget(ClientConnection client)
    {
        if (client.Place.List is null)
        {
            return;
        }

        _pending.Remove(client.Place);
        if (--_addresses[client.Source] == 0)
        {
            _addresses.Remove(client.Source);
        }
    }

    /// <summary>The address, or of IPv6 the network: whoever has one such address has all that begin alike.</summary>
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
            "There are so many connections without a request that new ones take their places. {Address} has more of them than others: block it if it is no client of yours"
        )]
        internal static partial void Full(ILogger log, IPAddress address);
    }
}
