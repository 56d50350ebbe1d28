using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>A fault that is not left to chance.</summary>
/// <param name="Nemesis">Injects the fault.</param>
/// <param name="Due">The time since the start of the run from which it takes the place of its target's next random fault.</param>
internal sealed record PlannedFault(INemesis Nemesis, TimeSpan Due);

/// <summary>Runs nemeses (fault injectors) for the duration of a run.</summary>
/// <remarks>
/// Each <see cref="NemesisTarget"/> has its own loop, so faults on one target are sequential and faults on different targets overlap. A
/// quarter of the faults run alone, so that their recovery time can be measured. The seed determines the faults and their durations; their
/// overlap also depends on timing.
/// </remarks>
/// <param name="cluster">The cluster to inject faults into.</param>
/// <param name="nemeses">
/// The nemeses to choose from. A weight sets how often a nemesis is chosen, relative to the other nemeses with the same target.
/// </param>
/// <param name="recovery">
/// Waits, with a timeout, for the service to recover from a fault that ended at the given time. After a fault that ran alone, the next
/// fault does not start until this wait is over.
/// </param>
/// <param name="seed">The seed for all choices.</param>
/// <param name="clock">The time source.</param>
/// <param name="start">The run's start timestamp, which is time zero of its histories.</param>
internal sealed class FaultScheduler(
    FaultCluster cluster,
    IReadOnlyList<(INemesis Nemesis, int Weight)> nemeses,
    Func<TimeSpan, Task> recovery,
    int seed,
    TimeProvider clock,
    long start
)
{
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(4);
    private static readonly int s_targets = Enum.GetValues<NemesisTarget>().Length;

    /// <summary>
    /// Lets a fault run alone. There is one permit per <see cref="NemesisTarget"/>. An ordinary fault takes one permit, and a fault that
    /// must not overlap any other takes all of them.
    /// </summary>
    private readonly SemaphoreSlim _permits = new(s_targets);
    private readonly SemaphoreSlim _collecting = new(1);

    /// <summary>The faults injected so far.</summary>
    internal FaultTimeline Timeline { get; } = new();

    /// <summary>Injects faults until cancelled, and returns when every nemesis has undone its fault.</summary>
    /// <param name="opening">The faults to inject first, one at a time, before the random ones.</param>
    /// <param name="plan">
    /// The faults to inject among the random ones, in order. Those that remain at <paramref name="stop"/> are injected then, and the
    /// random faults of the other targets continue meanwhile.
    /// </param>
    /// <param name="stop">Ends the faults.</param>
    /// <exception cref="Exception">A nemesis failed, which is a bug in the suite.</exception>
    internal async Task RunAsync(IEnumerable<INemesis> opening, IEnumerable<PlannedFault> plan, CancellationToken stop)
    {
        var choicesOfOpening = new Random(seed);
        foreach (INemesis nemesis in opening.TakeWhile(_ => !stop.IsCancellationRequested))
        {
            await StrikeAsync(nemesis, choicesOfOpening, alone: true, stop);
        }

        using var end = new CancellationTokenSource();
        using var stopOrEnd = CancellationTokenSource.CreateLinkedTokenSource(stop, end.Token);
        ILookup<NemesisTarget, PlannedFault> planned = plan.ToLookup(fault => fault.Nemesis.Target);
        List<Task> targets = [];
        foreach (IGrouping<NemesisTarget, (INemesis Nemesis, int Weight)> group in nemeses.GroupBy(choice => choice.Nemesis.Target))
        {
            bool waitsForPlan = planned.Count > 0 && !planned.Contains(group.Key);
            var random = new Random((seed * s_targets) + (int)group.Key);
            targets.Add(RunAsync([.. group], new(planned[group.Key]), random, waitsForPlan ? end.Token : stopOrEnd.Token));
        }

        // The first loop to end stops the others. So a failure is reported now and not at the end of the run.
        await Task.WhenAny(targets.DefaultIfEmpty(Task.CompletedTask));
        await end.CancelAsync();
        await Task.WhenAll(targets);
    }

    private async Task RunAsync((INemesis Nemesis, int Weight)[] choices, Queue<PlannedFault> plan, Random random, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            TimeSpan pause = s_shortestPause + (random.NextDouble() * (s_longestPause - s_shortestPause));
            await Task.Delay(pause, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (plan.TryPeek(out PlannedFault? next) && next.Due <= clock.GetElapsedTime(start))
            {
                await StrikeAsync(plan.Dequeue().Nemesis, random, alone: false, stop);
                continue;
            }

            INemesis nemesis = Choose(choices, random);
            bool alone = random.Next(4) == 0;
            var choicesOfNemesis = new Random(random.Next());
            if (!stop.IsCancellationRequested)
            {
                await StrikeAsync(nemesis, choicesOfNemesis, alone, stop);
            }
        }

        foreach (PlannedFault remaining in plan)
        {
            await StrikeAsync(remaining.Nemesis, random, alone: false, stop);
        }
    }

    private async Task StrikeAsync(INemesis nemesis, Random random, bool alone, CancellationToken stop)
    {
        await EnterAsync(alone);
        try
        {
            TimeSpan began = clock.GetElapsedTime(start);
            await nemesis.StrikeAsync(cluster, random, stop);
            TimeSpan ended = clock.GetElapsedTime(start);
            Timeline.Add(new Fault(nemesis.Kind, nemesis.Target, began, ended, nemesis.EndsService, alone));
            if (alone)
            {
                await recovery(ended);
            }
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"The nemesis '{nemesis.Kind}' failed: {e.Message}", e);
        }
        finally
        {
            _permits.Release(alone ? s_targets : 1);
        }
    }

    private async Task EnterAsync(bool alone)
    {
        // Only one fault collects permits at a time. Two faults that each held some and waited for the rest would deadlock.
        await _collecting.WaitAsync();
        try
        {
            for (int i = 0; i < (alone ? s_targets : 1); i++)
            {
                await _permits.WaitAsync();
            }
        }
        finally
        {
            _collecting.Release();
        }
    }

    private static INemesis Choose((INemesis Nemesis, int Weight)[] choices, Random random)
    {
        int drawn = random.Next(choices.Sum(choice => choice.Weight));
        return choices.First(choice => (drawn -= choice.Weight) < 0).Nemesis;
    }
}
