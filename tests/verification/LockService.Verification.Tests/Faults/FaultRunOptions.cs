using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.Verification.Tests.Faults.Workloads;

namespace LockService.Verification.Tests.Faults;

/// <summary>The parameters of a <see cref="FaultRun"/>.</summary>
internal sealed record FaultRunOptions
{
    /// <summary>The service's executable. Default: the one built with the tests.</summary>
    internal string Executable { get; init; } = ServiceProcess.Executable;

    /// <summary>
    /// The executable of an older build. If set, the cluster starts with that build, is upgraded to <see cref="Executable"/> during the faults,
    /// and is rolled back. Default: none.
    /// </summary>
    internal string? UpgradeFrom { get; init; }

    /// <summary>Whether to use the first instance's embedded store instead of a ZooKeeper ensemble. Default: false.</summary>
    internal bool IsEmbedded { get; init; }

    /// <summary>How long the workloads run at the start to warm the processes up. Default: 5 s.</summary>
    internal TimeSpan WarmUp { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long the workloads run without faults after the warm-up, to measure normal behaviour. Default: zero.</summary>
    internal TimeSpan Calm { get; init; }

    /// <summary>
    /// How long faults are injected. The whole run also includes <see cref="WarmUp"/>, <see cref="Calm"/> and about a minute of checks.
    /// </summary>
    internal required TimeSpan Duration { get; init; }

    /// <summary>Ends the faults early after this many instance kills. Default: no limit.</summary>
    internal int Kills { get; init; } = int.MaxValue;

    /// <summary>Ends the faults early after this many operations under faults. Default: no limit.</summary>
    internal long Operations { get; init; } = long.MaxValue;

    /// <summary>The seed for the choice of faults and operations. Their exact timing still depends on the machine.</summary>
    internal required int Seed { get; init; }

    /// <summary>
    /// The nemeses (fault injectors) to choose from. A weight sets how often a nemesis is chosen, relative to the other nemeses with the
    /// same <see cref="INemesis.Target"/>.
    /// </summary>
    internal required IReadOnlyList<(INemesis Nemesis, int Weight)> Nemeses { get; init; }

    /// <summary>The faults to inject first, one at a time, before the random ones. Default: none.</summary>
    internal IReadOnlyList<INemesis> Opening { get; init; } = [];

    /// <summary>Creates the workloads from the cluster, the seed and the run's start timestamp. Default: <see cref="WorkloadSet.All"/>.</summary>
    internal Func<FaultCluster, int, long, IReadOnlyList<IWorkload>> Workloads { get; init; } = WorkloadSet.All;
}
