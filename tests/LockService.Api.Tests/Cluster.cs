using System.Net;
using System.Text.Json;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests;

/// <summary>A ZooKeeper and the instances of the service that use it.</summary>
/// <typeparam name="TService">How the instances are hosted.</typeparam>
internal sealed class Cluster<TService>(TestServer zooKeeper, TService[] services) : IAsyncDisposable
    where TService : TestService
{
    internal TestServer ZooKeeper => zooKeeper;

    internal TService One => services[0];

    internal TService Two => services[1];

    /// <summary>A client for each instance.</summary>
    internal IReadOnlyList<HttpClient> Clients => [.. services.Select(service => service.Http)];

    /// <summary>Selects an instance round-robin.</summary>
    internal TService this[int turn] => services[turn % services.Length];

    public async ValueTask DisposeAsync()
    {
        foreach (TService service in services)
        {
            await service.DisposeAsync();
        }

        await zooKeeper.DisposeAsync();
    }
}

internal static class Cluster
{
    /// <summary>Starts instances as processes, which tests can kill and signal.</summary>
    internal static Task<Cluster<ServiceProcess>> StartAsync(TestServer zooKeeper, int instances, params string[] settings) =>
        StartAsync(zooKeeper, instances, () => ServiceProcess.StartPatientAsync(zooKeeper.ConnectString, settings));

    /// <summary>Starts instances in the test process.</summary>
    internal static Task<Cluster<InProcessService>> StartInProcessAsync(TestServer zooKeeper, int instances, params string[] settings) =>
        StartAsync(zooKeeper, instances, () => InProcessService.StartOnAsync(zooKeeper.ConnectString, settings));

    /// <summary>Waits until each instance has completed a write: a new ZooKeeper's first transactions can exceed the service's deadline.</summary>
    private static async Task<Cluster<TService>> StartAsync<TService>(TestServer zooKeeper, int instances, Func<Task<TService>> start)
        where TService : TestService
    {
        TService[] services = await Task.WhenAll(Enumerable.Range(0, instances).Select(_ => start()));
        await Task.WhenAll(services.Select(service => service.ReadyAsync()));
        await Task.WhenAll(
            services.Select(service =>
                Eventually.TrueAsync("a write succeeds", async () =>
                    (await service.PostAsync("/v1/counters/first/increment", new { })).Status == HttpStatusCode.OK
                )
            )
        );
        return new Cluster<TService>(zooKeeper, services);
    }
}

/// <summary>Gives each test its own cluster of service processes, for tests that kill, signal or load the instances.</summary>
/// <param name="instances">The number of instances.</param>
/// <param name="settings">Their settings, such as <c>--LockService:SessionTimeoutMs=4000</c>.</param>
public abstract class ClusterTests(int instances, params string[] settings) : IAsyncLifetime
{
    internal Cluster<ServiceProcess> Cluster { get; private set; } = null!;

    /// <summary>Calls the first instance.</summary>
    internal Caller Caller => new(Cluster.One.Http);

    public async ValueTask InitializeAsync() => Cluster = await Tests.Cluster.StartAsync(await StartZooKeeperAsync(), instances, settings);

    public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();

    /// <summary>Overridden by tests that need Apache ZooKeeper's process or its transaction log.</summary>
    private protected virtual Task<TestServer> StartZooKeeperAsync() => TestServer.StartAnyAsync();
}

/// <summary>Gives each test its own ZooKeeper, which it may stop, and its own instances in the test process.</summary>
/// <param name="instances">The number of instances.</param>
/// <param name="settings">Their settings, such as <c>--LockService:SessionTimeoutMs=4000</c>.</param>
public abstract class InProcessClusterTests(int instances, params string[] settings) : IAsyncLifetime
{
    internal Cluster<InProcessService> Cluster { get; private set; } = null!;

    /// <summary>Calls the first instance.</summary>
    internal Caller Caller => Cluster.One.Caller;

    public async ValueTask InitializeAsync() =>
        Cluster = await Tests.Cluster.StartInProcessAsync(await TestServer.StartAnyAsync(), instances, settings);

    public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
}

internal static class ServiceCalls
{
    /// <summary>Posts an object as JSON and reads the response.</summary>
    internal static Task<Response> PostAsync(this TestService service, string path, object body) =>
        new Caller(service.Http).PostAsync(path, JsonSerializer.Serialize(body));

    /// <summary>Sends a GET request and reads the response.</summary>
    internal static Task<Response> GetAsync(this TestService service, string path) => new Caller(service.Http).GetAsync(path);
}
