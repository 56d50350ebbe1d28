using LockService.Benchmarks.Load;
using LockService.Benchmarks.Observers;
using LockService.Benchmarks.Servers;

namespace LockService.Benchmarks.Surge;

/// <summary>Three etcd members, called through the leader's JSON gateway. Each client keeps one lease for all its locks.</summary>
internal sealed class EtcdGateway(EtcdCluster etcd, Uri leader) : Cluster
{
    internal override IReadOnlyList<Uri> Addresses { get; } = [leader];

    internal static async Task<Cluster> StartAsync()
    {
        EtcdCluster etcd = await EtcdCluster.StartAsync();
        return new EtcdGateway(etcd, await etcd.LeaderAsync());
    }

    internal override Task<string> DescribeAsync() => Task.FromResult(EtcdCluster.Description);

    internal override async Task<Conversation[]> LockCyclesAsync(int clients)
    {
        var cycles = new Conversation[clients];
        await Parallel.ForAsync(0, clients, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (i, _) =>
            cycles[i] = new EtcdLockCycle($"own-{i}", await etcd.GrantLeaseAsync(Addresses[0]))
        );
        return cycles;
    }

    internal override Task<Observer> ObserveAsync(int holders) =>
        Observer.StartAsync(new(Addresses, IsEtcd: true, holders, Probe.Readiness with { Path = "/health" }));

    internal override Task<long> EpochAsync() => etcd.TermAsync();

    public override ValueTask DisposeAsync()
    {
        etcd.Dispose();
        return ValueTask.CompletedTask;
    }
}
