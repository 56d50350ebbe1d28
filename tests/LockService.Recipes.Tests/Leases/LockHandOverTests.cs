using LockService.Recipes.Leases;
using LockService.Recipes.Store.Idempotency;
using LockService.Simulation.Scenarios;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>What locks do in one transaction: take a free lock, hand one over, and carry along what the caller wants to happen with it.</summary>
public sealed class LockHandOverTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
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

    [Fact]
    public async Task A_lock_released_here_is_taken_again_and_released_with_one_request_each()
    {
        // It has nothing to do but what it is asked for.
        await using TestInstance instance = await TestInstance.StartAsync(zooKeeper);
        Locks locks = instance.Locks;
        LockGrant first = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        await locks.ReleaseAsync("report", first.LeaseId);
        int before = instance.Proxy.Requests.Count(request => request.Xid > 0);

        LockGrant second = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        await locks.ReleaseAsync("report", second.LeaseId);

        Assert.Equal(2, instance.Proxy.Requests.Count(request => request.Xid > 0) - before);
        Assert.True(second.FencingToken > first.FencingToken);
    }

    [Fact]
    public async Task A_renewal_of_what_was_granted_here_takes_one_request()
    {
        // It has nothing to do but what it is asked for.
        await using TestInstance instance = await TestInstance.StartAsync(zooKeeper);
        Locks locks = instance.Locks;
        LockGrant grant = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        int before = instance.Proxy.Requests.Count(request => request.Xid > 0);

        LockGrant? once = await locks.RenewAsync("report", grant.LeaseId, TimeSpan.FromSeconds(60), default);
        LockGrant? again = await locks.RenewAsync("report", grant.LeaseId, null, default);

        Assert.Equal(2, instance.Proxy.Requests.Count(request => request.Xid > 0) - before);
        Assert.Equal((grant.FencingToken, TimeSpan.FromSeconds(60)), (once!.FencingToken, once.Ttl));
        Assert.Equal((grant.FencingToken, TimeSpan.FromSeconds(60)), (again!.FencingToken, again.Ttl));
    }

    [Fact]
    public async Task A_lock_that_is_believed_to_be_free_and_is_not_is_not_granted()
    {
        Locks one = _instances.Start().Locks;
        Locks two = _instances.Start().Locks;
        LockGrant first = await Instances.GrantedAsync(one.AcquireAsync("report", s_try, default));
        await one.ReleaseAsync("report", first.LeaseId);
        LockGrant second = await Instances.GrantedAsync(two.AcquireAsync("report", s_try, default));

        var refused = Assert.IsType<AcquireResult.Held>(await one.AcquireAsync("report", s_try, default));

        Assert.Equal(second.FencingToken, Assert.Single(refused.States[0].Holders).FencingToken);
    }

    [Fact]
    public async Task Who_knows_an_earlier_queue_of_the_same_version_does_not_write_over_the_one_that_is_there()
    {
        Locks one = _instances.Start().Locks;
        Locks two = _instances.Start().Locks;
        LockGrant first = await Instances.GrantedAsync(one.AcquireAsync("report", s_try, default));
        await two.ReleaseAsync("report", first.LeaseId);
        LockGrant second = await Instances.GrantedAsync(two.AcquireAsync("report", s_try with { Owner = "the second" }, default));

        Task<AcquireResult> waiting = one.AcquireAsync("report", s_wait, default);
        await _instances.QueueIsAsync("report", 2);

        Assert.Equal("the second", (await _instances.Observer.QueueAsync("report")).Holders[0].Owner);
        await two.ReleaseAsync("report", second.LeaseId);
        Assert.True((await Instances.GrantedAsync(waiting)).FencingToken > second.FencingToken);
    }

    [Fact]
    public async Task A_lock_that_another_instance_left_free_is_taken_without_queueing()
    {
        Locks one = _instances.Start().Locks;
        LockGrant first = await Instances.GrantedAsync(one.AcquireAsync("report", s_try, default));
        await one.ReleaseAsync("report", first.LeaseId);

        LockGrant second = await Instances.GrantedAsync(_instances.Start().Locks.AcquireAsync("report", s_wait, default));

        // Its node was made in the transaction of the grant.
        Assert.Equal(second.FencingToken, (await _instances.Observer.ExistsAsync("/lockservice/locks/report"))!.Value.CreatedZxid);
    }

    [Fact]
    public Task A_release_grants_the_lock_to_a_waiter_of_its_instance_in_the_same_transaction() =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;
            LockGrant held = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            List<Task<AcquireResult>> waiting = [.. Enumerable.Range(0, 3).Select(_ => locks.AcquireAsync("report", s_wait, default))];
            await site.Observer.QueueIsAsync("report", 4);

            for (int left = 3; left > 0; left--)
            {
                // Their instance knows that they wait.
                await site.PassAsync(TimeSpan.FromSeconds(1));
                await locks.ReleaseAsync("report", held.LeaseId);

                // The queue last changed in the transaction that granted the lock: the release was no other one.
                Stat? directory = await site.Observer.ExistsAsync("/lockservice/locks/report");
                Task<AcquireResult> granted = await Task.WhenAny(waiting);
                waiting.Remove(granted);
                held = await Instances.GrantedAsync(granted);
                Assert.Equal(directory!.Value.ModifiedZxid, held.FencingToken);
                await site.Observer.QueueIsAsync("report", left);
            }
        });

    [Fact]
    public async Task A_release_grants_the_lock_to_all_readers_that_are_next()
    {
        Locks locks = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        Task<AcquireResult>[] readers =
        [
            .. Enumerable.Range(0, 5).Select(_ => locks.AcquireAsync("report", s_wait with { Mode = LockMode.Shared }, default)),
        ];
        await _instances.QueueIsAsync("report", 6);
        Task<AcquireResult> writer = locks.AcquireAsync("report", s_wait, default);
        await _instances.QueueIsAsync("report", 7);

        await locks.ReleaseAsync("report", held.LeaseId);

        LockGrant[] reading = await Task.WhenAll(readers.Select(Instances.GrantedAsync));
        Assert.False(writer.IsCompleted);
        await Task.WhenAll(reading.Select(grant => locks.ReleaseAsync("report", grant.LeaseId)));
        Assert.True((await Instances.GrantedAsync(writer)).FencingToken > reading.Max(grant => grant.FencingToken));
    }

    [Fact]
    public async Task A_waiter_of_another_instance_who_came_first_is_served_first()
    {
        Locks one = _instances.Start().Locks;
        Locks two = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(one.AcquireAsync("report", s_try, default));
        Task<AcquireResult> first = two.AcquireAsync("report", s_wait, default);
        await _instances.QueueIsAsync("report", 2);
        Task<AcquireResult> second = one.AcquireAsync("report", s_wait, default);
        await _instances.QueueIsAsync("report", 3);

        await one.ReleaseAsync("report", held.LeaseId);

        held = await Instances.GrantedAsync(first);
        Assert.False(second.IsCompleted);
        // Through the instance of the second: it has seen the holder only as a waiter.
        await one.ReleaseAsync("report", held.LeaseId);
        await Instances.GrantedAsync(second);
    }

    [Fact]
    public async Task What_is_to_happen_with_a_grant_a_renewal_or_a_release_happens_with_it_or_prevents_it()
    {
        Locks locks = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try with { Key = Key("taken") }, default));
        Task<AcquireResult> waiting = locks.AcquireAsync("report", s_wait with { Key = Key("waited") }, default);
        await _instances.QueueIsAsync("report", 2);

        await locks.RenewAsync("report", held.LeaseId, null, Key("renewed"), default);
        Assert.Equal(2, (await _instances.ContendersAsync("report")).Count);
        await locks.ReleaseAsync("report", held.LeaseId, Key("released"));

        LockGrant granted = await Instances.GrantedAsync(waiting);
        foreach ((string key, LockGrant grant) in new[] { ("taken", held), ("renewed", held), ("waited", granted) })
        {
            Assert.Contains(grant.LeaseId, await TextAsync(PathOf(key)));
        }

        // The token is the transaction of what went with it.
        Assert.Equal(granted.FencingToken, (await _instances.Observer.ExistsAsync(PathOf("waited")))!.Value.CreatedZxid);
        Assert.NotNull(await _instances.Observer.ExistsAsync(PathOf("released")));
    }

    [Fact]
    public async Task A_record_that_cannot_be_created_prevents_the_grant_the_renewal_and_the_end_that_it_travels_with()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zooKeeper, _instances.Chroot);
        await instance.Locks.AcquireAsync("other", s_try with { Key = Key("used") }, default);
        LockGrant held = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
        Lease lease = Lease.Parse("/lockservice", held.LeaseId)!;
        LeaseRecord present = await instance.Direct.RecordAsync("report");
        var records = new List<OutcomeRecord>();

        Assert.Null(
            await new Renewal(instance.Held, lease, new RenewTerms(null, MayShorten: true), Used()).RunAsync(
                instance.Lanes.NewDeadline(),
                default
            )
        );
        await instance.Held.EndAsync(lease, present, new Ending(lease.Node), instance.Lanes.NewDeadline(), Used());
        Assert.Single(await _instances.ContendersAsync("report"));
        Assert.IsType<AcquireResult.Ended>(await AcquireAsync("free", s_wait));
        Assert.Empty(await _instances.ContendersAsync("free"));
        await _instances.Observer.CreateAsync($"/lockservice/idempotency/{Key("late").Shard}");
        Task<AcquireResult> waiting = AcquireAsync("report", s_wait, "late");
        await _instances.QueueIsAsync("report", 2);
        await _instances.Observer.CreateAsync(PathOf("late"));
        Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));
        Assert.IsType<AcquireResult.Ended>(await Eventually.CompletesAsync("the waiter is answered", waiting));

        await _instances.QueueIsAsync("report", 0);
        Assert.All(records, record => Assert.False(record.IsDone));

        Task<AcquireResult> AcquireAsync(string name, AcquireOptions options, string key = "used") =>
            new Acquisition(
                instance.Held,
                new LeaseRequest(
                    instance.Held,
                    LeaseKind.Lock,
                    [instance.Held.Of(LeaseKind.Lock)[name]],
                    [LockMode.Exclusive],
                    options,
                    Used(key)
                ),
                TimeProvider.System.GetTimestamp()
            ).RunAsync(default);

        OutcomeRecord Used(string key = "used")
        {
            records.Add(new OutcomeRecord("/lockservice/idempotency", Key(key)));
            return records[^1];
        }
    }

    private static KeyedRequest Key(string key) => IdempotentRequestsTests.Request(key);

    private static string PathOf(string key) => $"/lockservice/idempotency/{Key(key).Shard}/{Key(key).Digest}";

    private async Task<string> TextAsync(string path) =>
        System.Text.Encoding.UTF8.GetString((await _instances.Observer.GetDataAsync(path))!.Data.Span);
}
