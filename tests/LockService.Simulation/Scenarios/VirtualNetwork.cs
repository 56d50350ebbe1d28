using System.Buffers.Binary;
using LockService.Simulation.Machines;
using LockService.Simulation.Network;
using LockService.Testing;

namespace LockService.Simulation.Scenarios;

/// <summary>
/// The way from sessions to ZooKeeper, which fails when a test says so. It has the faults of a <see cref="ZooKeeperProxy"/>; those that last do so for a
/// time that is known before.
/// </summary>
internal sealed class VirtualNetwork(Agenda agenda)
{
    /// <summary>ZooKeeper has answered by then, and the answer is under way.</summary>
    private static readonly TimeSpan s_answered = TimeSpan.FromMilliseconds(0.4);

    private readonly List<Connection> _connections = [];
    private (RequestKind Kind, Action<Connection> Strike)? _next;
    private (long Time, ProxyDirections Directions) _stalledUntil;
    private long _refusedUntil;

    /// <summary>How long everything takes in each direction.</summary>
    internal TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(0.2);

    /// <summary>Whether the fault that was to strike next has not struck yet.</summary>
    internal bool IsFaultWaiting => _next is not null;

    /// <summary>Lets the next such request reach ZooKeeper, and cuts the connection before it is answered.</summary>
    internal void DropNextReply(RequestKind kind) => _next = (kind, connection => connection.Break(loses: false));

    /// <summary>Cuts the connection on which the next such request comes; the request reaches nobody.</summary>
    internal void CutBeforeForwarding(RequestKind kind) => _next = (kind, connection => connection.Break(loses: true));

    /// <summary>Cuts the connection while the answer to the next such request is under way.</summary>
    internal void ResetInMidReply(RequestKind kind) =>
        _next = (kind, connection => agenda.After(s_answered, () => connection.Break(loses: false)));

    /// <summary>One of the three faults by its name.</summary>
    internal void Strike(string fault, RequestKind kind)
    {
        Action<RequestKind> strike = fault switch
        {
            nameof(DropNextReply) => DropNextReply,
            nameof(CutBeforeForwarding) => CutBeforeForwarding,
            _ => ResetInMidReply,
        };
        strike(kind);
    }

    /// <summary>Holds everything that comes back up for a time, from the moment at which the next such request arrives.</summary>
    internal void StallAtNext(RequestKind kind, TimeSpan time) => _next = (kind, _ => Stall(time, ProxyDirections.ToClient));

    /// <summary>Cuts all connections.</summary>
    internal void Cut()
    {
        _connections.ForEach(connection => connection.Break(loses: true));
        _connections.Clear();
    }

    /// <summary>Lets no new connection come about for a time.</summary>
    internal void Refuse(TimeSpan time) => _refusedUntil = agenda.Now + time.Ticks;

    /// <summary>Lets nothing arrive for a time, on new connections neither. What was sent meanwhile arrives afterwards.</summary>
    internal void Stall(TimeSpan time, ProxyDirections directions = ProxyDirections.Both)
    {
        _stalledUntil = (agenda.Now + time.Ticks, directions);
        _connections.ForEach(HoldUp);
    }

    /// <summary>Makes a connection.</summary>
    /// <param name="server">Where to.</param>
    /// <param name="client">Where from.</param>
    /// <param name="arrived">Takes frames, and null at the end of the connection.</param>
    /// <param name="asked">Is told of all that reaches the server.</param>
    /// <param name="answered">Is told of all that comes back.</param>
    internal Connection Connect(
        SimulatedServer server,
        Machine client,
        Action<byte[]?> arrived,
        Action<byte[]?> asked,
        Action<byte[]?> answered
    )
    {
        Connection? connection = null;
        connection = new Connection(agenda, server, client, () => Latency, arrived)
        {
            Asked = frame =>
            {
                asked(frame);
                Perhaps(connection!, frame);
            },
            Answering = answered,
        };
        if (agenda.Now < _refusedUntil)
        {
            connection.Break(loses: true);
            return connection;
        }

        _connections.RemoveAll(one => !one.IsOpen);
        _connections.Add(connection);
        HoldUp(connection);
        return connection;
    }

    private void Perhaps(Connection connection, byte[]? frame)
    {
        if (
            _next is { } next
            && frame is not null
            && (RequestKind)BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(sizeof(int))) == next.Kind
        )
        {
            _next = null;
            next.Strike(connection);
        }
    }

    private void HoldUp(Connection connection)
    {
        var time = new TimeSpan(Math.Max(_stalledUntil.Time - agenda.Now, 0));
        if (_stalledUntil.Directions.HasFlag(ProxyDirections.ToServer))
        {
            connection.ToServer.Hold(time);
        }

        if (_stalledUntil.Directions.HasFlag(ProxyDirections.ToClient))
        {
            connection.ToClient.Hold(time);
        }
    }
}
