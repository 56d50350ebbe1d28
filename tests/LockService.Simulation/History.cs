using LockService.Node.Storage;
using LockService.Node.Tree;
using LockService.Recipes;
using LockService.Simulation.Faults;
using LockService.Simulation.Plays;
using LockService.Testing.Histories;

namespace LockService.Simulation;

/// <summary>One history: a new cluster, some clients, some faults, then none, and the questions whether all is well and whether anybody was told what was not so.</summary>
internal sealed class History
{
    /// <summary>The longest lease that a client has, extended or renewed in the last moment.</summary>
    private static readonly TimeSpan s_longestLease = TimeSpan.FromSeconds(6);

    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(1);

    private readonly Cluster _cluster;
    private readonly FaultPlan _faults;
    private readonly IPlay[] _plays;
    private readonly List<string> _left = [];

    /// <param name="seed">Decides everything.</param>
    /// <param name="only">What clients do; null for anything.</param>
    /// <param name="text">Where to tell what happens; null for nowhere.</param>
    internal History(int seed, PlayKind? only, TextWriter? text = null)
    {
        _cluster = new Cluster(new Random(seed), text);
        _faults = new FaultPlan(_cluster);
        _plays = [.. NewPlays(only)];
    }

    internal int Operations => _cluster.Caller.Operations;

    internal int Faults => _faults.Times.Count;

    internal TimeSpan Time => new(_cluster.Agenda.Now);

    internal long Steps => _cluster.Agenda.Steps;

    /// <summary>Runs it.</summary>
    /// <returns>What the checkers found.</returns>
    internal async Task<IReadOnlyList<CheckReport>> RunAsync()
    {
        try
        {
            await _cluster.Agenda.RunAsync(PlayAsync).ConfigureAwait(false);
            return
            [
                .. _plays.SelectMany(play => play.Check(_faults.Times)),
                new CheckReport("answers", _cluster.Caller.Unexpected, new Dictionary<string, double>()),
                new CheckReport("convergence", _left, new Dictionary<string, double>()),
            ];
        }
        finally
        {
            Cluster.Forget();
        }
    }

    private IEnumerable<IPlay> NewPlays(PlayKind? only)
    {
        int count = Enum.GetValues<PlayKind>().Length;
        int first = _cluster.Random.Next(count);
        yield return NewPlay(only ?? (PlayKind)first);
        if (_cluster.Random.Next(3) == 0 && only is null)
        {
            yield return NewPlay((PlayKind)((first + _cluster.Random.Next(1, count)) % count));
        }
    }

    private IPlay NewPlay(PlayKind kind) =>
        kind switch
        {
            PlayKind.Locks => new LeasePlay(_cluster, LeaseKind.Single),
            PlayKind.MultiLocks => new LeasePlay(_cluster, LeaseKind.Several),
            PlayKind.Elections => new LeasePlay(_cluster, LeaseKind.Lead),
            PlayKind.Semaphores => new LeasePlay(_cluster, LeaseKind.Permits),
            PlayKind.Counters => new CounterPlay(_cluster),
            PlayKind.Groups => new GroupPlay(_cluster),
            PlayKind.Barriers => new BarrierPlay(_cluster),
            PlayKind.Queues => new QueuePlay(_cluster),
            PlayKind.Configuration => new ConfigPlay(_cluster),
            PlayKind.RateLimits => new RateLimitPlay(_cluster),
            PlayKind.Once => new OncePlay(_cluster),
            PlayKind.Schedules => new SchedulePlay(_cluster),
            PlayKind.Transfers => new TransferPlay(_cluster),
            _ => new ResultPlay(_cluster),
        };

    private async Task PlayAsync()
    {
        await Task.WhenAll(_plays.Select(play => play.RunAsync())).ConfigureAwait(false);
        _faults.End();
        TimeSpan broken = _faults.Times.Settled - Time;
        await Task.Delay(broken > TimeSpan.Zero ? broken : TimeSpan.Zero, _cluster.Outside.Clock).ConfigureAwait(false);
        await Task.WhenAll(_plays.Select(play => play.ConcludeAsync())).ConfigureAwait(false);
        await SettleAsync().ConfigureAwait(false);
        await Task.WhenAll(
                _cluster.Started.Where(one => one is { IsEnding: false, Machine.IsAlive: true }).Select(one => one.ShutDownAsync())
            )
            .ConfigureAwait(false);

        // The sessions of instances that were killed, perhaps while ZooKeeper was away, have to run out.
        TimeSpan limit = Time + _cluster.Options.SessionTimeout + TimeSpan.FromSeconds(2);
        _left.AddRange(
            (await WaitUntilGoneAsync(Ephemeral, limit).ConfigureAwait(false)).Select(path => $"All instances have ended, and left {path}")
        );
    }

    /// <summary>
    /// Waits until nothing is left of what the clients did. A lease that only a dead instance timed is found by the sweep, and then has its time once
    /// more.
    /// </summary>
    private async Task SettleAsync()
    {
        TimeSpan limit =
            Time + _cluster.Options.SessionTimeout + _cluster.Options.SweepInterval + (2 * s_longestLease) + TimeSpan.FromSeconds(10);
        _left.AddRange(
            (await WaitUntilGoneAsync(() => [.. Contenders(), .. Attendants()], limit).ConfigureAwait(false)).Select(path =>
                $"It is still there: {path}"
            )
        );
    }

    /// <returns>What is still there at the limit.</returns>
    private async Task<string[]> WaitUntilGoneAsync(Func<string[]> find, TimeSpan limit)
    {
        string[] left;
        while ((left = find()).Length > 0 && Time < limit)
        {
            await Task.Delay(s_look, _cluster.Outside.Clock).ConfigureAwait(false);
        }

        return left;
    }

    /// <summary>Holders, waiters, lock delays and members. A semaphore that somebody has set stays.</summary>
    private string[] Contenders()
    {
        DataTree tree = Read();
        return
        [
            .. from folder in (string[])["locks", "elections", "semaphores", "groups", "once"]
            let parent = tree.Find($"{_cluster.Options.Root}/{folder}")
            where parent is not null
            from directory in ChildrenOf(parent)
            from contender in ChildrenOf(directory)
            where !contender.Path.Contains("/kept-", StringComparison.Ordinal)
            select contender.Path,
        ];
    }

    /// <summary>Those who are written down at barriers.</summary>
    private IEnumerable<string> Attendants() =>
        Read().Find($"{_cluster.Options.Root}/barriers") is { } parent
            ? ChildrenOf(parent).Where(barrier => BarrierDocument.Parse(barrier.Data) is { IsEmpty: false }).Select(barrier => barrier.Path)
            : [];

    private string[] Ephemeral()
    {
        DataTree tree = Read();
        var left = new List<string>();
        var open = new Stack<TreeNode>([tree.Root]);
        while (open.TryPop(out TreeNode? node))
        {
            if (node.Kind == NodeKind.Ephemeral)
            {
                left.Add(node.Path);
            }

            foreach (TreeNode child in ChildrenOf(node))
            {
                open.Push(child);
            }
        }

        return [.. left];
    }

    private DataTree Read()
    {
        var tree = new DataTree();
        _cluster.Server.Disk.Load(tree, out _, out IReadOnlyList<StoredSession> _);
        return tree;
    }

    private static IEnumerable<TreeNode> ChildrenOf(TreeNode node)
    {
        for (TreeNode? child = node.FirstChild; child is not null; child = child.Next)
        {
            yield return child;
        }
    }
}
