using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.Verification.Tests.Faults.Reports;

namespace LockService.Verification.Tests.Faults.Upgrades;

/// <summary>
/// Upgrades a cluster one instance at a time, and then rolls it back in the same way. Each step is a nemesis, so it overlaps with faults of
/// servers, links and sessions, but not with another step or another fault of an instance.
/// </summary>
/// <param name="cluster">A cluster that runs the old build.</param>
/// <param name="pulse">Counts the writes that each instance acknowledges.</param>
/// <param name="oldExecutable">The old build.</param>
/// <param name="newExecutable">The new build.</param>
internal sealed class RollingUpgrade(FaultCluster cluster, Pulse pulse, string oldExecutable, string newExecutable)
{
    private static readonly TimeSpan s_untilServing = TimeSpan.FromMinutes(2);

    private readonly long[] _counted = new long[cluster.Instances.Count];

    /// <summary>The writes that each build acknowledged while the other build was running too.</summary>
    private readonly Dictionary<string, double> _writes = new()
    {
        [Figure("old", "upgrade")] = 0,
        [Figure("new", "upgrade")] = 0,
        [Figure("old", "rollback")] = 0,
        [Figure("new", "rollback")] = 0,
    };

    /// <summary>The steps, spread evenly over the given period of the run.</summary>
    internal IEnumerable<PlannedFault> Plan(TimeSpan from, TimeSpan duration)
    {
        Nemesis[] steps = [.. Steps("upgrade", newExecutable), .. Steps("rollback", oldExecutable)];
        return steps.Select((step, index) => new PlannedFault(step, from + (duration * index / steps.Length)));
    }

    /// <summary>Reports a violation unless both builds served side by side in both directions.</summary>
    internal CheckReport Report() =>
        new("two builds", [.. _writes.Where(figure => figure.Value == 0).Select(figure => $"There were no {figure.Key}.")], _writes);

    private static string Figure(string build, string phase) => $"writes by the {build} build during the {phase}";

    private IEnumerable<Nemesis> Steps(string phase, string executable) =>
        cluster.AllInstances.Select(instance => new Nemesis($"{phase} of an instance", NemesisTarget.Instances, (_, _, _) =>
            ReplaceAsync(instance, executable, phase)
        ));

    private async Task ReplaceAsync(Instance replaced, string executable, string phase)
    {
        await replaced.ShutDownAsync();
        CountWrites(phase);
        replaced.Executable = executable;
        await replaced.StartAsync();

        // Like an operator, continue only when the cluster serves again. So every mix of the builds gets requests.
        long[] before = [.. cluster.Instances.Select(pulse.WrittenBy)];
        await replaced.Process!.ReadyAsync();
        await Eventually.TrueAsync(
            $"every instance acknowledges a write after the {phase} of instance {replaced.Number}",
            () => cluster.Instances.All(instance => pulse.WrittenBy(instance) > before[instance.Number]),
            s_untilServing
        );
    }

    /// <summary>Attributes the writes since the previous step to the builds.</summary>
    private void CountWrites(string phase)
    {
        bool isMixed = cluster.Instances.DistinctBy(instance => instance.Executable).Count() > 1;
        foreach (Instance instance in cluster.Instances)
        {
            long written = pulse.WrittenBy(instance);
            if (isMixed)
            {
                _writes[Figure(instance.Executable == oldExecutable ? "old" : "new", phase)] += written - _counted[instance.Number];
            }

            _counted[instance.Number] = written;
        }
    }
}
