using LockService.EmbeddedStore.Storage;
using LockService.EmbeddedStore.Tree;
using LockService.Simulation.Faults;
using LockService.Simulation.Streams;
using LockService.Simulation.Workloads;
using LockService.Simulation.Workloads.MixedQueues;
using LockService.Testing.Histories;

namespace LockService.Simulation;

/// <summary>
/// One simulated run, determined by its seed. It starts a cluster, runs workloads while injecting faults, and lets the faults end. It then
/// checks the operations that the clients recorded, and that no znodes were leaked.
/// </summary>
internal sealed class History
{
    /// <summary>An upper bound on how long any lease can last after the workloads have stopped.</summary>
    private static readonly TimeSpan s_longestLease = TimeSpan.FromSeconds(6);

    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(1);

    private readonly Cluster _cluster;
    private readonly FaultPlan _faults;
    private readonly IWorkload[] _workloads;
    private readonly List<string> _left = [];

    /// <param name="seed">The seed that determines the whole run.</param>
    /// <param name="only">The only workload to run, or null for a random choice.</param>
    /// <param name="text">Receives the journal, or null for none.</param>
    internal History(int seed, WorkloadKind? only, TextWriter? text = null)
    {
        _cluster = new Cluster(new Random(seed), text);
        _faults = new FaultPlan(_cluster);
        _workloads = [.. NewWorkloads(only)];
    }

    internal int Operations => _cluster.Caller.Operations;

    internal int Faults => _faults.Times.Count;

    internal TimeSpan Time => new(_cluster.Scheduler.Now);

    internal long Steps => _cluster.Scheduler.Steps;

    /// <summary>Runs the history to completion.</summary>
    /// <returns>The checkers' reports.</returns>
    internal async Task<IReadOnlyList<CheckReport>> RunAsync()
    {
        try
        {
            await _cluster.Scheduler.RunAsync(SimulateAsync);
            return
            [
                .. _workloads.SelectMany(workload => workload.Check(_faults.Times)),
                ReplayChecker.Check(_cluster.Server.Witness.Transactions),
                new CheckReport("responses", _cluster.Caller.Unexpected, new Dictionary<string, double>()),
                new CheckReport("convergence", _left, new Dictionary<string, double>()),
            ];
        }
        finally
        {
            Cluster.Forget();
        }
    }

    private IEnumerable<IWorkload> NewWorkloads(WorkloadKind? only)
    {
        int count = Enum.GetValues<WorkloadKind>().Length;
        int first = _cluster.Random.Next(count);
        yield return NewWorkload(only ?? (WorkloadKind)first);
        if (_cluster.Random.Next(3) == 0 && only is null)
        {
            yield return NewWorkload((WorkloadKind)((first + _cluster.Random.Next(1, count)) % count));
        }
    }

    private IWorkload NewWorkload(WorkloadKind kind) =>
        kind switch
        {
            WorkloadKind.Locks => new LeaseWorkload(_cluster, LeaseKind.Locks),
            WorkloadKind.LockDelays => new LeaseWorkload(_cluster, LeaseKind.LockDelays),
            WorkloadKind.Elections => new LeaseWorkload(_cluster, LeaseKind.Lead),
            WorkloadKind.Semaphores => new LeaseWorkload(_cluster, LeaseKind.Permits),
            WorkloadKind.Counters => new CounterWorkload(_cluster),
            WorkloadKind.ExpiringCounters => new ExpiringCounterWorkload(_cluster),
            WorkloadKind.Groups => new GroupWorkload(_cluster),
            WorkloadKind.Queues => new QueueWorkload(_cluster),
            WorkloadKind.MixedQueues => new MixedQueueWorkload(_cluster),
            WorkloadKind.Configuration => new ConfigWorkload(_cluster),
            WorkloadKind.RateLimits => new RateLimitWorkload(_cluster),
            WorkloadKind.Once => new OnceWorkload(_cluster),
            WorkloadKind.Transfers => new TransferWorkload(_cluster),
            _ => new ResultWorkload(_cluster),
        };

