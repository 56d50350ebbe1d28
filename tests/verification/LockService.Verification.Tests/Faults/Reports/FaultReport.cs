using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Reports;

/// <summary>The results of a fault run.</summary>
internal sealed record FaultReport
{
    internal required int Seed { get; init; }

    /// <summary>The store under test, with its version.</summary>
    internal required string Store { get; init; }

    /// <summary>How long faults were injected.</summary>
    internal required TimeSpan Faulty { get; init; }

    /// <summary>The number of instance kills.</summary>
    internal required int Kills { get; init; }

    /// <summary>Operations by workload.</summary>
    internal required IReadOnlyDictionary<string, long> Operations { get; init; }

    /// <summary>
    /// The number of acknowledged writes that <see cref="Pulse"/> sent to measure availability. They are not included in
    /// <see cref="Operations"/>.
    /// </summary>
    internal required long Pulses { get; init; }

    /// <summary>The durations of the periods in which ZooKeeper acknowledged no write although no fault was active.</summary>
    internal required IReadOnlyList<TimeSpan> Silences { get; init; }

    /// <summary>
    /// The number of operations that had an unknown outcome at some point, by workload and then by how they ended, such as "retried,
    /// applied" or "unresolved".
    /// </summary>
    internal required IReadOnlyDictionary<string, IReadOnlyDictionary<string, int>> Unknown { get; init; }

    /// <summary>The faults, with their effect on write availability.</summary>
    internal required IReadOnlyList<Recovery> Recoveries { get; init; }

    /// <summary>The checkers' reports.</summary>
    internal required IReadOnlyList<CheckReport> Reports { get; init; }

    /// <summary>The violations from all checkers.</summary>
    internal IReadOnlyList<string> Violations =>
        [.. Reports.SelectMany(report => report.Violations.Select(violation => $"{report.Checker}: {violation}"))];

    /// <inheritdoc/>
    public override string ToString() => string.Join('\n', Lines());

    private IEnumerable<string> Lines()
    {
        yield return Goals.Text(
            $"Seed {Seed}: {Operations.Values.Sum()} operations and {Recoveries.Count} faults in {Faulty.TotalSeconds:0} s on {Store}, {Violations.Count} violations."
        );
        yield return Goals.Text(
            $"Operations: {string.Join(", ", Operations.Select(o => $"{o.Key} {o.Value}"))}; besides {Pulses} writes that measure the service."
        );
        yield return Goals.Text($"Instances were killed {Kills} times.");
        yield return Goals.Text(
            $"ZooKeeper stalls without a fault: {Silences.Count}, {Silences.Sum(s => s.TotalMilliseconds):0} ms in total, longest {Silences.Select(s => s.TotalMilliseconds).DefaultIfEmpty().Max():0} ms."
        );
        foreach ((string workload, IReadOnlyDictionary<string, int> settled) in Unknown)
        {
            yield return Goals.Text(
                $"Unknown outcomes of {workload}: {(settled.Count == 0 ? "none" : string.Join(", ", settled.Select(s => $"{s.Key} {s.Value}")))}."
            );
        }

        foreach (CheckReport report in Reports)
        {
            yield return report.ToString();
        }

        yield return "";
        yield return "Fault | count | alone | write outage, p50 ms | p99 ms | recovery of all instances, p50 ms | p99 ms";
        yield return "--- | --: | --: | --: | --: | --: | --:";
        foreach (
            IGrouping<(NemesisTarget Target, string Kind), Recovery> same in Recoveries
                .GroupBy(r => (r.Fault.Target, r.Fault.Kind))
                .OrderBy(g => g.Key)
        )
        {
            yield return Row(same.Key.Kind, [.. same]);
        }

        yield return Row("all", Recoveries);
        yield return "Times cover the faults that ran alone, or all faults of a kind if none ran alone.";
        yield return "";
        foreach (string line in Goals.Lines(this))
        {
            yield return line;
        }
    }

    private static string Row(string kind, IReadOnlyList<Recovery> recoveries)
    {
        Recovery[] alone = [.. recoveries.Where(recovery => recovery.Fault.Alone)];
        IReadOnlyList<Recovery> counted = alone.Length > 0 ? alone : recoveries;
        double[] silences = Goals.Sorted(counted.Select(recovery => recovery.Silence));
        double[] all = Goals.Sorted(counted.Select(recovery => recovery.UntilAllWrite));
        return Goals.Text(
            $"{kind} | {recoveries.Count} | {alone.Length} | {Goals.Percentile(silences, 0.5):0} | {Goals.Percentile(silences, 0.99):0} | {Goals.Percentile(all, 0.5):0} | {Goals.Percentile(all, 0.99):0}"
        );
    }
}
