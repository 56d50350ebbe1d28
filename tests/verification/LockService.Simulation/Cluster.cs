using System.Diagnostics.Metrics;
using LockService.EmbeddedStore;
using LockService.Recipes;
using LockService.Recipes.Preview;
using LockService.Simulation.Clients;
using LockService.Simulation.Machines;
using LockService.Simulation.Network;
using LockService.Store;
using LockService.ZooKeeper;

namespace LockService.Simulation;

/// <summary>
/// The simulated system of one seeded run (a "history"): several instances, a ZooKeeper server, and the network. The seed determines its
/// configuration.
/// </summary>
internal sealed class Cluster
{
    /// <summary>
    /// The metrics meters that the instances have created. A killed instance never disposes of its meter, and the runtime keeps every
    /// undisposed meter alive, together with the instance that it refers to. To avoid that memory leak, <see cref="Forget"/> disposes of
    /// the meters after each run.
    /// </summary>
    private static readonly List<Meter> s_meters = [];

    private static readonly MeterListener s_listener = Listen();

    private readonly List<SimulatedSession> _sessions = [];
    private readonly Journal? _journal;

    /// <param name="random">The seeded source of all randomness.</param>
    /// <param name="text">Receives the journal, or null for none.</param>
    internal Cluster(Random random, TextWriter? text)
    {
        Random = random;
        RandomSource.Seeded = random;
        Scheduler = new Scheduler(random)
        {
            Idle = SendWaiting,
            Lag = random.Next(3) switch
            {
                0 => 0.5,
                1 => 0.1,
                _ => 0,
            },
        };
        _journal = text is null ? null : new Journal(Scheduler, text);
        Outside = new Machine(Scheduler, random);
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
            AddServices = PreviewRegistration.AddPreview,
            SessionTimeout = TimeSpan.FromSeconds(random.Next(2, 11)),
            SweepInterval = TimeSpan.FromSeconds(random.Next(5, 31)),
            StoreDeadline = TimeSpan.FromMilliseconds(random.Next(3) == 0 ? random.Next(100, 1_000) : 2_500),
            MaxWaiters = random.Next(8) == 0 ? random.Next(1, 10) : 10_000,
            IdempotencyRetention = Retention,
            SequenceZnodeVersions = random.Next(4) == 0 ? random.Next(2, 50) : 1 << 30,
            PageEntries = random.Next(2, 5),
        };
        Server = new SimulatedServer(
            Scheduler,
            random,
            new EmbeddedStoreOptions
            {
                MaxSessionTimeout = TimeSpan.FromHours(1),
                SweepInterval = TimeSpan.FromSeconds(random.Next(1, 30)),
            },
            LagOfFollower()
        )
        {
            DiskTime = () => SlowDisk + Milliseconds(0.1, 2),
        };
        // In a quarter of the runs, ZooKeeper is far away. Keep the latency well below StoreDeadline, so that requests do not time out
        // without a fault: some take five round trips and may be retried.
        Distance = random.Next(4) == 0 ? Options.StoreDeadline / random.Next(60, 1_000) : TimeSpan.Zero;
        Instances = new ServiceInstance[random.Next(2, 5)];
        Caller = new Caller(Scheduler, Outside, () => Instances) { Latency = () => Milliseconds(0.05, 1) };
        for (int i = 0; i < Instances.Length; i++)
        {
            Start(i);
        }
    }

    internal Random Random { get; }

    internal Scheduler Scheduler { get; }

    /// <summary>The machine on which the clients run. Its clock is exact.</summary>
    internal Machine Outside { get; }

    internal SimulatedServer Server { get; }

    internal ServiceInstance[] Instances { get; }

    internal Caller Caller { get; }

    internal CoordinationOptions Options { get; }

    /// <summary>The maximum rate error of the instances' clocks, as a fraction. Clients shorten their leases by this fraction.</summary>
    internal double Drift { get; }

    /// <summary>How long idempotency records are kept.</summary>
    internal TimeSpan Retention { get; }

    /// <summary>The constant extra one-way latency to ZooKeeper, as if it were in another region. Usually zero.</summary>
    internal TimeSpan Distance { get; }

    /// <summary>The extra latency of disk writes that a fault currently adds.</summary>
    internal TimeSpan SlowDisk { get; set; }

    /// <summary>The extra one-way latency to ZooKeeper that a fault currently adds.</summary>
    internal TimeSpan SlowNetwork { get; set; }

    /// <summary>The extra lag of the follower that a fault currently adds.</summary>
    internal TimeSpan SlowFollower { get; set; }

    /// <summary>
    /// Called at each point where a fault may be injected. The second argument is true if the session has just sent data, and false if it
    /// is about to receive data.
    /// </summary>
    internal Action<SimulatedSession, bool> Moment { get; set; } = static (_, _) => { };

    /// <summary>Writes a line to the run's trace (its <see cref="Journal"/>), if tracing is enabled.</summary>
    internal void Tell(string who, string what) => _journal?.Write(who, what);

    /// <summary>Every instance that was ever started.</summary>
    internal List<ServiceInstance> Started { get; } = [];

    /// <summary>Starts an instance in slot <paramref name="place"/>, unless the instance there is still running.</summary>
    internal void Start(int place)
    {
        if (Instances[place] is { IsShuttingDown: false, Machine.IsAlive: true })
        {
            return;
        }

        var machine = new Machine(Scheduler, Random, 1 + (Drift * ((2 * Random.NextDouble()) - 1)));
        string name = $"instance {place}.{Started.Count}";
        var sessions = new List<SimulatedSession>();
        CoordinationOptions options = Options with
        {
            OpenSession = session => new ZooKeeperClient(session, valid => Open(valid, machine, name, sessions)),
        };
        var logs = new InstanceLog(name, _journal, bug => Caller.Report(bug)) { IsStoreDurable = true };
        Instances[place] = new ServiceInstance(machine, new CoordinationInstance(options, machine.Clock, logs), sessions);
        Started.Add(Instances[place]);
    }

    /// <summary>
    /// Disposes of the instances' metrics meters, which would otherwise keep the finished run in memory. Call it after each run.
    /// </summary>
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
            Scheduler,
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

    /// <summary>
    /// In half of the runs, returns a function that gives the replication delay of a lagging ZooKeeper follower. In the other runs, returns
    /// null, which means that there is no follower.
    /// </summary>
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
