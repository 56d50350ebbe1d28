using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Simulation.Scenarios;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Moments at which a lock could hang, answer wrongly, or end too early or too late: each is named after the symptom.</summary>
public sealed class LockHazardTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    /// <summary>Far less than the waiting times here, far more than an answer takes.</summary>
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(30);
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(1) };
    private Instances _instances = null!;
    private ZooKeeperProxy _proxy = null!;

    public async Task InitializeAsync()
    {
        _instances = await Instances.OnAsync(zooKeeper);
        _proxy = new ZooKeeperProxy(zooKeeper.Server.Port);
    }

    public async Task DisposeAsync()
    {
        await _instances.DisposeAsync();
        _proxy.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Without_ZooKeeper_whoever_would_wait_in_the_queue_is_refused_as_soon_as_the_others(bool noticed) =>
        Scenario.PlayAsync(async site =>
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
    public async Task S7_a_waiter_that_looks_again_while_ZooKeeper_is_away_is_let_go_when_the_instance_drains()
    {
        Coordination instance = await StartBehindProxyAsync();
        await Instances.GrantedAsync(_instances.Start().Locks.AcquireAsync("report", s_try, default));
        _proxy.Refuse();
        Task struck = _proxy.CutBeforeForwarding(RequestKind.MultiRead);
        Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_wait, default);
        await Eventually.CompletesAsync("the connection is lost", struck);

        instance.Drain();

        await Assert.ThrowsAsync<DrainingException>(() => Eventually.CompletesAsync("the waiter is let go", waiting, s_soon));
    }

    [Fact]
    public Task N9_a_waiter_whose_time_runs_out_while_ZooKeeper_is_slow_still_learns_that_the_lock_is_held() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(
                o => o with { StoreDeadline = TimeSpan.FromSeconds(4), SessionTimeout = TimeSpan.FromSeconds(60) },
                network
            );
            await Instances.GrantedAsync(site.Start().Locks.AcquireAsync("report", s_try, default));
            Task<AcquireResult> waiting = instance.Locks.AcquireAsync("report", s_try with { Wait = TimeSpan.FromSeconds(4) }, default);
            await site.Observer.QueueIsAsync("report", 2);
            // Answered after the waiter's creation, so that the instance knows of that too.
            await instance.Locks.GetAsync("report", default);
            TimeSpan stalled = site.Now;
            network.Stall(TimeSpan.FromSeconds(5));

            Assert.IsType<AcquireResult.Held>(await waiting);

            site.AssertTook(stalled, TimeSpan.FromSeconds(5));
        });

    [Theory]
    [InlineData(RequestKind.Multi)]
    [InlineData(RequestKind.MultiRead)]
    public async Task A_refusal_is_answered_whatever_answer_is_lost(RequestKind kind)
    {
        Coordination instance = await StartBehindProxyAsync();
        await Instances.GrantedAsync(_instances.Start().Locks.AcquireAsync("report", s_try, default));
        Task struck = _proxy.DropNextReply(kind);

        AcquireResult result = await Eventually.CompletesAsync(
            "the caller is answered",
            instance.Locks.AcquireAsync("report", s_try, default),
            s_soon
        );

        await Eventually.CompletesAsync("the fault struck", struck);
        Assert.Single(Assert.IsType<AcquireResult.Held>(result).States[0].Holders);
    }

    [Fact]
    public Task A_lease_renewed_for_a_shorter_time_ends_after_that_time() =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;
            LockGrant grant = await Instances.GrantedAsync(
                locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromHours(1) }, default)
            );

            await locks.RenewAsync("report", grant.LeaseId, TimeSpan.FromMilliseconds(500), default);
            TimeSpan renewed = site.Now;

            await site.Observer.QueueIsAsync("report", 0);
            site.AssertTook(renewed, TimeSpan.FromMilliseconds(500));
        });

    [Fact]
    public Task L6_a_silence_of_ZooKeeper_that_is_noticed_late_does_not_end_a_lease_that_could_not_be_renewed() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            var ttl = TimeSpan.FromSeconds(3);
            Coordination instance = site.Start(
                o => o with { SessionTimeout = TimeSpan.FromSeconds(6), StoreDeadline = TimeSpan.FromSeconds(20) },
                network
            );
            LockGrant grant = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));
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
    public async Task What_is_never_done_ends_with_the_instance()
    {
        var calls = new GuaranteedCalls(TimeProvider.System);
        calls.Run(() => throw new StoreUnavailableException("ZooKeeper is away."));

        await calls.DisposeAsync();

        await Eventually.TrueAsync("nobody tries any more", () => calls.Pending == 0, s_soon);
    }

    [Fact]
    public Task Z6_leases_that_are_due_while_ZooKeeper_is_away_are_not_examined_over_and_over() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(
                o => o with { StoreDeadline = TimeSpan.FromMilliseconds(100) },
                network
            );
            RecipeServices services = instance.Services;
            await services.Sessions.ConnectedAsync(default);
            network.Refuse(TimeSpan.FromSeconds(5));
            network.Cut();
            await Eventually.TrueAsync("the loss is noticed", () => services.Sessions.Current.Status.State != SessionState.Connected);
            var logger = new RecordingLogger<LeaseObserver>();
            await using var leases = new LeaseObserver(
                services.Sessions,
                services.Store,
                services.Time,
                services.Options,
                site.Clock,
                logger
            );

            leases.Observe("/lockservice/locks/report/held", 0, TimeSpan.FromMilliseconds(500), instance.Held.Expiry);
            await site.PassAsync(TimeSpan.FromSeconds(4));

            Assert.Empty(logger.Lines);
        });

    private async Task<Coordination> StartBehindProxyAsync()
    {
        Coordination instance = _instances.Start(_proxy.ConnectString);
        // Its registration is over: the next request of a kind is the recipe's.
        await Eventually.TrueAsync("the instance is registered", async () =>
            await _instances.Observer.ExistsAsync($"/lockservice/instances/{instance.InstanceId}") is not null
        );
        return instance;
    }
}
