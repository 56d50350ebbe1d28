using LockService.Benchmarks;
using LockService.Benchmarks.Backlog;
using LockService.Benchmarks.Curator;
using LockService.Benchmarks.Deployed;
using LockService.Benchmarks.Embedded;
using LockService.Benchmarks.Failover;
using LockService.Benchmarks.Holders;
using LockService.Benchmarks.Libraries;
using LockService.Benchmarks.Observers;
using LockService.Benchmarks.Queues;
using LockService.Benchmarks.Servers;
using LockService.Benchmarks.Startup;
using LockService.Benchmarks.Surge;
using LockService.Benchmarks.ZooKeeperClients;
using LockService.Testing;

if (args is [Observer.Command, string plan])
{
    await Observer.RunAsync(plan);
    return 0;
}

Func<Task> run;
BenchmarkOptions options;
try
{
    options = BenchmarkOptions.Parse([.. args.Skip(1)]);
    run = args.FirstOrDefault() switch
    {
        "all" or "startup" or "zookeeper" when options.Rows.Count > 0 => throw new ArgumentException(
            "--rows needs deployed, libraries, curator, holders, embedded, queues, surge, backlog or failover."
        ),
        "libraries" or "failover" or "zookeeper" when options.Against is not null => throw new ArgumentException(
            "--against needs all, deployed, curator, holders, embedded, queues, startup, surge or backlog."
        ),
        "all" => () => RunAllAsync(options),
        "deployed" => OnNewEnsemble(new DeployedSection(options).RunAsync),
        "libraries" => OnNewEnsemble(new LibrariesSection(options, options.WarmUp).RunAsync),
        "curator" => OnNewEnsemble(new CuratorSection(options, options.WarmUp).RunAsync),
        "holders" => OnNewEnsemble(ensemble => new HoldersSection(options).RunAsync(ensemble, options.WarmUp)),
        "embedded" => new EmbeddedSection(options).RunAsync,
        "queues" => new QueuesSection(options).RunAsync,
        "startup" => OnNewEnsemble(ensemble => new StartupSection(options, ensemble).RunAsync(options.WarmUp)),
        "surge" => new SurgeSection(options).RunAsync,
        "backlog" => new BacklogSection(options).RunAsync,
        "failover" => new FailoverSection(options).RunAsync,
        "zookeeper" => OnNewEnsemble(new ZooKeeperClientsSection(options).RunAsync),
        var command => throw new ArgumentException($"Unknown command '{command}'."),
    };
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"{e.Message}\n\n{BenchmarkOptions.Usage}");
    return 2;
}

string? missing = Prerequisites.FindMissing(args[0], options) ?? CuratorRecipes.FindMissing(args[0]);
if (missing is not null)
{
    Console.Error.WriteLine(missing);
    return 1;
}

await run();
return 0;

static async Task RunAllAsync(BenchmarkOptions options)
{
    await using (ZooKeeperEnsemble ensemble = await Ensembles.StartAsync(Ensembles.LargeHeapGiB))
    {
        await new DeployedSection(options).RunAsync(ensemble);

        // The ensemble is warm by now, so only the libraries, Curator and the load generator need a warm-up.
        await new LibrariesSection(options, options.WarmUp / 2).RunAsync(ensemble);
        await new CuratorSection(options, options.WarmUp / 2).RunAsync(ensemble);
        await new StartupSection(options, ensemble).RunAsync(warmUp: TimeSpan.FromSeconds(5));
        await new ZooKeeperClientsSection(options).RunAsync(ensemble);
        await new HoldersSection(options).RunAsync(ensemble, warmUp: TimeSpan.FromSeconds(5));
    }

    await new EmbeddedSection(options).RunAsync();
    await new QueuesSection(options).RunAsync();
    await new SurgeSection(options).RunAsync();
    await new FailoverSection(options).RunAsync();
}

static Func<Task> OnNewEnsemble(Func<ZooKeeperEnsemble, Task> section) =>
    async () =>
    {
        await using ZooKeeperEnsemble ensemble = await Ensembles.StartAsync(Ensembles.LargeHeapGiB);
        await section(ensemble);
    };
