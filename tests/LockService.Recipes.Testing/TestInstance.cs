using LockService.Recipes.Counters;
using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Locks;
using LockService.Recipes.Preview;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Preview.RateLimits;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Semaphores;
using LockService.Simulation;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace LockService.Recipes.Testing;

/// <summary>A service instance without HTTP or background tasks. It reaches ZooKeeper through a proxy that injects faults.</summary>
internal sealed class TestInstance : IAsyncDisposable
{
    private readonly TestServer _server;
    private readonly CoordinationInstance _instance;

    private TestInstance(TestServer server, string chroot, TimeSpan? storeDeadline, int sequenceZnodeVersions, ILoggerFactory? logs)
    {
        _server = server;
        Chroot = chroot;
        Proxy = new ZooKeeperProxy(server.Port);
        Options = new CoordinationOptions
        {
            AddServices = PreviewRegistration.AddPreview,
            // List the proxy four times, as if it were an ensemble. The client then reconnects at once after a fault, because it backs off
            // only after it has tried every server in the list.
            ZooKeeper = ConnectString.Parse(string.Join(',', Enumerable.Repeat(Proxy.ConnectString, 4)) + chroot),
            // The servers' own addresses would let the session bypass the proxy.
            FollowsReconfiguration = false,
            SessionTimeout = TestTimeouts.Session,
            StoreDeadline = storeDeadline ?? TestTimeouts.StoreDeadline,
            SequenceZnodeVersions = sequenceZnodeVersions,
        };
        _instance = new CoordinationInstance(
            Options,
            TimeProvider.System,
            logs ?? LockLog.NewFactory(typeof(ForceRelease).FullName),
            runsBackgroundTasks: false
        );
        Direct = new ZooKeeperClient(PatientOptions.For(server.ConnectString + chroot));
    }

    /// <summary>Instances with the same chroot share their state.</summary>
    internal string Chroot { get; }

    internal ZooKeeperProxy Proxy { get; }

    internal CoordinationOptions Options { get; }

    internal string Id => _instance.Get<InstanceLifetime>().Id;

    internal SessionManager Sessions => _instance.Get<SessionManager>();

    internal StoreClient Store => _instance.Get<StoreClient>();

    internal CommitPipelines Pipelines => _instance.Get<CommitPipelines>();

    internal IdempotentRequests Keyed => _instance.Get<IdempotentRequests>();

    internal LockRecipe Locks => _instance.Locks;

    internal BulkLeaseRecipe BulkLeases => _instance.BulkLeases;

    internal ElectionRecipe Elections => _instance.Elections;

    internal SemaphoreRecipe Semaphores => _instance.Semaphores;

    internal GroupRecipe Groups => _instance.Groups;

    internal CounterRecipe Counters => _instance.Counters;

    internal RateLimitRecipe RateLimits => _instance.RateLimits;

    internal TransactionRecipe Transactions => _instance.Transactions;

    internal ConfigurationRecipe Configuration => _instance.Configuration;

    internal OnceRecipe Once => _instance.Once;

    internal LeaseExpiryTable ExpiryTable => _instance.Get<LeaseExpiryTable>();

    /// <summary>The log of forced releases.</summary>
    internal FakeLogCollector LockLog { get; } = new();

    /// <summary>The shared clock. It is not started, because its writes would consume the faults that a test injects.</summary>
    internal SharedClock Time => _instance.Get<SharedClock>();

    internal QueueRecipe Queues => _instance.Queues;

    /// <summary>The znodes of the queue "q", which most tests use.</summary>
    internal QueueNodes Queue => new(Direct, "q");

    /// <summary>A separate ZooKeeper client with the same chroot, which bypasses the proxy.</summary>
    internal ZooKeeperClient Direct { get; }

    /// <param name="fixture">The shared server.</param>
    /// <param name="chroot">The chroot of another instance, to share its state. Default: a new, empty one.</param>
    /// <param name="storeDeadline">Default: 20 s, far more than a test needs.</param>
    /// <param name="sequenceZnodeVersions">The number of batches after which a pipeline replaces its sequence znode.</param>
    internal static async Task<TestInstance> StartAsync(
        ZooKeeperFixture fixture,
        string? chroot = null,
        TimeSpan? storeDeadline = null,
        int sequenceZnodeVersions = SequenceZnode.MaxVersion
    ) => await StartAsync(fixture.Server, chroot ?? await fixture.NewRootAsync(), storeDeadline, sequenceZnodeVersions);

    /// <summary>Starts an instance on the given server and chroot, and waits until it is connected.</summary>
    internal static async Task<TestInstance> StartAsync(
        TestServer server,
        string chroot,
        TimeSpan? storeDeadline = null,
        int sequenceZnodeVersions = SequenceZnode.MaxVersion,
        ILoggerFactory? logs = null
    )
    {
        var instance = new TestInstance(server, chroot, storeDeadline, sequenceZnodeVersions, logs);
        await Eventually.CompletesAsync("the instance is connected", instance.Sessions.WaitForClientAsync(CancellationToken.None));
        return instance;
    }

    /// <summary>Returns one of the instance's components.</summary>
    internal T Get<T>() => _instance.Get<T>();

    /// <summary>Measures ZooKeeper's size limit now, so that a fault that the test injects hits its large write and not the measurement.</summary>
    internal Task MeasureRequestLimitAsync() => Get<RequestSizeLimit>().MeasureAsync(Eventually.DefaultDeadline, CancellationToken.None);

    internal Task<CommitResult> CommitAsync(AtomicWrite write, CancellationToken cancellationToken = default) =>
        Pipelines.CommitAsync(write, Pipelines.NewDeadline(), cancellationToken);

    /// <summary>Expires the instance's session on the server. The instance then opens a new one.</summary>
    internal Task KillSessionAsync() => _server.KillSessionAsync(Sessions.Current);

    /// <summary>Like <see cref="KillSessionAsync"/>, but does nothing if the instance has no established session.</summary>
    internal async Task EndSessionAsync()
    {
        try
        {
            await KillSessionAsync();
        }
        catch (InvalidOperationException)
        {
            // The session was not established yet, or had already expired.
        }
    }

    /// <summary>Waits until <see cref="Direct"/> has reconnected after a server restart. Earlier requests would fail.</summary>
    internal Task WaitForDirectClientAsync() => Eventually.TrueAsync("the observer is connected again", async () =>
        {
            try
            {
                await Direct.ExistsAsync("/");
                return true;
            }
            catch (ConnectionLossException)
            {
                return false;
            }
        });

    /// <summary>Reads a znode's data as UTF-8; null if the znode does not exist.</summary>
    internal async Task<string?> TextAsync(string path) =>
        await Direct.GetDataAsync(path) is { } node ? System.Text.Encoding.UTF8.GetString(node.Data.Span) : null;

    public async ValueTask DisposeAsync()
    {
        Proxy.Resume();
        Proxy.Admit();
        await Direct.DisposeAsync();
        await _instance.DisposeAsync();
        Proxy.Dispose();
    }
}
