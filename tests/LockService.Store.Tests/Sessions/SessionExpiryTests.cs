using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Sessions;

/// <summary>
/// Tests that each of the five main calls takes effect exactly once when the ZooKeeper session expires during it
/// (<see cref="RetryPipelines"/>).
/// </summary>
/// <remarks>
/// The session expires either before or after ZooKeeper has applied the write, and Polly resends the write on a new session. No call has an
/// idempotency key.
/// </remarks>
public sealed class SessionExpiryTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly AcquireOptions s_ann = new() { Owner = "ann", Ttl = TimeSpan.FromMinutes(10) };

    private readonly FakeLogCollector _pollyLog = new();
    private TestInstance _instance = null!;

    public static TheoryData<Loss> Expiries => [Loss.RequestAndSession, Loss.ReplyAndSession];

    public async ValueTask InitializeAsync() =>
        _instance = await TestInstance.StartAsync(zookeeper.Server, await zookeeper.NewRootAsync(), logs: _pollyLog.NewFactory("Polly"));

    public async ValueTask DisposeAsync() => await _instance.DisposeAsync();

    [Theory]
    [MemberData(nameof(Expiries))]
    public async Task Acquire_grants_one_lease(Loss loss)
    {
        await AcquireAsync("other");

        LeaseGrant grant = await ExpireSessionDuringAsync(loss, () => AcquireAsync("report"));

        LeaseResourceState state = await _instance.Locks.GetAsync("report", CancellationToken.None);
        Assert.Equal(grant.FencingToken, Assert.Single(state.Holders).FencingToken);
        Assert.Empty(state.Waiters);
    }

    [Theory]
    [MemberData(nameof(Expiries))]
    public async Task Renew_writes_the_lease_once(Loss loss)
    {
        LeaseGrant grant = await AcquireAsync("report");
        Stat before = await LeaseStatAsync("report");

        LeaseGrant? renewed = await ExpireSessionDuringAsync(loss, () =>
            _instance.Locks.RenewAsync("report", grant.LeaseId, ttl: null, CancellationToken.None)
        );

        Assert.Equal(grant.FencingToken, renewed?.FencingToken);
        Assert.Equal(before.Version + 1, (await LeaseStatAsync("report")).Version);
    }

    [Theory]
    [MemberData(nameof(Expiries))]
    public async Task Release_reports_success_and_frees_the_lock(Loss loss)
    {
        LeaseGrant grant = await AcquireAsync("report");

        // A second execution would find the lease gone and return false.
        Assert.True(await ExpireSessionDuringAsync(loss, () => _instance.Locks.ReleaseAsync("report", grant.LeaseId)));

        Assert.Empty((await _instance.Locks.GetAsync("report", CancellationToken.None)).Holders);
    }

    [Theory]
    [MemberData(nameof(Expiries))]
    public async Task Increment_adds_once(Loss loss)
    {
        await IncrementAsync();

        IncrementResult result = await ExpireSessionDuringAsync(loss, IncrementAsync);

        Assert.Equal(2, result.Value);
        Assert.Equal(2, (await _instance.Counters.GetAsync("orders", CancellationToken.None))?.Value);
    }

    [Theory]
    [MemberData(nameof(Expiries))]
    public async Task Enqueue_adds_one_message(Loss loss)
    {
        await EnqueueAsync(1);

        await ExpireSessionDuringAsync(loss, () => EnqueueAsync(2));

        IReadOnlyList<LeasedMessage> messages = await _instance.Queues.DequeueAsync(
            "jobs",
            10,
            TimeSpan.Zero,
            TimeSpan.FromMinutes(10),
            CancellationToken.None
        );
        Assert.Equal([1, 2], messages.Select(TestMessages.Number));
    }

    private async Task<T> ExpireSessionDuringAsync<T>(Loss loss, Func<Task<T>> call)
    {
        long session = _instance.Sessions.Current.SessionId;
        Func<Task?, Task> expire = Losses.Arrange(_instance, loss);

        Task<T> pending = call();
        await expire(null);
        T result = await Eventually.CompletesAsync("the call completes on a new session", pending);

        Assert.NotEqual(session, _instance.Sessions.Current.SessionId);
        Assert.Contains(_pollyLog.GetSnapshot(), line =>
            line.Message.Contains("OnRetry", StringComparison.Ordinal) && line.Message.Contains("zookeeper-write", StringComparison.Ordinal)
        );
        return result;
    }

    private Task<LeaseGrant> AcquireAsync(string name) =>
        TestInstances.GrantedAsync(_instance.Locks.AcquireAsync(name, s_ann, CancellationToken.None));

    private Task<IncrementResult> IncrementAsync() =>
        _instance.Counters.IncrementAsync("orders", new IncrementOptions(), CancellationToken.None);

    private Task<IReadOnlyList<string>> EnqueueAsync(int body) =>
        _instance.Queues.EnqueueAsync("jobs", TestMessages.Bodies(body), CancellationToken.None);

    private async Task<Stat> LeaseStatAsync(string name)
    {
        string path = $"/lockservice/locks/{name}";
        string lease = Assert.Single((await _instance.Direct.GetChildrenAsync(path))!.Names);
        return (await _instance.Direct.ExistsAsync($"{path}/{lease}"))!.Value;
    }
}
