using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>Faults that kill, freeze and restart instances of the service.</summary>
internal static class InstanceNemeses
{
    /// <summary>
    /// Kills an instance. Its pending responses are lost, and its waiters are removed when its ZooKeeper session expires. The leases that
    /// it granted remain valid.
    /// </summary>
    internal static INemesis Kill { get; } =
        new Nemesis("kill -9 of an instance", NemesisTarget.Instances, (cluster, random, endEarly) =>
            RestartAsync([One(cluster, random)], instance => instance.KillAsync(), Nemesis.Between(random, 0, 5), endEarly)
        );

    /// <summary>Shuts an instance down gracefully.</summary>
    internal static INemesis ShutDown { get; } =
        new Nemesis("SIGTERM of an instance", NemesisTarget.Instances, (cluster, random, endEarly) =>
            RestartAsync([One(cluster, random)], instance => instance.ShutDownAsync(), Nemesis.Between(random, 0, 3), endEarly)
        );

    /// <summary>
    /// Freezes an instance for longer than its session timeout, so that it resumes with stale state and an expired session.
    /// </summary>
    internal static INemesis Freeze { get; } =
        new Nemesis("SIGSTOP of an instance", NemesisTarget.Instances, (cluster, random, endEarly) =>
            FreezeAsync(One(cluster, random), Nemesis.Between(random, 5, 8), endEarly)
        );

    /// <summary>
    /// Freezes an instance for about one lease TTL, which is less than its session timeout. When the instance resumes, it sends responses
    /// that may be stale by then.
    /// </summary>
    internal static INemesis FreezeBriefly { get; } =
        new Nemesis("SIGSTOP of an instance for about a lease", NemesisTarget.Instances, (cluster, random, endEarly) =>
            FreezeAsync(One(cluster, random), Nemesis.Between(random, 0.5, 3), endEarly)
        );

    /// <summary>Freezes an instance for longer than its waiters may take to fail over.</summary>
    internal static INemesis FreezeLong { get; } =
        new Nemesis("SIGSTOP of an instance for 30 s", NemesisTarget.Instances, (cluster, random, endEarly) =>
            FreezeAsync(One(cluster, random), TimeSpan.FromSeconds(30), endEarly)
        );

    /// <summary>Restarts all instances gracefully, each as soon as the previous one responds.</summary>
    internal static INemesis RollingRestart { get; } =
        new Nemesis("rolling restart of all instances", NemesisTarget.Instances, async (cluster, random, endEarly) =>
        {
            foreach (Instance instance in Nemesis.Shuffled(random, cluster.Instances))
            {
                if (!endEarly.IsCancellationRequested)
                {
                    await RestartAsync([instance], i => i.ShutDownAsync(), TimeSpan.Zero, endEarly);
                }
            }
        });

    /// <summary>Kills all instances at once, so that no instance tracks lease expiry until one is back.</summary>
    internal static INemesis KillAll { get; } =
        new Nemesis("kill -9 of all instances", NemesisTarget.Instances, (cluster, random, endEarly) =>
            RestartAsync(cluster.AllInstances, instance => instance.KillAsync(), Nemesis.Between(random, 0, 3), endEarly)
        )
        {
            EndsService = true,
        };

    /// <summary>Replaces an instance with one that receives requests for some seconds before it first reaches ZooKeeper.</summary>
    internal static INemesis StartLate { get; } =
        new Nemesis("instance that reaches ZooKeeper late", NemesisTarget.Instances, async (cluster, random, endEarly) =>
        {
            Instance instance = One(cluster, random);
            TimeSpan time = Nemesis.Between(random, 1, 5);
            await instance.KillAsync();
            try
            {
                instance.UseOnly(_ => false);
                await instance.StartAsync();
                await Nemesis.HoldAsync(time, endEarly);
            }
            finally
            {
                Array.ForEach([.. instance.ToZooKeeper], link => link.Admit());
            }
        });

    /// <summary>Kills an instance several times, each time as soon as it responds again.</summary>
    internal static INemesis CrashLoop { get; } =
        new Nemesis("crash loop of an instance", NemesisTarget.Instances, async (cluster, random, endEarly) =>
        {
            Instance instance = One(cluster, random);
            for (int left = random.Next(3, 6); left > 0 && !endEarly.IsCancellationRequested; left--)
            {
                await RestartAsync([instance], i => i.KillAsync(), Nemesis.Between(random, 0, 0.3), endEarly);
            }
        });

    /// <summary>Stops instances, and restarts them after a delay.</summary>
    /// <param name="instances">The instances to stop.</param>
    /// <param name="end">
    /// Stops one instance. It throws if the process has already exited by itself, which would be a bug in the service.
    /// </param>
    /// <param name="time">How long the instances stay down.</param>
    /// <param name="endEarly">Ends the fault early.</param>
    /// <param name="environment">Additional environment variables for the restarted processes.</param>
    internal static async Task RestartAsync(
        IReadOnlyList<Instance> instances,
        Func<Instance, Task> end,
        TimeSpan time,
        CancellationToken endEarly,
        IReadOnlyList<string>? environment = null
    )
    {
        try
        {
            await Task.WhenAll(instances.Select(end));
            await Nemesis.HoldFaultAsync(time, endEarly);
        }
        finally
        {
            await Task.WhenAll(instances.Select(instance => instance.StartAsync(environment)));
        }
    }

    internal static Instance One(FaultCluster cluster, Random random) => Nemesis.OneOf(random, cluster.Instances);

    private static async Task FreezeAsync(Instance instance, TimeSpan time, CancellationToken endEarly)
    {
        if (instance.Process is not { } process)
        {
            return;
        }

        await process.FreezeAsync();
        try
        {
            await Nemesis.HoldFaultAsync(time, endEarly);
        }
        finally
        {
            await process.ThawAsync();
        }
    }
}
