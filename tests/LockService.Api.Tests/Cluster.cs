using System.Net;
using System.Text.Json;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests;

/// <summary>A ZooKeeper and instances of the service on it, as processes, seen from outside: HTTP, and signals.</summary>
internal sealed class Cluster : IAsyncDisposable
{
    private readonly ServiceProcess[] _services;

    private Cluster(TestServer zooKeeper, ServiceProcess[] services) => (ZooKeeper, _services) = (zooKeeper, services);

    internal TestServer ZooKeeper { get; }

    internal ServiceProcess One => _services[0];

    internal ServiceProcess Two => _services[1];

    /// <summary>A client of each.</summary>
    internal IReadOnlyList<HttpClient> Clients => [.. _services.Select(service => service.Http)];

    /// <summary>One of them, by turns.</summary>
    internal ServiceProcess this[int turn] => _services[turn % _services.Length];

    /// <summary>
    /// Starts all, and waits until each has changed something: a ZooKeeper that has just started may need longer for its first transactions than
    /// the service waits for them.
    /// </summary>
    internal static async Task<Cluster> StartAsync(TestServer zooKeeper, int instances, params string[] settings)
    {
        ServiceProcess[] services = await Task.WhenAll(
            Enumerable
                .Range(0, instances)
                .Select(_ => ServiceProcess.StartAsync(ServiceProcess.BuiltAssembly, zooKeeper.ConnectString, settings))
        );
        await Task.WhenAll(services.Select(service => service.ReadyAsync()));
        await Task.WhenAll(
            services.Select(service =>
                Eventually.TrueAsync("a change is made", async () =>
                    (await service.PostAsync("/v1/counters/first/increment", new { })).Status == HttpStatusCode.OK
                )
            )
        );
        return new Cluster(zooKeeper, services);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ServiceProcess service in _services)
        {
            await service.DisposeAsync();
        }

        await ZooKeeper.DisposeAsync();
    }
}

/// <summary>Tests that stop, kill or load servers: each has a cluster for itself.</summary>
/// <param name="instances">How many instances of the service.</param>
/// <param name="settings">Their settings, such as <c>--LockService:SessionTimeoutMs=4000</c>.</param>
public abstract class ClusterTests(int instances, params string[] settings) : IAsyncLifetime
{
    internal Cluster Cluster { get; private set; } = null!;

    /// <summary>Calls the first instance.</summary>
    internal Caller Caller => new(Cluster.One.Http);

    public async Task InitializeAsync() => Cluster = await Cluster.StartAsync(await StartZooKeeperAsync(), instances, settings);

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    /// <summary>Tests that need a process for it, or its log, start Apache's.</summary>
    private protected virtual Task<TestServer> StartZooKeeperAsync() => TestServer.StartAnyAsync();
}

internal static class ServiceCalls
{
    /// <summary>Posts a body, given as an object, and reads the answer.</summary>
    internal static Task<Answer> PostAsync(this ServiceProcess service, string path, object body) =>
        new Caller(service.Http).PostAsync(path, JsonSerializer.Serialize(body));

    /// <summary>Gets and reads the answer.</summary>
    internal static Task<Answer> GetAsync(this ServiceProcess service, string path) => new Caller(service.Http).GetAsync(path);
}