    private async Task SimulateAsync()
    {
        // An instance tracks the expiry of the leases that its streams report, which can hide a fault. So half of the runs have no streams.
        IStreamWatcher[] watchers = _cluster.Random.Next(2) == 0 ? [] : [.. _workloads.SelectMany(workload => workload.WatchStreams())];
        Task watching = Task.WhenAll(watchers.Select(watcher => watcher.RunAsync()));
        await Task.WhenAll(_workloads.Select(workload => workload.RunAsync()));
        _faults.End();
        TimeSpan broken = _faults.Times.Settled - Time;
        await Task.Delay(broken > TimeSpan.Zero ? broken : TimeSpan.Zero, _cluster.Outside.Clock);
        await Task.WhenAll(_workloads.Select(workload => workload.ConcludeAsync()));
        await Task.WhenAll(watchers.Select(watcher => watcher.ConcludeAsync()));
        await watching;
        await SettleAsync();
        await Task.WhenAll(
            _cluster
                .Started.Where(instance => instance is { IsShuttingDown: false, Machine.IsAlive: true })
                .Select(instance => instance.ShutDownAsync())
        );

        // Wait for the sessions of killed instances to expire. A ZooKeeper restart may have reset their timers.
        TimeSpan limit = Time + _cluster.Options.SessionTimeout + TimeSpan.FromSeconds(2);
        _left.AddRange(
            (await WaitUntilGoneAsync(Ephemeral, limit)).Select(path => $"Ephemeral znode left after all instances stopped: {path}")
        );
    }

    /// <summary>
    /// Waits until all holders, waiters and bound keys are gone, and reports any that remain. The time limit includes
    /// a sweep interval: if the only instance that tracked a lease has crashed, its TTL starts again only when a sweep finds it.
    /// </summary>
    private async Task SettleAsync()
    {
        TimeSpan limit =
            Time + _cluster.Options.SessionTimeout + _cluster.Options.SweepInterval + (2 * s_longestLease) + TimeSpan.FromSeconds(10);
        _left.AddRange((await WaitUntilGoneAsync(() => [.. Contenders(), .. BoundKeys()], limit)).Select(path => $"Leaked znode: {path}"));
    }

    /// <returns>The paths that remain at the deadline.</returns>
    private async Task<string[]> WaitUntilGoneAsync(Func<string[]> find, TimeSpan limit)
    {
        string[] left;
        while ((left = find()).Length > 0 && Time < limit)
        {
            await Task.Delay(s_look, _cluster.Outside.Clock);
        }

        return left;
    }

    /// <summary>
    /// Returns the znodes of holders, waiters, lock delays and group members, all of which must eventually disappear. A semaphore with a
    /// configured limit permanently has a child named <c>idle-...</c>, which is not a leak and is excluded.
    /// </summary>
    private string[] Contenders()
    {
        DataTree tree = Read();
        return
        [
            .. from folder in (string[])["locks", "elections", "semaphores", "groups", "once"]
            let parent = tree.Find($"{_cluster.Options.Root}/{folder}")
            where parent is not null
            from directory in parent.Children
            from contender in directory.Children
            where !contender.Path.Contains("/idle-", StringComparison.Ordinal)
            select contender.Path,
        ];
    }

    /// <summary>The configuration keys that were bound to a lease and still have a value.</summary>
    private IEnumerable<string> BoundKeys() =>
        Read().Find($"{_cluster.Options.Root}/config") is { } parent
            ? parent
                .Children.Where(key =>
                    key.Path.Contains($"/{LeaseClient.BoundPrefix}", StringComparison.Ordinal) && key.Data is { Length: > 0 }
                )
                .Select(key => key.Path)
            : [];

    private string[] Ephemeral() => [.. Read().All.Where(node => node.Kind == NodeKind.Ephemeral).Select(node => node.Path)];

    private DataTree Read()
    {
        var tree = new DataTree();
        _cluster.Server.Disk.Load(tree, out _, out IReadOnlyList<StoredSession> _);
        return tree;
    }
}
