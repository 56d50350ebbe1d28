using System.Globalization;
using LockService.Recipes;
using LockService.Simulation.Clients;
using LockService.Simulation.Faults;
using LockService.Testing.Histories;

namespace LockService.Simulation.Plays;

/// <summary>
/// Processes that share the work of a group: they join, ask for work and give it up as they are told, leave, restart under the same name, or vanish. Others
/// look who is there.
/// </summary>
internal sealed class GroupPlay : IPlay
{
    private const string Group = "group";

    /// <summary>Within this time after the last change everything has to be assigned.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(5);

    /// <summary>The leases of the members that are there at last.</summary>
    private static readonly TimeSpan s_lastLease = TimeSpan.FromSeconds(4);

    private readonly Cluster _cluster;
    private readonly Random _random;
    private readonly WorkHistory _history;
    private readonly int _partitions;
    private readonly List<string> _late = [];
    private int _processes;
    private bool _isOver;

    internal GroupPlay(Cluster cluster)
    {
        (_cluster, _random) = (cluster, cluster.Random);
        _history = new WorkHistory(clock: cluster.Outside.Clock);
        _partitions = _random.Next(1, 20);
    }

    public async Task RunAsync()
    {
        Task looking = LookAsync();
        await Task.WhenAll(Enumerable.Range(0, _random.Next(2, 8)).Select(place => LiveAndDieAsync(place, _random.Next(1, 6))))
            .ConfigureAwait(false);
        _isOver = true;
        await looking.ConfigureAwait(false);
    }

    /// <summary>Some members join, one of them leaves, and one vanishes. Each time all partitions must have a member soon.</summary>
    public async Task ConcludeAsync()
    {
        GroupProcess[] all = [.. Enumerable.Range(0, _random.Next(1, 6)).Select(place => NewProcess($"last-{place}", s_lastLease))];
        if (
            !await IsEmptyAsync().ConfigureAwait(false)
            || !(await Task.WhenAll(all.Select(one => one.JoinAsync())).ConfigureAwait(false)).All(joined => joined)
        )
        {
            _late.Add("The group did not become usable after all faults.");
            return;
        }

        Task[] working = [.. all.Select(one => one.WorkAsync(int.MaxValue))];
        await CheckAllAssignedAsync(all).ConfigureAwait(false);
        await all[0].LeaveAsync().ConfigureAwait(false);
        await CheckAllAssignedAsync(all[1..]).ConfigureAwait(false);
        if (all.Length > 2)
        {
            all[1].Die();
            await Task.Delay(s_lastLease, _cluster.Outside.Clock).ConfigureAwait(false);
            await CheckAllAssignedAsync(all[2..]).ConfigureAwait(false);
        }

        await Task.WhenAll(all[1..].Select(one => one.LeaveAsync())).ConfigureAwait(false);
        await Task.WhenAll(working).ConfigureAwait(false);
    }

    public IEnumerable<CheckReport> Check(FaultTimes faults) =>
        [WorkChecker.Check(_history), new CheckReport("assigned", _late, new Dictionary<string, double>())];

    private async Task LiveAndDieAsync(int place, int lives)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"member-{place}");
        for (int i = 0; i < lives; i++)
        {
            GroupProcess process = NewProcess(name, Between(500, 4_000));
            if (await process.JoinAsync().ConfigureAwait(false))
            {
                await process.WorkAsync(_random.Next(1, 15)).ConfigureAwait(false);
            }

            switch (_random.Next(3))
            {
                case 0:
                    await process.LeaveAsync().ConfigureAwait(false);
                    break;
                case 1:
                    process.Die();
                    await PauseAsync(0, 3_000).ConfigureAwait(false);
                    break;
                default:
                    // It restarts at once.
                    process.Die();
                    break;
            }

            await PauseAsync(0, 100).ConfigureAwait(false);
        }
    }

    private GroupProcess NewProcess(string member, TimeSpan ttl) =>
        new(
            _cluster,
            new WorkingMember(_history, Group, $"{member}/{++_processes}"),
            new GroupProcess.Role(Group, member, _random.Next(1, 4), ttl, _partitions)
        );

    /// <summary>Looks who is there: what changes has a higher number.</summary>
    private async Task LookAsync()
    {
        long generation = 0;
        while (!_isOver)
        {
            var condition = new GroupCondition(
                After: generation,
                Wait: _random.Next(2) == 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(500)
            );
            if (await GetAsync(condition).ConfigureAwait(false) is { } group)
            {
                if (group.Generation < generation)
                {
                    _cluster.Caller.Report($"The generation fell from {generation} to {group.Generation}.");
                }

                if (group.Members.DistinctBy(one => one.Member).Count() < group.Members.Count)
                {
                    _cluster.Caller.Report("Two members have one name.");
                }

                generation = group.Generation;
            }

            await PauseAsync(10, 300).ConfigureAwait(false);
        }
    }

    private async Task<GroupState?> GetAsync(GroupCondition condition) =>
        (
            await _cluster
                .Caller.AskAsync(
                    _random.Next(_cluster.Instances.Length),
                    async (service, aborted) =>
                        new Answer<GroupState>(
                            Answer<GroupState>.Ok,
                            await service.Groups.GetAsync(Group, condition, aborted).ConfigureAwait(false)
                        ),
                    condition.Wait
                )
                .ConfigureAwait(false)
        ).Value;

    /// <summary>Waits until the leases of all who vanished have ended, of which some may have to be found by a sweep first.</summary>
    private async Task<bool> IsEmptyAsync()
    {
        TimeSpan limit = _history.Now + _cluster.Options.SessionTimeout + _cluster.Options.SweepInterval + TimeSpan.FromSeconds(20);
        while (_history.Now < limit)
        {
            if (await GetAsync(new GroupCondition()).ConfigureAwait(false) is { Members.Count: 0 })
            {
                return true;
            }

            await PauseAsync(100, 500).ConfigureAwait(false);
        }

        return false;
    }

    private async Task CheckAllAssignedAsync(GroupProcess[] members)
    {
        await Task.Delay(s_settling, _cluster.Outside.Clock).ConfigureAwait(false);
        int weights = members.Sum(one => one.Weight);
        int[] counts = [.. members.Select(one => one.Partitions.Count)];
        if (members.Length > 0 && members.SelectMany(one => one.Partitions).Distinct().Count() < _partitions)
        {
            _late.Add(
                $"Of {_partitions} partitions {string.Join(" + ", counts)} are assigned to {members.Length} members {s_settling.TotalSeconds} s after the last change."
            );
        }

        _late.AddRange(
            members
                .Zip(counts)
                .Where(one => Math.Abs(one.Second - ((double)_partitions * one.First.Weight / weights)) >= 1)
                .Select(one => $"A member of weight {one.First.Weight} of {weights} has {one.Second} of {_partitions} partitions.")
        );
    }

    private Task PauseAsync(int leastMs, int mostMs) => Task.Delay(Between(leastMs, mostMs), _cluster.Outside.Clock);

    private TimeSpan Between(int leastMs, int mostMs) => TimeSpan.FromMilliseconds(_random.Next(leastMs, mostMs));
}
