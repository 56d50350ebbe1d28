using System.Globalization;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Directed;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// Repeats the scenario <see cref="FrozenInstance"/> with freezes that outlast a tombstone. It freezes an instance of its own, because the
/// other workloads would spend most of their time waiting for a frozen one.
/// </summary>
internal sealed class FrozenInstanceWorkload(FaultCluster cluster) : IWorkload
{
    /// <summary>The checker's name.</summary>
    internal const string Checker = "frozen instance";

    /// <summary>The figure that counts the completed freezes.</summary>
    internal const string Freezes = "freezes";

    /// <summary>A tombstone's lifetime of three minutes, plus time for the sweeps that find and delete it.</summary>
    private static readonly TimeSpan s_freeze = TimeSpan.FromMinutes(4.5);

    private readonly Requests _others = new(cluster.Instances);
    private readonly List<FrozenInstance.Result> _results = [];

    public string Name => "frozen counters";

    public long Operations => _others.Operations;

    public IReadOnlyDictionary<string, int> Unknown { get; } = new Dictionary<string, int>();

    public async Task RunAsync(CancellationToken stop)
    {
        FrozenInstance scenario = await FrozenInstance.StartAsync(cluster, _others);
        for (int round = 0; !stop.IsCancellationRequested; round++)
        {
            if (await scenario.TryAsync(string.Create(CultureInfo.InvariantCulture, $"frozen-{round}"), s_freeze, stop) is { } result)
            {
                _results.Add(result);
            }
        }
    }

    public Task<bool> HasSettledAsync() => Task.FromResult(true);

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [
            new CheckReport(
                Checker,
                [.. _results.Select(result => result.Violation).OfType<string>()],
                new Dictionary<string, double>
                {
                    [Freezes] = _results.Count,
                    ["tombstones swept meanwhile"] = _results.Count(result => result.WasSwept),
                }
            ),
        ];
}
