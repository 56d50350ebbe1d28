using System.Diagnostics.Metrics;
using LockService.Node;
using LockService.Recipes;
using LockService.Recipes.Store;
using LockService.Simulation.Clients;
using LockService.Simulation.Machines;
using LockService.Simulation.Network;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Simulation;

/// <summary>Some instances of the service, a ZooKeeper, and what is between them, all under one seed.</summary>
internal sealed class Cluster
{
    /// <summary>Meters are registered with the process. Those of instances that were killed would stay for ever, with all that they measure.</summary>
    private static readonly List<Meter> s_meters = [];

    private static readonly MeterListener s_listener = Listen();

    private readonly List<SimulatedSession> _sessions = [];
    private readonly Journal? _journal;

    /// <param name="random">Decides everything.</param>
    /// <param name="text">Where to tell what happens; null for nowhere.</param>
    internal Cluster(Random random, TextWriter? text)
    {
        Random = random;
        Chance.Repeatable = random;
        Agenda = new Agenda(random)
        {
            Idle = SendWaiting,
            Lag = random.Next(3) switch
            {
                0 => 0.5,
                1 => 0.1,
                _ => 0,
            },
        };
        _journal = text is null ? null : new Journal(Agenda, text);
        Outside = new Machine(Agenda, random);
        Drift = random.Next(3) switch
        {
            0 => 0.01,
            1 => 0.001,
            _ => 0,
        };
        bool forgetsSoon = random.Next(5) == 0;
        Retention = forgetsSoon ? TimeSpan.FromSeconds(40) : TimeSpan.FromMinutes(10);
        Options = new CoordinationOptions
        {
            SessionTimeout = TimeSpan.FromSeconds(random.Next(2, 11)),
            SweepInterval = TimeSpan.FromSeconds(random.Next(5, 31)),
            StoreDeadline = TimeSpan.FromMilliseconds(random.Next(3) == 0 ? random.Next(100, 1_000) : 2_500),
            MaxWaiters = random.Next(8) == 0 ? random.Next(1, 10) : 10_000,
            IdempotencyRetention = Retention,
            IdempotencySweepInterval = forgetsSoon ? TimeSpan.FromSeconds(20) : TimeSpan.FromHours(1),
            MarkerVersions = random.Next(4) == 0 ? random.Next(2, 50) : 1 << 30,
        };
        Server = new SimulatedServer(
            Agenda,
            random,
            new NodeOptions { MaxSessionTimeout = TimeSpan.FromHours(1), SweepInterval = TimeSpan.FromSeconds(random.Next(1, 30)) },
            LagOfFollower()
        )
        {
            DiskTime = () => SlowDisk + Milliseconds(0.1, 2),
        };
        // Some requests take five round trips, and may have to begin anew.
        Distance = random.Next(4) == 0 ? Options.StoreDeadline / random.Next(60, 1_000) : TimeSpan.Zero;
        Instances = new ServiceInstance[random.Next(2, 5)];
        for (int i = 0; i < Instances.Length; i++)
        {
            Start(i);
        }

        Caller = new Caller(Agenda, Outside, () => Instances) { Latency = () => Milliseconds(0.05, 1) };
    }

    internal Random Random { get; }

    internal Agenda Agenda { get; }

    /// <summary>Where the clients are.</summary>
    internal Machine Outside { get; }

    internal SimulatedServer Server { get; }

    internal ServiceInstance[] Instances { get; }

    internal Caller Caller { get; }

    internal CoordinationOptions Options { get; }

    /// <summary>By how much instances' clocks may be too fast or too slow. Clients know it, and count on so much less.</summary>
    internal double Drift { get; }

    /// <summary>How long a request under a key may be repeated.</summary>
    internal TimeSpan Retention { get; }

    /// <summary>What everything on the way to ZooKeeper and back takes longer, since it is in another region. Mostly it is not.</summary>
    internal TimeSpan Distance { get; }

    /// <summary>What every write to the disk takes longer now.</summary>
    internal TimeSpan SlowDisk { get; set; }

    /// <summary>What everything on the way to ZooKeeper and back takes longer now.</summary>
    internal TimeSpan SlowNetwork { get; set; }

    /// <summary>By how much more than usual the follower is behind now.</summary>
    internal TimeSpan SlowFollower { get; set; }

    /// <summary>Is told of each moment at which something could go wrong: a session has sent bytes, or else some are about to reach it.</summary>
    internal Action<SimulatedSession, bool> Moment { get; set; } = static (_, _) => { };

    /// <summary>Tells the journal, if there is one.</summary>
    internal void Tell(string who, string what) => _journal?.Write(who, what);

    /// <summary>Every instance that was ever started.</summary>
    internal List<ServiceInstance> Started { get; } = [];

    /// <summary>Starts an instance in the place of one that is gone.</summary>
    internal void Start(int place)
    {
        if (Instances[place] is { IsEnding: false, Machine.IsAlive: true })
        {
            return;
        }

        var machine = new Machine(Agenda, Random, 1 + (Drift * ((2 * Random.NextDouble()) - 1)));
        string name = $"instance {place}.{Started.Count}";
        var sessions = new List<SimulatedSession>();
        CoordinationOptions options = Options with
        {
            OpenSession = session => new ZooKeeperClient(session, valid => Open(valid, machine, name, sessions)),
        };
        ILoggerFactory logs = _journal?.LogsOf(name) ?? NullLoggerFactory.Instance;
        Instances[place] = new ServiceInstance(machine, new Coordination(options, machine.Clock, logs), sessions);
        Started.Add(Instances[place]);
    }

    /// <summary>Ends what would outlive the history.</summary>
    internal static void Forget()
    {
        s_meters.ForEach(meter => meter.Dispose());
        s_meters.Clear();
    }

    private static MeterListener Listen()
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, _) =>
            {
                if (instrument.Meter.Name == "LockService.Recipes" && (s_meters.Count == 0 || s_meters[^1] != instrument.Meter))
                {
                    s_meters.Add(instrument.Meter);
                }
            },
        };
        listener.Start();
        return listener;
    }

    private SimulatedSession Open(ZooKeeperOptions options, Machine machine, string name, List<SimulatedSession> sessions)
    {
        SimulatedSession? session = null;
        session = new SimulatedSession(options, machine, Random, arrived => new Connection(
            Agenda,
            Server,
            machine,
            () => Distance + SlowNetwork + Milliseconds(0.05, 0.6),
            arrived
        )
        {
            Asked = frame => _journal?.Asked(name, frame),
            Answering = frame =>
            {
                _journal?.Answered(name, frame);
                Moment(session!, false);
            },
        }) { Sent = () => Moment(session!, true) };
        sessions.Add(session);
        _sessions.Add(session);
        return session;
    }

    /// <summary>In half of the histories there is a follower, which is always a moment behind.</summary>
    private Func<TimeSpan>? LagOfFollower() => Random.Next(2) == 0 ? null : () => SlowFollower + Milliseconds(0.1, 5);

    private void SendWaiting()
    {
        for (int i = 0; i < _sessions.Count; i++)
        {
            _sessions[i].Write();
        }
    }

    private TimeSpan Milliseconds(double least, double most) => TimeSpan.FromMilliseconds(least + (Random.NextDouble() * (most - least)));
}
