using System.Buffers.Binary;
using LockService.EmbeddedStore;
using LockService.EmbeddedStore.Connections;
using LockService.EmbeddedStore.Storage;
using LockService.EmbeddedStore.Tree;
using LockService.Simulation.Machines;
using LockService.ZooKeeper.Protocol;
using LockService.ZooKeeper.Session;

namespace LockService.Simulation.Network;

/// <summary>
/// The simulated ZooKeeper: the embedded store's real server core, with a simulated network, disk latency and crashes. Requests that arrive
/// during a disk write are committed together in the next one. An optional <see cref="LaggingFollower"/> crashes and restarts with the
/// leader.
/// </summary>
internal sealed class SimulatedServer
{
    /// <summary>The latency from the follower to the leader.</summary>
    private static readonly TimeSpan s_hop = TimeSpan.FromMilliseconds(0.3);

    private readonly Scheduler _scheduler;
    private readonly Random _random;
    private readonly Machine _machine;
    private readonly EmbeddedStoreOptions _options;
    private readonly Func<TimeSpan>? _lag;
    private readonly SortedDictionary<long, byte[]> _disk = [];
    private readonly List<ServedClient> _clients = [];
    private readonly List<Change> _uncommitted = [];

    /// <summary>
    /// When each session last sent a frame. Used to expire sessions when there is a follower. If each server core expired sessions by its
    /// own timer, the leader and the follower would do so at different zxids and diverge. This class therefore closes an expired session
    /// with an ordinary request, which both apply in the same order.
    /// </summary>
    private readonly Dictionary<long, (SessionIdentity Session, long HeardAt)> _sessions = [];

    /// <summary>
    /// Sessions whose expiry is not yet on disk. If the server crashes first, they exist again after the restart and must be expired again.
    /// </summary>
    private readonly List<SessionIdentity> _ending = [];

    private Outbox _outbox = new();
    private ServerStateMachine? _stateMachine;
    private LaggingFollower? _follower;
    private int _incarnation;
    private bool _isFlushing;
    private bool _isWitnessed;
    private long _sweptAt;

    /// <param name="scheduler">The scheduler.</param>
    /// <param name="random">Decides which clients connect to the follower.</param>
    /// <param name="options">The embedded store's settings.</param>
    /// <param name="lag">Returns the follower's replication delay. Pass null to run without a follower.</param>
    /// <param name="isWitnessed">False to leave the <see cref="Witness"/> empty until <see cref="StartWitness"/>.</param>
    internal SimulatedServer(Scheduler scheduler, Random random, EmbeddedStoreOptions options, Func<TimeSpan>? lag, bool isWitnessed = true)
    {
        (_scheduler, _random, _options, _lag) = (scheduler, random, options, lag);
        _isWitnessed = isWitnessed;
        _machine = new Machine(scheduler, random);
        // Initialize the disk once, so that the leader and the follower start from the same state.
        _ = new ServerStateMachine(options, _machine.Clock, Disk, new Outbox());
        Start();
    }

    internal VirtualClock Clock => _machine.Clock;

    internal bool IsUp => _stateMachine is not null;

    internal int WatchCount => _stateMachine!.WatchCount;

    /// <summary>The record of all committed transactions.</summary>
    internal Witness Witness { get; } = new();

    /// <summary>Returns the duration of the next disk write.</summary>
    internal Func<TimeSpan> DiskTime { get; set; } = () => TimeSpan.FromMilliseconds(0.3);

    /// <summary>Chooses the fault for each disk write. If it crashes the server, the callback must also schedule the restart.</summary>
    internal Func<WriteFate> Fate { get; set; } = () => WriteFate.Answered;

    /// <summary>The committed state.</summary>
    internal TreeStore Disk => new MemoryStore(_disk);

    internal void StartWitness()
    {
        _isWitnessed = true;
        Witness.Follow(_stateMachine!, _outbox);
    }

    internal void Start()
    {
        _outbox = new Outbox();
        _follower = _lag is null ? null : new LaggingFollower(_scheduler, _options, new(_disk), _machine.Clock, _lag);
        _stateMachine = new ServerStateMachine(_options, _machine.Clock, Disk, _outbox);
        _isFlushing = false;
        _sweptAt = _scheduler.Now;
        if (_isWitnessed)
        {
            StartWitness();
        }

        foreach (SessionIdentity session in _sessions.Values.Select(entry => entry.Session).Concat(_ending).ToArray())
        {
            _sessions[session.Id] = (session, _scheduler.Now);
        }

        _ending.Clear();

        int incarnation = ++_incarnation;
        _machine.After(ServerStateMachine.TickInterval, () => Tick(incarnation));
    }

    /// <summary>Crashes the server. Uncommitted writes are lost, and their clients get no reply.</summary>
    internal void Crash()
    {
        _stateMachine = null;
        _follower?.IsDead = true;
        _uncommitted.Clear();
        _incarnation++;
        foreach (ServedClient client in _clients.ToArray())
        {
            client.Close();
        }
    }

