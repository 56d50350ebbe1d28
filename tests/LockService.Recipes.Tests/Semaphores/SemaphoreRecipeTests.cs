using LockService.Recipes.Leases;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Feeds;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Semaphores.TestSemaphores;

namespace LockService.Recipes.Tests.Semaphores;

/// <summary>Tests how <see cref="SemaphoreRecipe"/> grants permits, serves waiters and changes limits.</summary>
public sealed class SemaphoreRecipeTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(2);
    private TestInstances _instances = null!;
    private SemaphoreRecipe _one = null!;
    private SemaphoreRecipe _two = null!;

    public async ValueTask InitializeAsync()
    {
        _instances = await TestInstances.OnAsync(zooKeeper);
        (_one, _two) = (_instances.Start().Semaphores, _instances.Start().Semaphores);
    }

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Acquire_beyond_the_limit_is_rejected_with_the_current_holders()
    {
        PermitGrant first = await GrantedAsync(_one.AcquireAsync("s", Permits(2, limit: 3), default));
        PermitGrant second = await GrantedAsync(_two.AcquireAsync("s", Permits(), default));

        var refused = Assert.IsType<PermitResult.NoPermits>(await _one.AcquireAsync("s", Permits(), default));

        Assert.Equal((3, 0, 0), (refused.State.Limit, refused.State.Available, refused.State.QueueLength));
        Assert.Equal(
            [(2, first.FencingToken), (1, second.FencingToken)],
            refused.State.Holders.Select(holder => (holder.Permits, holder.FencingToken))
        );
        Assert.InRange(refused.RetryAfter, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5));
        Assert.True(await _two.ReleaseAsync("s", first.LeaseId));
        Assert.Equal(2, (await _two.GetAsync("s", default))!.Available);
        Assert.Equal(2, (await GrantedAsync(_one.AcquireAsync("s", Permits(2), default))).Permits);
    }

    [Fact]
    public async Task Implicitly_created_semaphore_keeps_the_limit_of_its_first_acquire_while_it_is_in_use()
    {
        Assert.IsType<PermitResult.NotFound>(await _one.AcquireAsync("s", Permits(), default));
        PermitGrant grant = await GrantedAsync(_one.AcquireAsync("s", Permits(limit: 2), default));

        Assert.Equal(new PermitResult.LimitConflict(2, IsTooMany: false), await _two.AcquireAsync("s", Permits(limit: 3), default));
        Assert.Equal(new PermitResult.LimitConflict(2, IsTooMany: true), await _two.AcquireAsync("s", Permits(3, wait: s_long), default));
        Assert.Null((await _two.GetAsync("s", default))!.Version);
        Assert.True(await _two.ReleaseAsync("s", grant.LeaseId));

        Assert.Null(await _two.GetAsync("s", default));
        Assert.IsType<PermitResult.NotFound>(await _two.AcquireAsync("s", Permits(), default));
        await GrantedAsync(_two.AcquireAsync("s", Permits(3, limit: 3), default));
    }

    [Fact]
    public async Task Explicitly_set_semaphore_persists_without_holders_and_honours_preconditions()
    {
        Assert.Null(await _one.SetAsync("s", 2, new StateCondition(Exists: true), null, default));
        SemaphoreState set = (await _one.SetAsync("s", 2, new StateCondition(Exists: false), null, default))!;
        Assert.Null(await _two.SetAsync("s", 5, new StateCondition(Versions: [set.Version!.Value - 1]), null, default));
        PermitGrant grant = await GrantedAsync(_two.AcquireAsync("s", Permits(2, limit: 2), default));
        Assert.True(await _one.ReleaseAsync("s", grant.LeaseId));

        SemaphoreState changed = (await _two.SetAsync("s", 5, new StateCondition(Versions: [set.Version.Value]), null, default))!;

        Assert.True(changed.Version > set.Version);
        Assert.Equal(
            (5, 5, changed.Version),
            ((await _one.GetAsync("s", default))!.Limit, changed.Available, (await _one.GetAsync("s", default))!.Version)
        );
        Assert.Equal(new PermitResult.LimitConflict(5, IsTooMany: false), await _one.AcquireAsync("s", Permits(limit: 2), default));
        Page<SemaphoreState> page = await _one.ListAsync("", "", 10, default);
        Assert.Equal(["s"], page.Items.Select(semaphore => semaphore.Name));
    }

    [Fact]
    public async Task Large_request_is_not_overtaken_and_every_request_that_fits_is_granted()
    {
        await _one.SetAsync("s", 4, StateCondition.None, null, default);
        PermitGrant[] held =
        [
            await GrantedAsync(_one.AcquireAsync("s", Permits(2), default)),
            await GrantedAsync(_two.AcquireAsync("s", Permits(), default)),
        ];
        Task<PermitResult> large = _two.AcquireAsync("s", Permits(3, wait: s_long), default);
        await WaitForQueueLengthAsync(1);
        Task<PermitResult>[] small =
        [
            _one.AcquireAsync("s", Permits(wait: s_long), default),
            _two.AcquireAsync("s", Permits(wait: s_long), default),
        ];
        await WaitForQueueLengthAsync(3);

        Assert.True(await _one.ReleaseAsync("s", held[1].LeaseId));
        Assert.IsType<PermitResult.NoPermits>(await _one.AcquireAsync("s", Permits(), default));
        Assert.False(
            large.IsCompleted || small.Any(request => request.IsCompleted),
            "the large request does not fit and blocks the others"
        );

        Assert.True(await _two.ReleaseAsync("s", held[0].LeaseId));
        PermitGrant served = await GrantedAsync(large);
        PermitResult first = await Eventually.CompletesAsync("the first small one is served as well", await Task.WhenAny(small));
        Assert.IsType<PermitResult.Granted>(first);
        Assert.Equal((0, 1), await StateAsync());
        Assert.True(await _one.ReleaseAsync("s", served.LeaseId));
        await Task.WhenAll(small.Select(GrantedAsync));
    }

    /// <summary>A missed notification would delay a waiter until its next poll, and twelve such delays would time the test out.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_release_wakes_one_waiter(bool elsewhere)
    {
        const int permits = 12;
        await _one.SetAsync("s", permits, StateCondition.None, null, default);
        PermitGrant[] held = await Task.WhenAll(
            Enumerable.Range(0, permits).Select(i => GrantedAsync((i % 2 == 0 ? _one : _two).AcquireAsync("s", Permits(), default)))
        );
        Task<PermitResult>[] waiting =
        [
            .. Enumerable.Range(0, permits).Select(_ => _one.AcquireAsync("s", Permits(wait: s_long), default)),
        ];
        await WaitForQueueLengthAsync(permits);

        for (int i = 0; i < permits; i++)
        {
            Assert.True(await (elsewhere ? _two : _one).ReleaseAsync("s", held[i].LeaseId));
            await Eventually.TrueAsync("one more is served", () => waiting.Count(request => request.IsCompleted) == i + 1);
        }
    }

    [Fact]
    public async Task Holders_never_exceed_the_highest_limit_so_far_and_all_waiters_are_served_while_the_limit_changes()
    {
        const int clients = 50;
        await _one.SetAsync("s", 2, StateCondition.None, null, default);
        var gate = new Lock();
        int held = 0;
        int mostAllowed = 2;
        Task[] all =
        [
            .. Enumerable
                .Range(0, clients)
                .Select(async client =>
                {
                    SemaphoreRecipe mine = client % 2 == 0 ? _one : _two;
                    PermitGrant grant = await GrantedAsync(mine.AcquireAsync("s", Permits(wait: s_long), default), s_long);
                    lock (gate)
                    {
                        held++;
                        Assert.True(held <= mostAllowed, $"{held} permits are out, and there are {mostAllowed}");
                    }

                    await Task.Yield();
                    lock (gate)
                    {
                        held--;
                    }

                    Assert.True(await (client % 3 == 0 ? _one : _two).ReleaseAsync("s", grant.LeaseId));
                }),
        ];

        foreach ((int turn, int limit) in ((int[])[5, 1, 3, 1]).Index())
        {
            await Eventually.TrueAsync("some more are served", () => all.Count(request => request.IsCompleted) >= 8 * (turn + 1));
            lock (gate)
            {
                // A grant from before the change may be delivered after it, so compare with the highest limit so far.
                mostAllowed = Math.Max(mostAllowed, limit);
            }

            SemaphoreState state = (await _two.SetAsync("s", limit, StateCondition.None, null, default))!;
            Assert.Equal(limit, state.Limit);
        }

        await Eventually.CompletesAsync("all are served", Task.WhenAll(all), s_long);
        Assert.Equal((1, 0), await StateAsync());
    }

    [Fact]
    public async Task Lowered_limit_blocks_grants_until_enough_permits_are_released()
    {
        await _one.SetAsync("s", 3, StateCondition.None, null, default);
        PermitGrant[] held = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => GrantedAsync(_one.AcquireAsync("s", Permits(), default)))
        );
        Task<PermitResult> waiting = _two.AcquireAsync("s", Permits(wait: s_long), default);
        await WaitForQueueLengthAsync(1);

        SemaphoreState lowered = (await _one.SetAsync("s", 1, StateCondition.None, null, default))!;
        Assert.Equal((1, 0, 3), (lowered.Limit, lowered.Available, lowered.Holders.Count));
        foreach (PermitGrant one in held[..2])
        {
            Assert.True(await _one.ReleaseAsync("s", one.LeaseId));
            Assert.IsType<PermitResult.NoPermits>(await _one.AcquireAsync("s", Permits(), default));
        }

        Assert.False(waiting.IsCompleted, "one permit is still out");
        Assert.NotNull(await _two.RenewAsync("s", held[2].LeaseId, null, default));
        Assert.True(await _one.ReleaseAsync("s", held[2].LeaseId));
        await GrantedAsync(waiting);
    }

    [Fact]
    public async Task New_limit_grants_the_waiters_that_fit_and_rejects_oversized_ones()
    {
        await _one.SetAsync("s", 5, StateCondition.None, null, default);
        PermitGrant held = await GrantedAsync(_one.AcquireAsync("s", Permits(5), default));
        Task<PermitResult>[] small =
        [
            _one.AcquireAsync("s", Permits(wait: s_long), default),
            _two.AcquireAsync("s", Permits(2, wait: s_long), default),
        ];
        await WaitForQueueLengthAsync(2);
        Task<PermitResult>[] large =
        [
            _one.AcquireAsync("s", Permits(4, wait: s_long), default),
            _two.AcquireAsync("s", Permits(4, wait: s_long), default),
        ];
        await WaitForQueueLengthAsync(4);

        await _two.SetAsync("s", 3, StateCondition.None, null, default);
        foreach (Task<PermitResult> refused in large)
        {
            Assert.Equal(
                new PermitResult.LimitConflict(3, IsTooMany: false),
                await Eventually.CompletesAsync("the oversized request is rejected", refused)
            );
        }

        Assert.False(small.Any(request => request.IsCompleted), "all permits are out");
        await _two.SetAsync("s", 8, StateCondition.None, null, default);
        await Task.WhenAll(small.Select(GrantedAsync));
        Assert.Equal((0, 0), await StateAsync());
        Assert.True(await _two.ReleaseAsync("s", held.LeaseId));
    }

    [Fact]
    public async Task Semaphore_in_use_is_removed_only_by_force_which_ends_its_leases_and_waits()
    {
        Assert.Equal(RemoveResult.NotFound, await _one.RemoveAsync("s", null, StateCondition.None, null));
        await _one.SetAsync("s", 1, StateCondition.None, null, default);
        PermitGrant held = await GrantedAsync(_one.AcquireAsync("s", Permits(), default));
        Task<PermitResult>[] waiting =
        [
            _one.AcquireAsync("s", Permits(wait: s_long), default),
            _two.AcquireAsync("s", Permits(wait: s_long), default),
        ];
        await WaitForQueueLengthAsync(2);
        Assert.Equal(RemoveResult.InUse, await _two.RemoveAsync("s", null, StateCondition.None, null));
        Assert.Equal(
            RemoveResult.ConditionFailed,
            await _two.RemoveAsync("s", new ForceReleaseOptions { Caller = "me" }, new StateCondition(Versions: [1]), null)
        );

        Assert.Equal(
            RemoveResult.Removed,
            await _two.RemoveAsync("s", new ForceReleaseOptions { Caller = "me" }, StateCondition.None, null)
        );

        Assert.Null(await _one.RenewAsync("s", held.LeaseId, null, default));
        foreach (Task<PermitResult> one in waiting)
        {
            Assert.IsType<PermitResult.NotFound>(await Eventually.CompletesAsync("the waiter fails with not found", one));
        }

        await Eventually.TrueAsync("nothing is left", async () => await _one.GetAsync("s", default) is null);
        await GrantedAsync(_one.AcquireAsync("s", Permits(limit: 2, wait: s_long), default));
        Assert.Equal(
            RemoveResult.Removed,
            await _one.RemoveAsync("s", new ForceReleaseOptions { Caller = "me" }, StateCondition.None, null)
        );
    }

    [Fact]
    public async Task Unused_semaphore_can_be_removed_and_recreated()
    {
        SemaphoreState first = (await _one.SetAsync("s", 1, StateCondition.None, null, default))!;

        Assert.Equal(RemoveResult.Removed, await _two.RemoveAsync("s", null, StateCondition.None, null));
        Assert.Null(await _one.GetAsync("s", default));
        Assert.Empty((await _one.ListAsync("", "", 10, default)).Items);
        SemaphoreState second = (await _one.SetAsync("s", 1, new StateCondition(Exists: false), null, default))!;

        Assert.True(second.Version > first.Version);
        PermitGrant grant = await GrantedAsync(_two.AcquireAsync("s", Permits(), default));
        Assert.True(await _one.ReleaseAsync("s", grant.LeaseId));
        Assert.Equal(RemoveResult.Removed, await _two.RemoveAsync("s", null, StateCondition.None, null));
    }

    [Fact]
    public async Task Retries_with_the_same_key_are_applied_once_and_return_the_same_result()
    {
        KeyedRequest Key(string verb) => TestKeys.Request("k", scope: verb);
        SemaphoreState set = (await _one.SetAsync("s", 2, StateCondition.None, Key("set"), default))!;
        await _two.SetAsync("s", 3, StateCondition.None, null, default);
        SemaphoreState again = (await _two.SetAsync("s", 2, StateCondition.None, Key("set"), default))!;
        PermitGrant[] grants =
        [
            .. await Task.WhenAll(
                ((SemaphoreRecipe[])[_one, _two]).Select(async service =>
                    await GrantedAsync(service.AcquireAsync("s", Permits(2, wait: s_long) with { Key = Key("acquire") }, default))
                )
            ),
        ];

        Assert.Equal((2, set.Version), (again.Limit, again.Version));
        Assert.Equal(3, (await _one.GetAsync("s", default))!.Limit);
        Assert.Equal(grants[0].LeaseId, grants[1].LeaseId);
        Assert.Equal((1, 0), await StateAsync());
        Assert.True(await _one.ReleaseAsync("s", grants[0].LeaseId));
        Assert.False(await _two.ReleaseAsync("s", grants[0].LeaseId));
        Assert.Equal(RemoveResult.Removed, await _one.RemoveAsync("s", null, StateCondition.None, Key("remove")));
        Assert.Equal(RemoveResult.Removed, await _two.RemoveAsync("s", null, StateCondition.None, Key("remove")));
    }

    [Fact]
    public Task Events_report_holders_and_their_permits() =>
        Scenario.RunAsync(async cluster =>
        {
            (SemaphoreRecipe one, SemaphoreRecipe two) = (cluster.Start().Semaphores, cluster.Start().Semaphores);
            using Subscription<SemaphoreEvent> events = await two.ListenAsync("s", null, default);
            Assert.Equal(0, Assert.Single(await events.ReadAsync(s_long, default)).State!.Limit);
            PermitGrant grant = await GrantedAsync(one.AcquireAsync("s", Permits(2, limit: 2), default));
            var heard = new List<SemaphoreEvent>(await Eventually.CompletesAsync("there is an event", events.ReadAsync(s_long, default)));
            Assert.True(await one.ReleaseAsync("s", grant.LeaseId));
            heard.AddRange(await Eventually.CompletesAsync("there is another event", events.ReadAsync(s_long, default)));

            Assert.Equal(
                [(LeaseEventType.Acquired, 2), (LeaseEventType.Released, 2)],
                heard.Select(change => (change.Type, change.Permits))
            );
            Assert.All(heard, change => Assert.Equal(grant.FencingToken, change.FencingToken));
        });

    [Fact]
    public Task Expired_permits_go_to_waiters_on_any_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            SemaphoreRecipe one = cluster.Start().Semaphores;
            SemaphoreRecipe two = cluster.Start().Semaphores;
            TimeSpan ttl = TimeSpan.FromSeconds(5);
            TimeSpan begun = cluster.Now;
            await TestSemaphores.GrantedAsync(one.AcquireAsync("s", TestSemaphores.Permits(2, limit: 3) with { Ttl = ttl }, default));

            PermitGrant[] granted = await Task.WhenAll(
                Enumerable
                    .Range(0, 3)
                    .Select(i =>
                        TestSemaphores.GrantedAsync(
                            (i == 1 ? one : two).AcquireAsync("s", TestSemaphores.Permits(wait: TimeSpan.FromMinutes(1)), default)
                        )
                    )
            );

            cluster.AssertTook(begun, ttl);
            Assert.Equal(3, granted.DistinctBy(grant => grant.LeaseId).Count());
            Assert.Equal(0, (await one.GetAsync("s", default))!.Available);
        });

    /// <summary>Each round lowers the limit 200 µs later, relative to the start of an acquire on another instance.</summary>
    [Fact]
    public Task Acquire_racing_with_a_lowered_limit_never_exceeds_it() =>
        Scenario.RunAsync(async cluster =>
        {
            SemaphoreRecipe one = cluster.Start().Semaphores;
            SemaphoreRecipe two = cluster.Start().Semaphores;
            int before = 0;
            int after = 0;
            for (int moment = 0; moment < 80; moment++)
            {
                string name = $"s{moment}";
                await two.SetAsync(name, 2, StateCondition.None, null, default);
                await TestSemaphores.GrantedAsync(two.AcquireAsync(name, TestSemaphores.Permits(), default));

                Task<PermitResult> acquiring = one.AcquireAsync(name, TestSemaphores.Permits(), default);
                await cluster.PassAsync(TimeSpan.FromMicroseconds(200 * moment));
                long lowered = (await two.SetAsync(name, 1, StateCondition.None, null, default))!.Version!.Value;

                PermitResult result = await acquiring;
                Assert.True(
                    result is not PermitResult.Granted(var grant) || grant.FencingToken <= lowered,
                    $"after {moment} steps there is one permit, and two are out"
                );
                before += result is PermitResult.Granted ? 1 : 0;
                after += result is PermitResult.NoPermits ? 1 : 0;
            }

            Assert.True(before > 5 && after > 5, $"{before} acquisitions came before the limit was lowered, and {after} after that");
        });

    [Fact]
    public Task Thousand_waiters_are_served_in_arrival_order() =>
        Scenario.RunAsync(async cluster =>
        {
            const int clients = 1_000;
            const int limit = 10;
            SemaphoreRecipe[] all = [cluster.Start().Semaphores, cluster.Start().Semaphores];
            await all[0].SetAsync("s", limit, StateCondition.None, null, default);
            PermitGrant blocking = await TestSemaphores.GrantedAsync(all[0].AcquireAsync("s", TestSemaphores.Permits(limit), default));
            var held = new HashSet<int>();
            var order = new List<(int Client, long Token)>();
            var clientsOf = new List<Task>();
            for (int i = 0; i < clients; i++)
            {
                int client = i;
                clientsOf.Add(ServeAsync(client));
                if (i % 100 == 99)
                {
                    await Eventually.TrueAsync($"{i + 1} wait", async () =>
                        (await all[0].GetAsync("s", default))!.QueueLength == client + 1
                    );
                }
            }

            TimeSpan begun = cluster.Now;
            await all[1].ReleaseAsync("s", blocking.LeaseId);
            await Task.WhenAll(clientsOf);

            // The clients arrived in batches of 100, within which the order is undefined.
            Assert.All(order.Zip(order.Skip(1)), pair =>
                Assert.True(
                    pair.First.Client / 100 <= pair.Second.Client / 100 || pair.First.Token == pair.Second.Token,
                    $"{pair.Second.Client} was served after {pair.First.Client}"
                )
            );
            Assert.InRange(cluster.Now - begun, TimeSpan.Zero, TimeSpan.FromSeconds(20));
            Assert.Equal(limit, (await all[0].GetAsync("s", default))!.Available);

            async Task ServeAsync(int client)
            {
                SemaphoreRecipe mine = all[client % 2];
                PermitGrant grant = await TestSemaphores.GrantedAsync(
                    mine.AcquireAsync("s", TestSemaphores.Permits(wait: TimeSpan.FromMinutes(10)), default),
                    TimeSpan.FromMinutes(10)
                );
                held.Add(client);
                order.Add((client, grant.FencingToken));
                Assert.True(held.Count <= limit, $"{held.Count} permits are out");
                await cluster.PassAsync(TimeSpan.FromMilliseconds(1));
                held.Remove(client);
                Assert.True(await mine.ReleaseAsync("s", grant.LeaseId));
            }
        });

    private Task WaitForQueueLengthAsync(int waiters) =>
        Eventually.TrueAsync($"{waiters} wait", async () => (await _one.GetAsync("s", default))!.QueueLength == waiters);

    private async Task<(int Available, int QueueLength)> StateAsync()
    {
        SemaphoreState state = (await _two.GetAsync("s", default))!;
        return (state.Available, state.QueueLength);
    }
}
