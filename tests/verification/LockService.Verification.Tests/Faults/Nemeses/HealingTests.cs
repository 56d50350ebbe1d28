using Xunit;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>The cluster recovers completely from each kind of fault.</summary>
[Collection(nameof(ClusterProbe))]
public sealed class HealingTests(ClusterProbe probe, ITestOutputHelper output)
{
    private static readonly INemesis[] s_some =
    [
        ServerNemeses.KillFollower,
        ServerNemeses.FreezeFollower,
        DiskNemeses.SlowOnOne,
        InstanceNemeses.ShutDown,
        LinkNemeses.CutAllServers,
        LinkNemeses.ResetInstanceSide,
        LinkNemeses.ResetServerSide,
        LinkNemeses.SliceServers,
        LinkNemeses.SliceClients,
        LinkNemeses.DropRepliesOfServers,
        LinkNemeses.SwizzleClog,
        EnsembleLinkNemeses.DeafenLeader,
        SessionNemeses.ExpireOne,
    ];

    [Fact]
    [Trait("Category", "Integration")]
    public Task Cluster_recovers_from_a_sample_of_brief_faults() => StrikeAndRecoverAsync(s_some, TimeSpan.FromSeconds(0.2));

    [Fact]
    [Trait("Category", "Long")]
    public Task Cluster_recovers_from_every_kind_of_fault() =>
        probe.WithShortSessionsAsync(probe.Cluster.Instances, () =>
            StrikeAndRecoverAsync(NemesisSet.Long().Select(kind => kind.Nemesis), TimeSpan.FromSeconds(10))
        );

    private async Task StrikeAndRecoverAsync(IEnumerable<INemesis> nemeses, TimeSpan maxDuration)
    {
        foreach (INemesis nemesis in nemeses)
        {
            using var endEarly = new CancellationTokenSource(maxDuration, TimeProvider.System);
            long start = TimeProvider.System.GetTimestamp();
            await nemesis.StrikeAsync(probe.Cluster, new Random(1), endEarly.Token);
            TimeSpan lasted = TimeProvider.System.GetElapsedTime(start);
            await probe.RecoveredAsync();
            TimeSpan whole = TimeProvider.System.GetElapsedTime(start) - lasted;
            output.WriteLine($"{nemesis.Kind}: {lasted.TotalSeconds:0.0} s, recovered after {whole.TotalSeconds:0.0} s");
        }
    }
}
