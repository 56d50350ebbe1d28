using LockService.Recipes.Leases;
using LockService.Recipes.Queueing;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Recipes.Tests;

/// <summary>What one service instance has of commit lanes, locks, counters and queues, behind a network of its own that fails on demand.</summary>
internal sealed class TestInstance : IAsyncDisposable
{
    private readonly TestServer _server;
    private readonly Coordination _instance;

    private TestInstance(TestServer server, string chroot, TimeSpan? storeDeadline, int markerVersions)
    {
        _server = server;
        Chroot = chroot;
        Proxy = new ZooKeeperProxy(server.Port);
        Options = new CoordinationOptions
        {
            // Named as often as servers of an ensemble: a client goes on to the next one at once, but waits longer after every round.
            ZooKeeper = ConnectString.Parse(string.Join(',', Enumerable.Repeat(Proxy.ConnectString, 4)) + chroot),
            StoreDeadline = storeDeadline ?? TimeSpan.FromSeconds(20),
            MarkerVersions = markerVersions,
        };
        _instance = new Coordination(Options, TimeProvider.System, new OneLog(LockLog), keepsHouse: false);
        Direct = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(server.ConnectString + chroot) });
    }

    /// <summary>Another instance of the same service is started with the same chroot.</summary>
    internal string Chroot { get; }

    internal ZooKeeperProxy Proxy { get; }

    internal CoordinationOptions Options { get; }

    internal RecipeServices Services => _instance.Services;

    internal string Id => _instance.Services.InstanceId;

    internal SessionKeeper Sessions => _instance.Services.Sessions;

    internal StoreCalls Store => _instance.Services.Store;

    internal GroupCommitters Lanes => _instance.Services.Lanes;

    internal QueueServices QueueServices => _instance.Queueing;

    internal LeaseServices Held => _instance.Held;

    internal IdempotentRequests Keyed => _instance.Services.Keyed;

    internal Locks Locks => _instance.Locks;

    internal MultiLocks MultiLocks => _instance.MultiLocks;

    internal ManyLeases ManyLeases => _instance.Leases;

    internal Elections Elections => _instance.Elections;

    internal Semaphores Semaphores => _instance.Semaphores;

    internal Groups Groups => _instance.Groups;

    internal Counters Counters => _instance.Counters;

    internal RateLimits RateLimits => _instance.RateLimits;

    internal Transactions Transactions => _instance.Transactions;

    internal Configuration Configuration => _instance.Configuration;

    internal Fences Fences => _instance.Fences;

    internal Once Once => _instance.Once;

    internal LeaseObserver Leases => _instance.Services.Leases;

    /// <summary>What the locks log.</summary>
    internal RecordingLogger<Locks> LockLog { get; } = new();

    /// <summary>Not started: its writes would be struck by faults that are meant for others.</summary>
    internal SharedClock Time => _instance.Services.Time;

    internal Barriers Barriers => _instance.Barriers;

    internal Queues Queues => _instance.Queues;

    /// <summary>What the tree holds of the queue that most tests use.</summary>
    internal QueueNodes Queue => new(Direct, "q");

    /// <summary>Another client's view of the same tree, past the proxy.</summary>
    internal ZooKeeperClient Direct { get; }

    /// <param name="fixture">The shared server.</param>
    /// <param name="chroot">Where another instance of the same service lives; by default a service of its own.</param>
    /// <param name="storeDeadline">Default: 20 s, far more than a test needs.</param>
    /// <param name="markerVersions">How often a lane's marker is changed before the next one; default: never in a test's time.</param>
    internal static async Task<TestInstance> StartAsync(
        ZooKeeperFixture fixture,
        string? chroot = null,
        TimeSpan? storeDeadline = null,
        int markerVersions = LaneMarker.MaxVersion
    ) => await StartAsync(fixture.Server, chroot ?? await fixture.NewRootAsync(), storeDeadline, markerVersions);

    /// <summary>The same on a server that the test has for itself.</summary>
    internal static async Task<TestInstance> StartAsync(
        TestServer server,
        string chroot,
        TimeSpan? storeDeadline = null,
        int markerVersions = LaneMarker.MaxVersion
    )
    {
        var instance = new TestInstance(server, chroot, storeDeadline, markerVersions);
        await Eventually.CompletesAsync("the instance is connected", instance.Sessions.ConnectedAsync(CancellationToken.None));
        return instance;
    }

    /// <summary>The instance begins to shut down.</summary>
    internal void Drain() => _instance.Drain();

    internal Task<CommitResult> CommitAsync(AtomicWrite unit, CancellationToken cancellation = default) =>
        Lanes.CommitAsync(unit, Lanes.NewDeadline(), cancellation);

    /// <summary>Ends the instance's session from outside; it opens another one by itself.</summary>
    internal Task KillSessionAsync() => _server.KillSessionAsync(Sessions.Current);

    /// <summary>Ends the instance's session, whatever state it is in just now.</summary>
    internal async Task EndSessionAsync()
    {
        try
        {
            await KillSessionAsync();
        }
        catch (InvalidOperationException)
        {
            // It had not begun yet, or was over already.
        }
    }

    /// <summary>Waits until <see cref="Direct"/> has noticed that the server was started again: what it asks before that gets no answer.</summary>
    internal Task DirectIsBackAsync() => Eventually.TrueAsync("the observer is connected again", async () =>
        {
            try
            {
                await Direct.ExistsAsync("/");
                return true;
            }
            catch (OutcomeUnknownException)
            {
                return false;
            }
        });

    /// <summary>The data of a node as text; null if there is no such node.</summary>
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

    /// <summary>Gives the locks a logger that can be read, and everybody else none.</summary>
    private sealed class OneLog(RecordingLogger<Locks> locks) : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => categoryName == typeof(Locks).FullName ? locks : NullLogger.Instance;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() { }
    }
}
