using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Deployed;
using LockService.Benchmarks.Load;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Crowds;

/// <summary>Two instances and three ZooKeeper servers. The only setting that is not the default is the size of ZooKeeper's heap.</summary>
internal sealed class ServiceCluster(BackingStore store, ServiceProcess[] instances) : Cluster
{
    internal override IReadOnlyList<Uri> Addresses { get; } = [.. instances.Select(instance => instance.Address)];

    internal IReadOnlyList<ServiceProcess> Instances => instances;

    /// <summary>The server whose disk and znodes are measured. All three store the same data.</summary>
    internal ZooKeeperServer Server => store.Ensemble!.Servers[0];

    internal static async Task<ServiceCluster> StartAsync(string executable)
    {
        BackingStore store = await BackingStore.StartAsync(StoreKind.ZooKeeper, ServiceDeployment.ZooKeeperHeapGiB);
        string heap = $"--LockService:ZooKeeperMegabytes={ServiceDeployment.ZooKeeperHeapGiB * 1024}";
        ServiceProcess[] instances = await Task.WhenAll(
            store.StartServiceAsync(executable, heap),
            store.StartServiceAsync(executable, heap)
        );
        await Task.WhenAll(instances.Select(instance => instance.ReadyAsync()));
        return new ServiceCluster(store, instances);
    }

    internal override Task<Conversation[]> LockCyclesAsync(int clients, Func<int, string> nameOf) =>
        Task.FromResult<Conversation[]>([.. Enumerable.Range(0, clients).Select(i => new LockCycle(nameOf(i), waitMs: 60_000))]);

    internal override async Task<Holder> HoldAsync(string name)
    {
        string request = $$"""{"ttlMs":{{Holder.Ttl.TotalMilliseconds}}}""";
        JsonNode? grant = await instances[0].CallAsync(HttpMethod.Post, $"/v1/locks/{name}/acquire", request);
        return new Holder(HttpRequest.Fixed($"/v1/locks/{name}/renew", $$"""{"leaseId":"{{grant!["leaseId"]}}"}"""), "\"ttlMs\"");
    }

    /// <summary>Counts allocated blocks with <c>du</c>, because ZooKeeper pads its logs with holes, which a file's length includes.</summary>
    internal override long? DiskBytes()
    {
        using Process du = Process.Start(new ProcessStartInfo("du", ["-sk", Server.DataDirectory]) { RedirectStandardOutput = true })!;
        return 1024 * long.Parse(du.StandardOutput.ReadToEnd().Split('\t')[0], CultureInfo.InvariantCulture);
    }

    public override async ValueTask DisposeAsync()
    {
        await Task.WhenAll(instances.Select(instance => instance.DisposeAsync().AsTask()));
        await store.DisposeAsync();
    }
}
