using System.Buffers.Binary;
using LockService.Node;
using LockService.Node.Connections;
using LockService.Node.Storage;
using LockService.Node.Tree;
using LockService.Simulation.Machines;
using LockService.ZooKeeper.Protocol;
using LockService.ZooKeeper.Session;

namespace LockService.Simulation.Network;

/// <summary>
/// The ZooKeeper of the simulation: the node of the product, with frames that arrive one by one, a disk that takes its time, and a process that dies.
/// What comes while the disk is busy shares the next write. It may have a follower, which then dies with it.
/// </summary>
internal sealed class SimulatedServer
{
    /// <summary>From the follower to the leader.</summary>
    private static readonly TimeSpan s_hop = TimeSpan.FromMilliseconds(0.3);

    private readonly Agenda _agenda;
    private readonly Random _random;
    private readonly Machine _machine;
    private readonly NodeOptions _options;
    private readonly Func<TimeSpan>? _lag;
    private readonly SortedDictionary<long, byte[]> _disk = [];
    private readonly List<ServedClient> _clients = [];
    private readonly List<Change> _uncommitted = [];

    /// <summary>With a follower: when each session was last heard, since no server of itself may do what the other one does not.</summary>
    private readonly Dictionary<long, (SessionIdentity Session, long HeardAt)> _sessions = [];

    /// <summary>Sessions whose end is not on the disk yet: if the server dies, they are there again.</summary>
    private readonly List<SessionIdentity> _ending = [];

    private Outbox _outbox = new();
    private NodeCore? _core;
    private LaggingFollower? _follower;
    private int _life;
    private bool _isFlushing;
    private long _sweptAt;

    /// <param name="agenda">Where it runs.</param>
    /// <param name="random">Decides which clients the follower gets.</param>
    /// <param name="options">The node's.</param>
    /// <param name="lag">How long the follower is behind; null for no follower.</param>
    internal SimulatedServer(Agenda agenda, Random random, NodeOptions options, Func<TimeSpan>? lag)
    {
        (_agenda, _random, _options, _lag) = (agenda, random, options, lag);
        _machine = new Machine(agenda, random);
        // The first start makes what all servers share.
        _ = new NodeCore(options, _machine.Clock, Disk, new Outbox());
        Start();
    }

    internal bool IsUp => _core is not null;

    /// <summary>What everybody can see of all that was committed.</summary>
    internal Witness Witness { get; } = new();

    /// <summary>How long the disk takes for a write.</summary>
    internal Func<TimeSpan> DiskTime { get; set; } = () => TimeSpan.FromMilliseconds(0.3);

    /// <summary>Asked before each write to the disk. Whoever lets the server die with it sees to its next start.</summary>
    internal Func<WriteFate> Fate { get; set; } = () => WriteFate.Answered;

    /// <summary>Everything that is on the disk.</summary>
    internal TreeStore Disk => new MemoryStore(_disk);

    internal void Start()
    {
        _outbox = new Outbox();
        _follower = _lag is null ? null : new LaggingFollower(_agenda, _options, new(_disk), _machine.Clock, _lag);
        _core = new NodeCore(_options, _machine.Clock, Disk, _outbox);
        _isFlushing = false;
        _sweptAt = _agenda.Now;
        Witness.Follow(_core, _outbox);
        foreach (SessionIdentity session in _sessions.Values.Select(one => one.Session).Concat(_ending).ToArray())
        {
            _sessions[session.Id] = (session, _agenda.Now);
        }

        _ending.Clear();

        int life = ++_life;
        _machine.After(NodeCore.TickInterval, () => Tick(life));
    }

    /// <summary>Ends the process: what was not written is gone, and nobody who waits for it is answered.</summary>
    internal void Crash()
    {
        _core = null;
        _follower?.IsDead = true;
        _uncommitted.Clear();
        _life++;
        foreach (ServedClient client in _clients.ToArray())
        {
            client.Close();
        }
    }

    /// <summary>Accepts a connection; null if nobody listens.</summary>
    internal ServedClient? Accept(Pipe toClient)
    {
        if (!IsUp)
        {
            return null;
        }

        var client = new ServedClient(_outbox, _follower?.Outbox, _follower is not null && _random.Next(3) > 0, toClient, Close);
        _clients.Add(client);
        return client;
    }

    internal void Receive(ServedClient client, byte[]? frame)
    {
        if (_core is null || !_clients.Contains(client))
        {
            return;
        }

        if (frame is null)
        {
            client.Close();
            return;
        }

        if (client.AtLeader.Identity is { Id: not 0 } session)
        {
            _sessions[session.Id] = (session, _agenda.Now);
        }

        if (!client.IsBehind)
        {
            Carry(client, frame);
            return;
        }

        bool isOrdered = client.TryBegin() || IsOrdered(frame);
        client.Waiting.Enqueue((frame, isOrdered));
        if (isOrdered)
        {
            int life = _life;
            _agenda.After(s_hop, () =>
            {
                if (life == _life)
                {
                    Carry(client, frame);
                }
            });
        }
        else
        {
            _follower!.Answer(client);
        }
    }

