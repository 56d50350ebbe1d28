using LockService.Benchmarks.Deployed;
using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Curator;

/// <summary>
/// Measures a busy semaphore, an election's handovers and the readers of one lock, through one instance and through two. Apache Curator
/// runs the same workloads on the same ensemble, with the same delay.
/// </summary>
internal sealed class CuratorSection(BenchmarkOptions options, TimeSpan warmUp)
{
    private const double RoundTripMs = 20;
    private const int Clients = RecipeDeployment.Clients;

    private static readonly DeployedRow s_readers = Row("readers", $"One lock, {Clients} readers", _ => Recipe.ReadLock);

    private static readonly DeployedRow[] s_allRows =
    [
        Row("semaphore", $"One semaphore with {RecipeDeployment.Permits} permits, {Clients} clients", _ => Recipe.Permit),
        Row("election", $"Handovers of one election, {Clients} candidates", _ => Recipe.Leadership),
        s_readers,
    ];

    /// <summary>Readers alone cannot violate a safety rule, so this unmeasured workload checks that they exclude a writer.</summary>
    private static readonly DeployedRow s_readersAndWriter = Row("", "", client => client == 0 ? Recipe.WriteLock : Recipe.ReadLock);

    private readonly IReadOnlyList<DeployedRow> _rows = options.Choose(s_allRows, row => row.Key);

    internal async Task RunAsync(ZooKeeperEnsemble ensemble)
    {
        ZooKeeperServer leader = await ensemble.LeaderAsync();
        await using var curator = new CuratorRecipes(leader.Port);
        string curatorVersion = await curator.DescribeAsync();
        List<ServiceRecipes> services = [];
        try
        {
            foreach ((string build, string executable) in options.Builds)
            {
                foreach ((int instances, string title) in new[] { (1, "one instance"), (2, "two instances") })
                {
                    services.Add(new ServiceRecipes($"{build}, {title}", leader.Port));
                    await services[^1].StartAsync(executable, instances);
                }
            }

            // Curator gets half of the warm-up, because both its JVM and ZooKeeper's have to compile its code paths.
            await WarmUpAsync(curator, warmUp / 2);
            foreach (ServiceRecipes service in services)
            {
                await WarmUpAsync(service, warmUp / 2 / services.Count);
            }

            Table table = await MeasureAsync([.. services, curator]);
            if (await ensemble.LeaderAsync() != leader)
            {
                await Console.Error.WriteLineAsync("ZooKeeper changed its leader, so the links led to a follower. Run this section again.");
            }

            Report.Write(options, "curator", $"{await ensemble.DescribeAsync()}, {ServiceDeployment.Description}, {curatorVersion}", table);
        }
        finally
        {
            await Task.WhenAll(services.Select(service => service.DisposeAsync().AsTask()));
        }
    }

    private static DeployedRow Row(string key, string title, Func<int, Recipe> recipeOf) =>
        new(key, title, [RoundTripMs], Clients, (system, client) => ((RecipeDeployment)system).CycleAsync(client, recipeOf(client)));

    private async Task<Table> MeasureAsync(Deployment[] systems)
    {
        if (_rows.Contains(s_readers))
        {
            foreach (Deployment system in systems)
            {
                await Round.RunAsync(s_readersAndWriter, system, options.Round / 2);
            }
        }

        (_, Table throughput) = await new Comparison(options, systems).MeasureAsync(_rows);
        Table table = throughput.Without(Comparison.RoundTripsColumn);
        return table with { Head = [$"Grants a second, {RoundTripMs} ms from ZooKeeper", .. table.Head.Skip(1)] };
    }

    /// <summary>Runs the workloads without a delay, so that the JIT compilers see them often.</summary>
    private async Task WarmUpAsync(RecipeDeployment system, TimeSpan duration)
    {
        foreach (DeployedRow row in _rows)
        {
            await Round.RunAsync(row with { RoundTripsMs = [0] }, system, duration / _rows.Count);
        }
    }
}
