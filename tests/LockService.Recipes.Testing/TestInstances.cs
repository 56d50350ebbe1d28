using LockService.Recipes.Leases;
using LockService.Recipes.Preview;
using LockService.Store;
using LockService.Store.Instances;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Recipes.Testing;

/// <summary>Several service instances in one process that share one ZooKeeper root, and a client for inspecting the znodes.</summary>
internal sealed class TestInstances : IAsyncDisposable
{
    private readonly List<CoordinationInstance> _started = [];

    private TestInstances(string servers, string chroot)
    {
        Servers = servers;
        Chroot = chroot;
        Observer = new ZooKeeperClient(PatientOptions.For(servers + chroot));
    }

    internal string Servers { get; }

    internal string Chroot { get; }

    /// <summary>A separate session for inspecting and changing znodes directly.</summary>
    internal ZooKeeperClient Observer { get; }

    internal static async Task<TestInstances> OnAsync(ZooKeeperFixture zooKeeper) =>
        new(zooKeeper.Server.ConnectString, await zooKeeper.NewRootAsync());

    /// <summary>Creates the instances on a server that the test owns.</summary>
    internal static TestInstances On(TestServer server) => new(server.ConnectString, "");

    /// <summary>Starts an instance.</summary>
    /// <param name="servers">The connect string, such as that of a proxy; null to connect directly.</param>
    /// <param name="change">Modifies the default options.</param>
    internal CoordinationInstance Start(string? servers = null, Func<CoordinationOptions, CoordinationOptions>? change = null)
    {
        var options = new CoordinationOptions
        {
            AddServices = PreviewRegistration.AddPreview,
            ZooKeeper = ConnectString.Parse((servers ?? Servers) + Chroot),
            SessionTimeout = TestTimeouts.Session,
            StoreDeadline = TestTimeouts.StoreDeadline,
        };
        var instance = new CoordinationInstance(change?.Invoke(options) ?? options, TimeProvider.System, NullLoggerFactory.Instance);
        _started.Add(instance);
        return instance;
    }

    internal async Task<bool> IsRegisteredAsync(CoordinationInstance instance) =>
        await Observer.GetChildrenAsync("/lockservice/instances") is { } registered
        && registered.Names.Select(InstanceRegistry.InstanceOf).Contains(instance.InstanceId);

    /// <inheritdoc cref="LockNodes.ReadHoldersAndWaitersAsync"/>
    internal Task<IReadOnlyList<string>> ReadHoldersAndWaitersAsync(string lockName) => Observer.ReadHoldersAndWaitersAsync(lockName);

    /// <inheritdoc cref="LockNodes.WaitForHoldersAndWaitersAsync"/>
    internal Task WaitForHoldersAndWaitersAsync(string name, int count) => Observer.WaitForHoldersAndWaitersAsync(name, count);

    internal static async Task<LeaseGrant> GrantedAsync(Task<AcquireResult> acquiring)
    {
        AcquireResult result = await Eventually.CompletesAsync("the acquire completes", acquiring);
        return Assert.IsType<AcquireResult.Granted>(result).Grant;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (CoordinationInstance instance in _started)
        {
            await instance.DisposeAsync();
        }

        await Observer.DisposeAsync();
    }
}
