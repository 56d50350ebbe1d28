using LockService.Benchmarks.Deployed;
using LockService.Benchmarks.Libraries;
using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Queues;

/// <summary>Measures one queue of the service, beside a RabbitMQ quorum queue and a PostgreSQL table. There are no network delays.</summary>
internal sealed class QueuesSection(BenchmarkOptions options)
{
    internal const string RabbitMq = "rabbitmq";
    internal const string Postgres = "postgres";
    internal const string SinglePostgres = "postgres-single";
    private const string OneInstance = "one";
    private const string TwoInstances = "two";
    private const string Embedded = "embedded";

    private readonly IReadOnlyList<string> _rows = options.Choose(
        [.. QueueWorkload.All.Select(workload => workload.Key), .. Library.All.Select(library => library.Key)],
        (string key) => key
    );

    private readonly List<QueueSystem> _systems = [];
    private readonly List<QueueSystem> _onZooKeeper = [];

    /// <summary>The names, versions and settings of the servers.</summary>
    private readonly SortedSet<string> _servers = [];
    private ZooKeeperEnsemble? _ensemble;

    /// <summary>The names for the <c>--systems</c> option: the systems with three servers, and then those with one.</summary>
    internal static IReadOnlyList<string> Systems { get; } = [OneInstance, TwoInstances, RabbitMq, Postgres, Embedded, SinglePostgres];

    internal async Task RunAsync()
    {
        try
        {
            foreach (string system in options.Systems)
            {
                await StartAsync(system);
            }

            await WarmUpAsync();
            await MeasureAsync();
        }
        finally
        {
            await StopAsync();
        }
    }

    private async Task StopAsync()
    {
        await Task.WhenAll(_systems.Select(system => system.DisposeAsync().AsTask()));
        if (_ensemble is not null)
        {
            await _ensemble.DisposeAsync();
        }
    }

    private async Task StartAsync(string system)
    {
        switch (system)
        {
            case OneInstance:
                await StartOnZooKeeperAsync("one instance", instances: 1);
                break;
            case TwoInstances:
                await StartOnZooKeeperAsync("two instances", instances: 2);
                break;
            case RabbitMq:
                RabbitMqQueues rabbit = await RabbitMqQueues.StartAsync();
                _systems.Add(rabbit);
                _servers.Add(rabbit.Description);
                break;
            case Postgres or SinglePostgres:
                _systems.Add(await PostgresQueues.StartAsync(isReplicated: system == Postgres));
                _servers.Add(PostgresServer.Description);
                break;
            default:
                foreach ((string build, string executable) in options.Builds)
                {
                    await AddService($"{build}, embedded").Service.StartEmbeddedAsync(executable);
                }

                _servers.Add(ServiceDeployment.EmbeddedDescription);
                break;
        }
    }

    private async Task StartOnZooKeeperAsync(string title, int instances)
    {
        _ensemble ??= await Ensembles.StartAsync(Ensembles.LargeHeapGiB);
        _servers.Add($"{await _ensemble.DescribeAsync()}, {ServiceDeployment.Description}");
        int[] ports = [.. Enumerable.Repeat((await _ensemble.LeaderAsync()).Port, instances)];
        foreach ((string build, string executable) in options.Builds)
        {
            ServiceQueues system = AddService($"{build}, {title}");
            _onZooKeeper.Add(system);
            await system.Service.StartAsync(executable, $"/queues-{_systems.Count}", ports);
        }
    }

    private ServiceQueues AddService(string name)
    {
        var system = new ServiceQueues(new ServiceDeployment(name, leaderPort: null));
        _systems.Add(system);
        return system;
    }

    /// <summary>Only ZooKeeper's JIT compilers need more than the unmeasured rounds of each row.</summary>
    private async Task WarmUpAsync()
    {
        foreach (QueueSystem system in _onZooKeeper)
        {
            TimeSpan share = options.WarmUp / _onZooKeeper.Count / 2;
            await QueueComparison.WarmUpAsync(system, QueueWorkload.InBatches, share);
            await QueueComparison.WarmUpAsync(system, QueueWorkload.Singly, share);
        }
    }

    private async Task MeasureAsync()
    {
        var comparison = new QueueComparison(options, _systems);
        string[] head = ["Messages a second", .. _systems.Select(system => system.Name)];
        List<string[]> rows = [];
        foreach (QueueWorkload workload in QueueWorkload.All.Where(workload => _rows.Contains(workload.Key)))
        {
            string[][] measured = await comparison.MeasureAsync(workload);
            Array.ForEach(measured, Add);
        }

        foreach (Library library in Library.All.Where(library => _rows.Contains(library.Key)))
        {
            Add(await comparison.MeasureAsync(library));
        }

        int[] retries = [.. _systems.Select(system => (system as ServiceQueues)?.Retries ?? 0)];
        if (retries.Any(count => count > 0))
        {
            Add(["Requests that failed and were retried, in all rounds", .. retries.Select(count => $"{count:N0}")]);
        }

        Report.Write(options, "queues", string.Join(", ", _servers), new Table(head, rows));

        void Add(string[] row)
        {
            rows.Add(row);
            Console.Error.WriteLine(string.Join(" | ", row));
        }
    }
}
