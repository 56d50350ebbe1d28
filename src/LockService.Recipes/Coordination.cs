using LockService.Recipes.Engine;
using LockService.Recipes.Leases;
using LockService.Recipes.Queueing;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes;

/// <summary>One instance of the coordination service, put together: its ZooKeeper sessions and the recipes on them.</summary>
public sealed class Coordination : IAsyncDisposable
{
    private readonly CancellationTokenSource _draining = new();

    /// <summary>What has to be disposed of, the last one first: each builds on those before it.</summary>
    private readonly Stack<IAsyncDisposable> _parts = new();

    private readonly SettledRecords _settled;
    private int _disposed;

    /// <summary>Starts to connect in the background; returns at once, whether or not ZooKeeper can be reached.</summary>
    /// <param name="options">The settings.</param>
    /// <param name="clock">Source of all time.</param>
    /// <param name="logs">Receives what happens; never lease ids, bodies or passwords.</param>
    /// <exception cref="ArgumentOutOfRangeException">A setting is out of its range.</exception>
    public Coordination(CoordinationOptions options, TimeProvider clock, ILoggerFactory logs)
        : this(options, clock, logs, keepsHouse: true) { }

    /// <param name="options">The settings.</param>
    /// <param name="clock">Source of all time.</param>
    /// <param name="logs">Receives what happens.</param>
    /// <param name="keepsHouse">Whether it also does its part for the service as a whole. Without, it only serves callers.</param>
    internal Coordination(CoordinationOptions options, TimeProvider clock, ILoggerFactory logs, bool keepsHouse)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(clock);
        ArgumentNullException.ThrowIfNull(logs);
        options.ThrowIfInvalid();
        string id = Chance.Hex(16);
        SessionKeeper sessions = Own(new SessionKeeper(options, clock, logs));
        var store = new StoreCalls(sessions, options, clock);
        GroupCommitters lanes = Own(new GroupCommitters(sessions, options, id, clock, logs));
        var reads = new SharedReads(StoreLimits.BodiesAtOnce(options));
        var shares = new StoreShares(lanes, store, options, clock);
        SharedClock time = Own(new SharedClock(sessions, options, clock, logs.CreateLogger<SharedClock>()));
        Services = new RecipeServices
        {
            Options = options,
            Clock = clock,
            Logs = logs,
            InstanceId = id,
            Draining = _draining.Token,
            Sessions = sessions,
            Store = store,
            Reads = reads,
            Lanes = lanes,
            Shares = shares,
            Others = new OtherLanes(store, options, id),
            Calls = Own(new GuaranteedCalls(clock)),
            Keyed = new IdempotentRequests(store, shares, options, clock),
            Leases = Own(new LeaseObserver(sessions, store, time, options, clock, logs.CreateLogger<LeaseObserver>())),
            Presence = new Presence(store, reads, options, clock),
            Sweeps = new Sweeps(logs.CreateLogger<Sweeps>()),
            Time = time,
        };
        Held = Own(new LeaseServices(Services));
        Services.Sweeps.Add("the shares", shares.SweepAsync);
        Queueing = Own(new QueueServices(Services));
        Locks = new Locks(Held, Own(new OpenFeeds<LockEvent>(Services)));
        MultiLocks = new MultiLocks(Held);
        Leases = new ManyLeases(Held, Own(new OpenFeeds<BrokenLease>(Services)));
        Elections = new Elections(Held, Own(new OpenFeeds<ElectionEvent>(Services)));
        Semaphores = new Semaphores(Held, Own(new OpenFeeds<SemaphoreEvent>(Services)));
        Groups = new Groups(Held, Own(new OpenFeeds<GroupEvent>(Services)), Own(new OpenFeeds<GroupEvent>(Services)));
        Barriers = new Barriers(Services, Own(new OpenFeeds<BarrierEvent>(Services)));
        Once = new Once(Held, Own(new OpenFeeds<DocumentEvent>(Services)));
        Counters = new Counters(Services, Own(new OpenFeeds<DocumentEvent>(Services)));
        Configuration = new Configuration(Held, Own(new OpenFeeds<DocumentEvent>(Services)), Own(new OpenFeeds<ConfigEvent>(Services)));
        RateLimits = new RateLimits(Services, Own(new OpenFeeds<DocumentEvent>(Services)));
        Fences = new Fences(Services);
        Queues = new Queues(Queueing);
        Schedules = new Schedules(Services, Queues);
        Transactions = new Transactions(Held, Counters, Fences, Configuration, Queues);
        Hot = new HotResources(Held);
        _settled = new SettledRecords(Services);
        new InstanceMetrics(this).AddTo(lanes.Metrics.Meter);
        if (keepsHouse)
        {
            Own(new Housekeeping(this));
        }
    }

    internal RecipeServices Services { get; }

    internal LeaseServices Held { get; }

    internal QueueServices Queueing { get; }

    /// <summary>This instance's id: random, unique among instances, new with every start.</summary>
    public string InstanceId => Services.InstanceId;

    /// <summary>Leased locks.</summary>
    public Locks Locks { get; }

    /// <summary>Leases on several locks at once.</summary>
    public MultiLocks MultiLocks { get; }

    /// <summary>Leases of all kinds, many at once.</summary>
    public ManyLeases Leases { get; }

    /// <summary>Elections.</summary>
    public Elections Elections { get; }

    /// <summary>Semaphores and pools.</summary>
    public Semaphores Semaphores { get; }

    /// <summary>Groups.</summary>
    public Groups Groups { get; }

    /// <summary>Counters.</summary>
    public Counters Counters { get; }

    /// <summary>Barriers.</summary>
    public Barriers Barriers { get; }

    /// <summary>Values that one computes for all.</summary>
    public Once Once { get; }

    /// <summary>Versioned configuration.</summary>
    public Configuration Configuration { get; }

    /// <summary>Rate limits.</summary>
    public RateLimits RateLimits { get; }

    /// <summary>Fences for resources that cannot remember a token.</summary>
    public Fences Fences { get; }

    /// <summary>Queues.</summary>
    public Queues Queues { get; }

    /// <summary>Schedules, which put messages into queues.</summary>
    public Schedules Schedules { get; }

    /// <summary>Changes of several resources at once.</summary>
    public Transactions Transactions { get; }

    /// <summary>What callers wanted most lately.</summary>
    public HotResources Hot { get; }

    /// <summary>
    /// Completes as soon as there was a connection to ZooKeeper, with the reason why this version cannot work with what is in the store, or null if it can. Until
    /// then nothing is served, and if it cannot, nothing ever is.
    /// </summary>
    public Task<StoreLayoutException?> Layout => Services.Sessions.Layout;

    /// <summary>The state of the connection to ZooKeeper.</summary>
    public StoreStatus Status
    {
        get
        {
            RecipeServices services = Services;
            ZooKeeperClient client = services.Sessions.Current;
            SessionStatus status = client.Status;
            bool draining = services.Draining.IsCancellationRequested;
            bool isInside = services.Options.InProcess is not null;
            return new StoreStatus(
                status.State == SessionState.Connected && services.Sessions.IsUsable && !draining,
                draining,
                status.State switch
                {
                    SessionState.Connected => "connected",
                    SessionState.Connecting => "connecting",
                    _ => "ended",
                },
                client.SessionId == 0 ? null : client.SessionId.ToString("x", System.Globalization.CultureInfo.InvariantCulture),
                client.SessionId == 0 ? null : client.SessionTimeout,
                status.Server is null ? null
                    : isInside ? "inside"
                    : status.Server.ToString(),
                isInside ? [] : [.. services.Options.ZooKeeper.Servers.Select(server => server.ToString())]
            );
        }
    }

    /// <summary>Forgets requests under keys, so that they take no room any more. One that is repeated all the same has its effect once more.</summary>
    /// <param name="principal">Who sent them; null if nobody says who they are.</param>
    /// <param name="records">Their <see cref="KeyedRequest.Record"/>s. Those that are forgotten already do not matter.</param>
    /// <param name="cancellation">Leaves the rest for later: they are forgotten after <see cref="CoordinationOptions.IdempotencyRetention"/> in any case.</param>
    /// <returns>The places in the list of those that are not the principal's. If there is any, nothing is forgotten.</returns>
    /// <exception cref="StoreUnavailableException">No answer from ZooKeeper within the deadline.</exception>
    public Task<IReadOnlyList<int>> ForgetAsync(string? principal, IReadOnlyList<string> records, CancellationToken cancellation) =>
        _settled.RemoveAsync(principal, records, cancellation);

    /// <summary>Takes from other settings how much may be stored, how fast, and how much of it by one caller. What is there stays.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A setting is out of its range.</exception>
    public void ChangeQuotas(CoordinationOptions quotas)
    {
        ArgumentNullException.ThrowIfNull(quotas);
        quotas.ThrowIfInvalid();
        Services.Lanes.Budget.Limits.Change(quotas);
    }

    /// <summary>
    /// Takes no new work from now on and answers all callers that wait with <see cref="DrainingException"/>. Calls under way finish.
    /// </summary>
    public void Drain() => _draining.Cancel();

    /// <summary>Drains, lets deletions that are under way finish, for 3 s at most, and closes the sessions.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        Drain();
        while (_parts.TryPop(out IAsyncDisposable? last))
        {
            await last.DisposeAsync().ConfigureAwait(false);
        }

        _draining.Dispose();
    }

    private T Own<T>(T part)
        where T : IAsyncDisposable
    {
        _parts.Push(part);
        return part;
    }
}

/// <summary>The state of an instance's connection to ZooKeeper.</summary>
/// <param name="Connected">Whether a server that accepts writes is connected and the instance does not drain.</param>
/// <param name="Draining">Whether the instance is shutting down.</param>
/// <param name="SessionState"><c>connecting</c>, <c>connected</c> or <c>ended</c>.</param>
/// <param name="SessionId">The session's id in hexadecimal; null before the first connection.</param>
/// <param name="SessionTimeout">The timeout the servers granted; null before the first connection.</param>
/// <param name="Server">The address of the server in use; null while there is none; <c>inside</c> for one in this process.</param>
/// <param name="Ensemble">The configured servers; empty for one in this process.</param>
public sealed record StoreStatus(
    bool Connected,
    bool Draining,
    string SessionState,
    string? SessionId,
    TimeSpan? SessionTimeout,
    string? Server,
    IReadOnlyList<string> Ensemble
);
