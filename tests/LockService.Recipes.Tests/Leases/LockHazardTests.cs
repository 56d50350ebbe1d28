using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.Store.Sessions;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Regression tests for moments at which a lock could hang, return a wrong result, or expire too early or too late.</summary>
public sealed class LockHazardTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    /// <summary>
    /// How long a test waits for a call to complete: far longer than a response takes, but well below the acquire's one-minute wait.
    /// </summary>
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(30);
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(1) };
    private TestInstances _instances = null!;
    private ZooKeeperProxy _proxy = null!;

    public async ValueTask InitializeAsync()
    {
        _instances = await TestInstances.OnAsync(zooKeeper);
        _proxy = new ZooKeeperProxy(zooKeeper.Server.Port);
    }

    public async ValueTask DisposeAsync()
    {
        await _instances.DisposeAsync();
        _proxy.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Waiting_acquire_during_an_outage_fails_at_the_store_deadline(bool noticed) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(network: network);
            await site.PassAsync(TimeSpan.FromSeconds(1));
            network.Stall(TimeSpan.FromMinutes(1));
            if (noticed)
            {
                network.Refuse(TimeSpan.FromMinutes(1));
                network.Cut();
                await Eventually.TrueAsync("the loss is noticed", () => !instance.Status.Connected);
            }

            TimeSpan called = site.Now;

            await Assert.ThrowsAsync<StoreUnavailableException>(() => instance.Locks.AcquireAsync("report", s_wait, default));

            site.AssertTook(called, TimeSpan.FromSeconds(2.5));
        });

    [Fact]
    public async Task Draining_fails_a_waiter_that_is_retrying_a_read_during_an_outage()
    {
        Coordination instance = await StartBehindProxyAsync();
        await TestInstances.GrantedAsync(_instances.Start().Locks.AcquireAsync("report", s_try, default));
        _proxy.Refuse();
        Task struck = _proxy.CutBeforeForwarding(RequestKind.MultiRead);
        Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
        await Eventually.CompletesAsync("the connection is lost", struck);

        instance.Drain();

        // The abandoned write could still commit once the connection is back.
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => Eventually.CompletesAsync("the waiter completes", waiting, s_soon));
    }

    [Fact]
    public Task Waiter_that_times_out_while_ZooKeeper_is_slow_still_gets_a_held_result() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(
                o => o with { StoreDeadline = TimeSpan.FromSeconds(4), SessionTimeout = TimeSpan.FromSeconds(60) },
                network
            );
            await TestInstances.GrantedAsync(site.Start().Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_try with { Wait = TimeSpan.FromSeconds(4) }, default);
            await site.Observer.QueueIsAsync("report", 2);
            // ZooKeeper replies in order, so once this read returns, the instance has also received the reply to the write that queued the
            // waiter.
            await instance.Locks.GetAsync("report", default);
            TimeSpan stalled = site.Now;
            network.Stall(TimeSpan.FromSeconds(5));

            Assert.IsType<AcquireResult.Held>(await waiting);

            site.AssertTook(stalled, TimeSpan.FromSeconds(5));
        });

    [Theory]
    [InlineData(RequestKind.Multi)]
    [InlineData(RequestKind.MultiRead)]
    public async Task Rejection_is_returned_despite_a_lost_reply(RequestKind kind)
    {
        Coordination instance = await StartBehindProxyAsync();
        await TestInstances.GrantedAsync(_instances.Start().Locks.AcquireAsync("report", s_try, default));
        Task struck = _proxy.DropNextReply(kind);

        AcquireResult result = await Eventually.CompletesAsync(
            "the caller completes",
            instance.Locks.AcquireAsync("report", s_try, default),
            s_soon
        );

        await Eventually.CompletesAsync("the fault struck", struck);
        Assert.Single(Assert.IsType<AcquireResult.Held>(result).State.Holders);
    }

    [Fact]
    public Task Outage_that_is_detected_late_does_not_expire_a_lease_that_could_not_be_renewed() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            var ttl = TimeSpan.FromSeconds(3);
            Coordination instance = site.Start(
                o => o with { SessionTimeout = TimeSpan.FromSeconds(6), StoreDeadline = TimeSpan.FromSeconds(20) },
                network
            );
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));
            network.Stall(TimeSpan.FromSeconds(4.5));
            await site.PassAsync(TimeSpan.FromSeconds(3.9));
            Assert.True(instance.Status.Connected, "the silence was noticed at once");
            await site.PassAsync(TimeSpan.FromSeconds(0.5));
            Assert.False(instance.Status.Connected, "the silence was not noticed");
            await Eventually.TrueAsync("the instance is back", () => instance.Status.Connected);

            await site.PassAsync(ttl * 0.95);

            Assert.NotNull(await instance.Locks.RenewAsync("report", grant.LeaseId, null, default));
        });

    [Fact]
    public Task Cleanup_that_keeps_failing_stops_when_it_is_disposed() =>
        Scenario.RunAsync(async site =>
        {
            var calls = new BackgroundCleanups(() => false, site.Clock, new FakeLogger<BackgroundCleanups>());
            calls.Run(() => throw new StoreUnavailableException("ZooKeeper is unavailable."));

            await calls.DisposeAsync();

            await Eventually.TrueAsync("the retries have stopped", () => calls.Pending == 0, s_soon);
        });

    [Fact]
    public Task Overdue_leases_are_not_retried_in_a_loop_during_an_outage() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(
                o => o with { StoreDeadline = TimeSpan.FromMilliseconds(100) },
                network
            );

            await instance.Get<SessionManager>().ConnectedAsync(default);
            network.Refuse(TimeSpan.FromSeconds(5));
            network.Cut();
            await Eventually.TrueAsync("the loss is noticed", () =>
                instance.Get<SessionManager>().Current.Status.State != SessionState.Connected
            );
            var logger = new FakeLogger<LeaseObserver>();
            var leases = new LeaseTable(
                instance.Get<SessionManager>(),
                instance.Get<SharedClock>(),
                instance.Get<InstanceCount>(),
                site.Clock
            );
            await using var observer = new LeaseObserver(
                leases,
                instance.Get<IEnumerable<IExpiryHandler>>(),
                instance.Get<SessionManager>(),
                instance.Get<StoreReader>(),
                new ExpiryReminders(instance.Get<CommitPipelines>(), instance.Get<StoreReader>(), instance.Get<CoordinationOptions>()),
                site.Clock,
                logger
            );
            observer.Start();

            leases.Observe("/lockservice/locks/report/held", 0, TimeSpan.FromMilliseconds(500), LeaseType.Resource);
            await site.PassAsync(TimeSpan.FromSeconds(4));

            Assert.Empty(logger.Collector.GetSnapshot());
        });

    private async Task<Coordination> StartBehindProxyAsync()
    {
        Coordination instance = _instances.Start(_proxy.ConnectString);
        // Wait for the registration, so that the injected faults hit the recipe's requests.
        await Eventually.TrueAsync("the instance is registered", async () => await _instances.IsRegisteredAsync(instance));
        return instance;
    }
}
