using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Locks;

/// <summary>
/// Tests that <see cref="LockRecipe"/> grants one lease for each idempotency key, and that a retry can rely on the TTL in its response.
/// </summary>
public sealed class LockIdempotencyTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zookeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Retried_acquire_returns_the_same_lease_through_any_instance()
    {
        CoordinationInstance one = _instances.Start();
        CoordinationInstance two = _instances.Start();

        LeaseGrant first = await GrantedAsync(one, "k");
        KeyedRequest request = TestKeys.Request("k", scope: "l");
        LeaseGrant again = await TestInstances.GrantedAsync(two.Locks.AcquireAsync("l", Options(request), CancellationToken.None));

        Assert.Equal(first with { ExpiresAt = default }, again with { ExpiresAt = default, Waited = first.Waited });
        Assert.True(request.Replayed);
        Assert.Single(await _instances.ReadHoldersAndWaitersAsync("l"));
    }

    [Fact]
    public async Task Concurrent_duplicates_on_two_instances_receive_one_lease()
    {
        CoordinationInstance one = _instances.Start();
        CoordinationInstance two = _instances.Start();
        for (int i = 0; i < 20; i++)
        {
            LeaseGrant[] grants = await Task.WhenAll(GrantedAsync(one, $"k{i}", name: $"l{i}"), GrantedAsync(two, $"k{i}", name: $"l{i}"));

            Assert.Equal((grants[0].LeaseId, grants[0].FencingToken), (grants[1].LeaseId, grants[1].FencingToken));
            await _instances.WaitForHoldersAndWaitersAsync($"l{i}", 1);
        }
    }

    [Fact]
    public async Task Duplicates_waiting_on_two_instances_both_receive_the_same_lease()
    {
        CoordinationInstance one = _instances.Start();
        CoordinationInstance two = _instances.Start();
        LeaseGrant held = await GrantedAsync(one, "before");
        Task<AcquireResult>[] waiting =
        [
            .. new[] { one, two }.Select(instance =>
                instance.Locks.AcquireAsync(
                    "l",
                    Options(TestKeys.Request("k", scope: "l")) with
                    {
                        Wait = TimeSpan.FromMinutes(2),
                        Ttl = TimeSpan.FromMinutes(2),
                    },
                    CancellationToken.None
                )
            ),
        ];
        await _instances.WaitForHoldersAndWaitersAsync("l", 3);

        await one.Locks.ReleaseAsync("l", held.LeaseId);

        LeaseGrant[] grants = [await TestInstances.GrantedAsync(waiting[0]), await TestInstances.GrantedAsync(waiting[1])];
        Assert.Equal((grants[0].LeaseId, grants[0].FencingToken), (grants[1].LeaseId, grants[1].FencingToken));
        await _instances.WaitForHoldersAndWaitersAsync("l", 1);
    }

    [Fact]
    public async Task Retry_at_another_instance_does_not_wait_behind_its_own_lease()
    {
        LeaseGrant first = await GrantedAsync(_instances.Start(), "k", ttl: TimeSpan.FromMinutes(2));

        // This instance has not seen the key, so it does not read the idempotency record before it tries to join the queue.
        LeaseGrant again = await GrantedAsync(_instances.Start(), "k", ttl: TimeSpan.FromMinutes(2), wait: TimeSpan.FromMinutes(2));

        Assert.Equal((first.LeaseId, first.FencingToken), (again.LeaseId, again.FencingToken));
    }

    [Fact]
    public Task Each_retry_restarts_the_ttl() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance one = cluster.Start();
            CoordinationInstance two = cluster.Start();
            var ttl = TimeSpan.FromSeconds(2);
            LeaseGrant first = await GrantedAsync(one, "k", ttl);

            for (int i = 0; i < 5; i++)
            {
                await cluster.PassAsync(ttl * 0.95);
                Assert.Equal(first.LeaseId, (await GrantedAsync(two, "k", ttl)).LeaseId);
            }

            Assert.NotNull(await one.Locks.RenewAsync("l", first.LeaseId, null, CancellationToken.None));
        });

    [Fact]
    public Task Retry_reports_its_own_waited_time_so_the_client_never_overestimates_the_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            LeaseGrant before = await GrantedAsync(instance, "before");
            TimeSpan came = cluster.Now;
            Task<LeaseGrant> waiting = GrantedAsync(instance, "k", wait: TimeSpan.FromSeconds(20));
            await cluster.PassAsync(TimeSpan.FromSeconds(5));
            TimeSpan waited = cluster.Now - came;
            await instance.Locks.ReleaseAsync("l", before.LeaseId);
            LeaseGrant first = await waiting;

            TimeSpan repeated = cluster.Now;
            LeaseGrant again = await GrantedAsync(instance, "k", wait: TimeSpan.FromSeconds(20));
            TimeSpan believed = repeated + again.Waited + again.Ttl;
            await instance.Locks.RenewAsync("l", first.LeaseId, null, CancellationToken.None);
            TimeSpan renewed = cluster.Now;

            Assert.InRange(first.Waited, waited - TimeSpan.FromMilliseconds(1), waited + TimeSpan.FromMilliseconds(5));
            Assert.Equal(first.Ttl, again.Ttl);
            Assert.InRange(believed, repeated + first.Ttl, renewed + (await cluster.Observer.RecordAsync("l")).Duration);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Retry_with_same_key_within_10s_keeps_queue_position_and_restarts_wait_timeout(bool elsewhere) =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance one, CoordinationInstance two) = (cluster.Start(), cluster.Start());
            var ttl = TimeSpan.FromMinutes(5);
            LeaseGrant held = await GrantedAsync(one, "before", ttl);
            using var connection = new CancellationTokenSource();
            AcquireOptions options = Options(TestKeys.Request("k", scope: "l")) with { Wait = TimeSpan.FromSeconds(20), Ttl = ttl };
            Task<AcquireResult> broken = one.Locks.AcquireAsync("l", options, connection.Token);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            Task<AcquireResult> behind = two.Locks.AcquireAsync(
                "l",
                new AcquireOptions { Owner = "behind", Wait = TimeSpan.FromMinutes(5) },
                CancellationToken.None
            );
            await cluster.PassAsync(TimeSpan.FromSeconds(14));

            await connection.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => broken);
            await cluster.PassAsync(TimeSpan.FromSeconds(9));
            Task<LeaseGrant> again = GrantedAsync(elsewhere ? two : one, "k", ttl, wait: TimeSpan.FromSeconds(20));
            await cluster.PassAsync(TimeSpan.FromSeconds(15));
            await one.Locks.ReleaseAsync("l", held.LeaseId);

            LeaseGrant granted = await again;
            Assert.False(behind.IsCompleted);
            await one.Locks.ReleaseAsync("l", granted.LeaseId);
            await behind;
        });

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public Task Retry_without_a_wait_withdraws_the_waiting_attempt(bool elsewhere, bool isDisconnectNoticed) =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance one, CoordinationInstance two) = (cluster.Start(), cluster.Start());
            LeaseGrant held = await GrantedAsync(one, "before", TimeSpan.FromMinutes(5));
            using var connection = new CancellationTokenSource();
            AcquireOptions Attempt(TimeSpan wait) => Options(TestKeys.Request("k", scope: "l")) with { Wait = wait };
            Task<AcquireResult> abandoned = one.Locks.AcquireAsync("l", Attempt(TimeSpan.FromMinutes(1)), connection.Token);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            if (isDisconnectNoticed)
            {
                await connection.CancelAsync();
                await cluster.PassAsync(TimeSpan.FromSeconds(1));
            }

            Assert.IsType<AcquireResult.Held>(
                await (elsewhere ? two : one).Locks.AcquireAsync("l", Attempt(TimeSpan.Zero), CancellationToken.None)
            );

            // The lock's znode is deleted when it has neither holders nor waiters, and a paused waiter counts.
            await one.Locks.ReleaseAsync("l", held.LeaseId);
            Assert.Empty((await cluster.Observer.GetChildrenAsync("/lockservice/locks"))!.Names);
            await Assert.ThrowsAnyAsync<Exception>(() => abandoned);
        });

    [Fact]
    public async Task Late_retry_does_not_shorten_a_lease_that_was_renewed_for_longer()
    {
        CoordinationInstance instance = _instances.Start();
        LeaseGrant first = await GrantedAsync(instance, "k");
        await instance.Locks.RenewAsync("l", first.LeaseId, TimeSpan.FromSeconds(30), CancellationToken.None);
        await instance.Locks.RenewAsync("l", first.LeaseId, TimeSpan.FromSeconds(60), CancellationToken.None);

        LeaseGrant again = await GrantedAsync(instance, "k");
        LeaseGrant? renewed = await instance.Locks.RenewAsync("l", first.LeaseId, TimeSpan.FromSeconds(30), CancellationToken.None);

        Assert.Equal(TimeSpan.FromSeconds(60), again.Ttl);
        Assert.Equal(TimeSpan.FromSeconds(60), renewed!.Ttl);
        Assert.Equal(TimeSpan.FromSeconds(60), (await RecordAsync()).Duration);
    }

    [Fact]
    public Task Retry_after_the_lease_has_ended_reports_that_and_does_not_acquire_again() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await GrantedAsync(instance, "k", ttl: TimeSpan.FromMilliseconds(500));
            await cluster.Observer.WaitForHoldersAndWaitersAsync("l", 0);
            KeyedRequest request = TestKeys.Request("k", scope: "l");

            AcquireResult again = await instance.Locks.AcquireAsync(
                "l",
                Options(request, TimeSpan.FromMilliseconds(500)),
                CancellationToken.None
            );

            Assert.IsType<AcquireResult.Ended>(again);
            Assert.False(request.Replayed);
            Assert.Empty(await cluster.Observer.ReadHoldersAndWaitersAsync("l"));
        });

    [Fact]
    public async Task Rejected_acquire_is_not_recorded_and_its_key_can_be_reused()
    {
        CoordinationInstance instance = _instances.Start();
        LeaseGrant holder = await GrantedAsync(instance, "holder");
        Assert.IsType<AcquireResult.Held>(
            await instance.Locks.AcquireAsync("l", Options(TestKeys.Request("k", scope: "l")), CancellationToken.None)
        );
        await instance.Locks.ReleaseAsync("l", holder.LeaseId);

        await GrantedAsync(instance, "k");
    }

    [Fact]
    public async Task Retried_renewal_renews_again_and_retried_release_finds_the_lease_ended()
    {
        CoordinationInstance one = _instances.Start();
        CoordinationInstance two = _instances.Start();
        LeaseGrant grant = await GrantedAsync(one, "k");
        LeaseGrant? first = await one.Locks.RenewAsync("l", grant.LeaseId, null, CancellationToken.None);
        LeaseGrant? again = await two.Locks.RenewAsync("l", grant.LeaseId, null, CancellationToken.None);
        Assert.Equal(first! with { ExpiresAt = default }, again! with { ExpiresAt = default });

        bool[] released = [await one.Locks.ReleaseAsync("l", grant.LeaseId), await two.Locks.ReleaseAsync("l", grant.LeaseId)];

        Assert.Equal([true, false], released);
        Assert.Null(await two.Locks.RenewAsync("l", grant.LeaseId, null, CancellationToken.None));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Grant_to_a_disconnected_client_is_kept_for_its_retry(bool waited)
    {
        using var proxy = new ZooKeeperProxy(zookeeper.Server.Port);
        CoordinationInstance one = _instances.Start(proxy.ConnectString, options =>
            options with
            {
                SessionTimeout = TimeSpan.FromSeconds(40),
            }
        );
        CoordinationInstance two = _instances.Start();
        LeaseGrant? before = waited ? await GrantedAsync(two, "before") : null;
        await GrantedAsync(one, "warm", name: "other");
        using var leaving = new CancellationTokenSource();
        TimeSpan wait = waited ? TimeSpan.FromSeconds(20) : TimeSpan.Zero;
        Task<AcquireResult> lost = one.Locks.AcquireAsync("l", Options(TestKeys.Request("k", scope: "l"), wait: wait), leaving.Token);
        if (waited)
        {
            await _instances.WaitForHoldersAndWaitersAsync("l", 2);
            // Instance two grants the lock to the waiter as part of the release. Stall the replies to instance one, so that it learns of
            // the grant only after the waiting client has disconnected.
            proxy.Stall(ProxyDirections.ToClient);
            await two.Locks.ReleaseAsync("l", before!.LeaseId);
        }

        await Eventually.TrueAsync("somebody holds it", async () =>
            (await two.Locks.GetAsync("l", CancellationToken.None)).Holders.Count == 1
        );
        await leaving.CancelAsync();
        proxy.Resume();
        await Eventually.TrueAsync("the caller has left or received its grant", () => lost.IsCompleted);

        LeaseGrant again = await GrantedAsync(two, "k", wait: wait);

        await _instances.WaitForHoldersAndWaitersAsync("l", 1);
        Assert.NotNull(await two.Locks.RenewAsync("l", again.LeaseId, null, CancellationToken.None));
    }

    [Theory]
    [InlineData("acquire", false)]
    [InlineData("acquire", true)]
    [InlineData("renew", false)]
    [InlineData("renew", true)]
    [InlineData("release", false)]
    [InlineData("release", true)]
    public async Task Retried_write_with_a_lost_request_or_reply_is_applied_once(string verb, bool response)
    {
        using var proxy = new ZooKeeperProxy(zookeeper.Server.Port);
        CoordinationInstance one = _instances.Start(proxy.ConnectString);
        CoordinationInstance two = _instances.Start();
        LeaseGrant? grant = verb == "acquire" ? null : await GrantedAsync(one, "before");
        await GrantedAsync(one, "k", name: "other");
        Task struck = response ? proxy.DropNextReply(RequestKind.Multi) : proxy.CutBeforeForwarding(RequestKind.Multi);

        string[] responses = [await CallAsync(one), await CallAsync(one), await CallAsync(two)];

        await Eventually.CompletesAsync("the fault has struck", struck);
        Assert.Equal(verb == "release" ? ["True", "False", "False"] : [responses[0], responses[0], responses[0]], responses);
        Assert.Equal(verb == "release" ? 0 : 1, (await _instances.ReadHoldersAndWaitersAsync("l")).Count);

        async Task<string> CallAsync(CoordinationInstance instance) =>
            verb switch
            {
                "acquire" => (await GrantedAsync(instance, "k")).LeaseId,
                "renew" => (await instance.Locks.RenewAsync("l", grant!.LeaseId, null, CancellationToken.None))!.LeaseId,
                _ => (await instance.Locks.ReleaseAsync("l", grant!.LeaseId)).ToString(),
            };
    }

    private static AcquireOptions Options(KeyedRequest key, TimeSpan? ttl = null, TimeSpan wait = default) =>
        new()
        {
            Owner = "test",
            Ttl = ttl ?? TimeSpan.FromSeconds(30),
            Wait = wait,
            Key = key,
        };

    private static Task<LeaseGrant> GrantedAsync(
        CoordinationInstance instance,
        string key,
        TimeSpan? ttl = null,
        TimeSpan wait = default,
        string name = "l"
    ) =>
        TestInstances.GrantedAsync(
            instance.Locks.AcquireAsync(name, Options(TestKeys.Request(key, scope: name), ttl, wait), CancellationToken.None)
        );

    private Task<LeaseRecord> RecordAsync() => _instances.Observer.RecordAsync("l");
}