    /// <summary>Ends a session as its own client could, from another connection.</summary>
    internal void Expire(SessionIdentity session)
    {
        if (_core is not null && session.Id != 0)
        {
            using var writer = new JuteWriter();
            new ConnectRequest(0, (int)session.Timeout.TotalMilliseconds, session.Id, session.Password).WriteTo(writer);
            Command(writer.Written[sizeof(int)..].ToArray(), Header(OpCode.CloseSession));
        }
    }

    /// <summary>Whether both servers must carry it out: what ends a session or changes the tree, and what has to wait for such things.</summary>
    private static bool IsOrdered(byte[] frame) =>
        (OpCode)BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(sizeof(int)))
            is OpCode.Create
                or OpCode.Create2
                or OpCode.CreateContainer
                or OpCode.CreateTtl
                or OpCode.Delete
                or OpCode.SetData
                or OpCode.SetAcl
                or OpCode.Multi
                or OpCode.CloseSession
                or OpCode.Sync;

    private static byte[] Header(OpCode op)
    {
        byte[] frame = new byte[2 * sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(frame, 1);
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(sizeof(int)), (int)op);
        return frame;
    }

    /// <summary>The leader carries a request out.</summary>
    private void Carry(ServedClient client, byte[] frame)
    {
        if (client.AtLeader.IsEnding)
        {
            // The session has moved to another connection.
            client.Close();
            return;
        }

        bool isOrdered = client.IsBehind || client.AtLeader.Session is null || IsOrdered(frame);
        DateTimeOffset now = _machine.Clock.GetUtcNow();
        _core!.Handle(client.AtLeader, frame);
        Witness.Look();
        if (_follower is not null && isOrdered)
        {
            _uncommitted.Add(new Change(client, frame, now, _core.Zxid));
        }

        FlushSoon();
    }

    /// <summary>Requests of nobody's.</summary>
    private void Command(params byte[][] frames)
    {
        var client = new ServedClient(
            _outbox,
            _follower?.Outbox,
            false,
            new Pipe(_agenda, () => TimeSpan.Zero, static _ => { }),
            static _ => { }
        );
        Array.ForEach(frames, frame => Carry(client, frame));
    }

    private void Close(ServedClient client)
    {
        if (_clients.Remove(client))
        {
            _core?.Disconnected(client.AtLeader);
            if (_core is not null && client.IsBehind)
            {
                // After the changes that the client has made.
                _uncommitted.Add(new Change(client, null, _machine.Clock.GetUtcNow(), _core.Zxid));
            }
        }
    }

    private void FlushSoon()
    {
        if (!_isFlushing)
        {
            _isFlushing = true;
            int life = _life;
            _agenda.After(DiskTime(), () => Flush(life));
        }
    }

    private void Flush(int life)
    {
        if (life != _life)
        {
            return;
        }

        _isFlushing = false;
        WriteFate fate = Fate();
        if (fate != WriteFate.Lost)
        {
            _clients.ForEach(client => client.IsMute = fate == WriteFate.Unanswered);
            _core!.Flush();
            _ending.Clear();
            _follower?.Add(_uncommitted);
            _uncommitted.Clear();
        }

        if (fate != WriteFate.Answered)
        {
            Crash();
        }
    }

    private void Tick(int life)
    {
        if (life != _life)
        {
            return;
        }

        if (_follower is null)
        {
            _core!.Tick();
            FlushSoon();
        }
        else
        {
            TickForBoth();
        }

        _machine.After(NodeCore.TickInterval, () => Tick(life));
    }

    /// <summary>What the node does by itself as time passes, as requests that the follower carries out, too.</summary>
    private void TickForBoth()
    {
        foreach ((long id, (SessionIdentity session, long heardAt)) in _sessions.ToArray())
        {
            if (_agenda.Now - heardAt > session.Timeout.Ticks)
            {
                _sessions.Remove(id);
                _ending.Add(session);
                Expire(session);
            }
        }

        if (_agenda.Now - _sweptAt < _options.SweepInterval.Ticks)
        {
            return;
        }

        _sweptAt = _agenda.Now;
        var tree = new DataTree();
        Disk.Load(tree, out _, out _);
        using var writer = new JuteWriter();
        new ConnectRequest(0, 1_000, 0, new byte[16]).WriteTo(writer);
        Command([
            writer.Written[sizeof(int)..].ToArray(),
            .. tree
                .Ending.Where(node => node is { Kind: NodeKind.Container, Creations: > 0, ChildCount: 0 })
                .Select(node => Deletion(node.Path)),
            Header(OpCode.CloseSession),
        ]);
    }

    private static byte[] Deletion(string path)
    {
        using var writer = new JuteWriter();
        writer.WriteRaw(Header(OpCode.Delete));
        writer.WriteString(path);
        writer.WriteInt(-1);
        return writer.Written.ToArray();
    }
}

/// <summary>What becomes of a write to the server's disk.</summary>
internal enum WriteFate
{
    /// <summary>It is done, and the clients are told.</summary>
    Answered,

    /// <summary>It is done, and the server dies before anybody is told.</summary>
    Unanswered,

    /// <summary>The server dies before it is done.</summary>
    Lost,
}
