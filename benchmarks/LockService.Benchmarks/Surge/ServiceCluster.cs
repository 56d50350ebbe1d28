using LockService.Benchmarks.Load;
using LockService.Benchmarks.Observers;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Surge;

/// <summary>Two instances and three ZooKeeper servers.</summary>
internal sealed class ServiceCluster(ZooKeeperEnsemble ensemble, Instances instances) : Cluster
{
    internal override IReadOnlyList<Uri> Addresses => instances.Addresses;

    internal static async Task<Cluster> StartAsync(string executable)
    {
        ZooKeeperEnsemble ensemble = await Ensembles.StartAsync(Ensembles.LargeHeapGiB);
        return new ServiceCluster(ensemble, await Instances.StartAsync(ensemble, executable, count: 2));
    }

    internal override async Task<string> DescribeAsync() => $"{await ensemble.DescribeAsync()}, {Instances.Description}";

    internal override Task<Conversation[]> LockCyclesAsync(int clients) => Task.FromResult(LockCycle.OnOwnLocks(clients));

    internal override Task<Observer> ObserveAsync(int holders) =>
        Observer.StartAsync(new(Addresses, IsEtcd: false, holders, Probe.Readiness));

    internal override Task<long> EpochAsync() => ensemble.EpochAsync();

    public override async ValueTask DisposeAsync()
    {
        await instances.DisposeAsync();
        await ensemble.DisposeAsync();
    }
}
