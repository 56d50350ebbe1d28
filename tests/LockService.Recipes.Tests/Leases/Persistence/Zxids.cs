using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Requests;
using LockService.ZooKeeper;

namespace LockService.Recipes.Tests.Leases.Persistence;

/// <summary>Reads the zxids of znodes, to check that one transaction wrote them together with an idempotency record.</summary>
internal static class Zxids
{
    internal static readonly KeyedRequest s_key = TestKeys.Request("k");

    internal static KeyedRequest NewKey() => TestKeys.Request("k");

    internal static async Task<long> RecordZxidAsync(VirtualCluster cluster) =>
        (await StatAsync(cluster, $"idempotency/{s_key.Shard}/{s_key.Digest}")).CreatedZxid;

    internal static async Task<Stat> StatAsync(VirtualCluster cluster, string path) =>
        (await cluster.Observer.GetDataAsync($"/lockservice/{path}"))!.Stat;
}