    /// <summary>Accepts a connection, or returns null if the server is down.</summary>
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
        if (_stateMachine is null || !_clients.Contains(client))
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
            _sessions[session.Id] = (session, _scheduler.Now);
        }

        if (!client.IsBehind)
        {
            Execute(client, frame);
            return;
        }

        bool isOrdered = client.TryBegin() || IsOrdered(frame);
        client.Waiting.Enqueue((frame, isOrdered));
        if (isOrdered)
        {
            int incarnation = _incarnation;
            _scheduler.After(s_hop, () =>
            {
                if (incarnation == _incarnation)
                {
                    Execute(client, frame);
                }
            });
        }
        else
        {
            _follower!.Response(client);
        }
    }

    /// <summary>Ends a session by taking it over on another connection and closing it.</summary>
    internal void Expire(SessionIdentity session)
    {
        if (_stateMachine is not null && session.Id != 0)
        {
            using var writer = new JuteWriter();
            new ConnectRequest(0, (int)session.Timeout.TotalMilliseconds, session.Id, session.Password).WriteTo(writer);
            Command(writer.Written[sizeof(int)..].ToArray(), Header(OpCode.CloseSession));
        }
    }

    /// <summary>Whether the request must go through the leader: a write, a session close, or a sync.</summary>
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

    /// <summary>Executes a request on the leader.</summary>
    private void Execute(ServedClient client, byte[] frame)
    {
        if (client.AtLeader.IsClosing)
        {
            // The session has moved to another connection.
            client.Close();
            return;
        }

        bool isOrdered = client.IsBehind || client.AtLeader.Session is null || IsOrdered(frame);
        DateTimeOffset now = _machine.Clock.GetUtcNow();
        _stateMachine!.Handle(client.AtLeader, frame);
        if (_isWitnessed)
        {
            Witness.Look();
        }

        if (_follower is not null && isOrdered)
        {
            _uncommitted.Add(new Change(client, frame, now, _stateMachine.Zxid));
        }

        FlushSoon();
    }

    /// <summary>Executes requests on a temporary internal connection, and discards the replies.</summary>
    private void Command(params byte[][] frames)
    {
        var client = new ServedClient(
            _outbox,
            _follower?.Outbox,
            false,
            new Pipe(_scheduler, () => TimeSpan.Zero, static _ => { }),
            static _ => { }
        );
        Array.ForEach(frames, frame => Execute(client, frame));
    }

    private void Close(ServedClient client)
    {
        if (_clients.Remove(client))
        {
            _stateMachine?.Disconnected(client.AtLeader);
            if (_stateMachine is not null && client.IsBehind)
            {
                // Replicate the disconnect in order, after the client's earlier writes.
                _uncommitted.Add(new Change(client, null, _machine.Clock.GetUtcNow(), _stateMachine.Zxid));
            }
        }
    }

    private void FlushSoon()
    {
        if (!_isFlushing)
        {
            _isFlushing = true;
            int incarnation = _incarnation;
            _scheduler.After(DiskTime(), () => Flush(incarnation));
        }
    }

    private void Flush(int incarnation)
    {
        if (incarnation != _incarnation)
        {
            return;
        }

        _isFlushing = false;
        WriteFate fate = Fate();
        if (fate != WriteFate.Lost)
        {
            _clients.ForEach(client => client.IsMute = fate == WriteFate.Unanswered);
            _stateMachine!.Flush();
            _ending.Clear();
            _follower?.Add(_uncommitted);
            _uncommitted.Clear();
        }

        if (fate != WriteFate.Answered)
        {
            Crash();
        }
    }

    private void Tick(int incarnation)
    {
        if (incarnation != _incarnation)
        {
            return;
        }

        if (_follower is null)
        {
            _stateMachine!.Tick();
            FlushSoon();
        }
        else
        {
            TickForBoth();
        }

        _machine.After(ServerStateMachine.TickInterval, () => Tick(incarnation));
    }

    /// <summary>Expires sessions and deletes empty containers through ordinary requests, so that the follower applies them too.</summary>
    private void TickForBoth()
    {
        foreach ((long id, (SessionIdentity session, long heardAt)) in _sessions.ToArray())
        {
            if (_scheduler.Now - heardAt > session.Timeout.Ticks)
            {
                _sessions.Remove(id);
                _ending.Add(session);
                Expire(session);
            }
        }

        if (_scheduler.Now - _sweptAt < _options.SweepInterval.Ticks)
        {
            return;
        }

        _sweptAt = _scheduler.Now;
        var tree = new DataTree();
        Disk.Load(tree, out _, out _);
        using var writer = new JuteWriter();
        new ConnectRequest(0, 1_000, 0, new byte[16]).WriteTo(writer);
        Command([
            writer.Written[sizeof(int)..].ToArray(),
            .. tree
                .Expirable.Where(node => node is { Kind: NodeKind.Container, ChildrenCreated: > 0, ChildCount: 0 })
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

/// <summary>The fault injected into one disk write.</summary>
internal enum WriteFate
{
    /// <summary>No fault: the write is committed and the clients get their replies.</summary>
    Answered,

    /// <summary>The write is committed, but the server crashes before it replies.</summary>
    Unanswered,

    /// <summary>The server crashes before the write is committed.</summary>
    Lost,
}
