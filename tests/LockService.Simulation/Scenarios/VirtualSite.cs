using LockService.Node;
using LockService.Recipes;
using LockService.Recipes.Store;
using LockService.Simulation.Machines;
using LockService.Simulation.Network;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Simulation.Scenarios;

/// <summary>A ZooKeeper and instances of the service in virtual time. Nothing goes wrong but what a test asks for.</summary>
internal sealed class VirtualSite
{
    private readonly Random _random = new(1);
    private readonly Agenda _agenda;
    private readonly Machine _machine;
    private readonly SimulatedServer _server;
    private readonly Journal? _journal;
    private readonly List<SimulatedSession> _sessions = [];
    private readonly List<Coordination> _started = [];

    /// <param name="journal">Where to tell what happens; null for nowhere.</param>
    internal VirtualSite(TextWriter? journal)
    {
        Chance.Repeatable = _random;
        _agenda = new Agenda(_random) { Idle = () => _sessions.ForEach(session => session.Write()) };
        _journal = journal is null ? null : new Journal(_agenda, journal);
        _machine = new Machine(_agenda, _random);
        _server = new SimulatedServer(_agenda, _random, new NodeOptions(), lag: null);
        Observer = Open(new ZooKeeperOptions { Servers = ConnectString.Parse("observed"), Clock = Clock }, NewNetwork(), "observer");
    }

    /// <summary>The time of all instances, and of tests.</summary>
    internal TimeProvider Clock => _machine.Clock;

    /// <summary>The time since the test began.</summary>
    internal TimeSpan Now => new(_agenda.Now);

    /// <summary>A session of its own, that sees the nodes as they are.</summary>
    internal ZooKeeperClient Observer { get; }

    private string NextName => $"instance {_started.Count}";

    private ILoggerFactory NextLogs => _journal?.LogsOf(NextName) ?? NullLoggerFactory.Instance;

    /// <summary>Lets time pass.</summary>
    internal Task PassAsync(TimeSpan time) => Task.Delay(time, Clock);

    /// <summary>A network that a test can disturb.</summary>
    internal VirtualNetwork NewNetwork() => new(_agenda);

    /// <summary>The service's default settings, for an instance that a test makes itself.</summary>
    /// <param name="network">Its way to ZooKeeper. Default: one that is always in order.</param>
    internal CoordinationOptions Options(VirtualNetwork? network = null)
    {
        string name = NextName;
        network ??= NewNetwork();
        return new CoordinationOptions { OpenSession = session => Open(session, network, name) };
    }

    /// <summary>Starts an instance. It ends with the test.</summary>
    /// <param name="change">Changes to the service's default settings.</param>
    /// <param name="network">Its way to ZooKeeper. Default: one that is always in order.</param>
    internal Coordination Start(Func<CoordinationOptions, CoordinationOptions>? change = null, VirtualNetwork? network = null)
    {
        CoordinationOptions options = Options(network);
        var instance = new Coordination(change?.Invoke(options) ?? options, Clock, NextLogs);
        _started.Add(instance);
        return instance;
    }

    /// <summary>Starts instances that are far from ZooKeeper.</summary>
    /// <param name="count">How many.</param>
    /// <param name="latencyMs">How long everything takes in each direction.</param>
    internal Coordination[] StartDistant(int count, double latencyMs) =>
        [
            .. Enumerable
                .Range(0, count)
                .Select(_ =>
                {
                    VirtualNetwork network = NewNetwork();
                    network.Latency = TimeSpan.FromMilliseconds(latencyMs);
                    return Start(network: network);
                }),
        ];

    /// <summary>Starts an instance that serves callers and does nothing for the service as a whole. The test ends it.</summary>
    /// <param name="change">Changes to the service's default settings.</param>
    /// <param name="network">Its way to ZooKeeper. Default: one that is always in order.</param>
    internal Coordination StartWithoutUpkeep(Func<CoordinationOptions, CoordinationOptions>? change = null, VirtualNetwork? network = null)
    {
        CoordinationOptions options = Options(network);
        return new Coordination(change?.Invoke(options) ?? options, Clock, NextLogs, keepsHouse: false);
    }

    internal Task PlayAsync(Func<VirtualSite, Task> play) =>
        _agenda.RunAsync(async () =>
        {
            await play(this).ConfigureAwait(false);
            foreach (Coordination instance in _started)
            {
                await instance.DisposeAsync().ConfigureAwait(false);
            }

            await Observer.DisposeAsync().ConfigureAwait(false);
        });

    private ZooKeeperClient Open(ZooKeeperOptions options, VirtualNetwork network, string name) => new(options, valid =>
        {
            var session = new SimulatedSession(valid, _machine, _random, arrived =>
                network.Connect(_server, _machine, arrived, frame => _journal?.Asked(name, frame), frame => _journal?.Answered(name, frame))
            );
            _sessions.Add(session);
            return session;
        });
}
