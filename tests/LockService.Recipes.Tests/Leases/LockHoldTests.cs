using LockService.Recipes.Leases;
using LockService.Simulation.Scenarios;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Leases that cannot be renewed for ever, and leases that their holders ask for once more.</summary>
public sealed class LockHoldTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(150);

    /// <summary>What requests may take.</summary>
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(20);
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private static readonly AcquireOptions s_limited = s_try with { Ttl = TimeSpan.FromSeconds(1), MaxHold = TimeSpan.FromSeconds(4) };
    private Instances _instances = null!;

    public async Task InitializeAsync() => _instances = await Instances.OnAsync(zooKeeper);

    public async Task DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task A_lease_that_is_longer_than_it_may_be_held_is_shortened()
    {
        Locks locks = _instances.Start().Locks;

        LockGrant grant = await Instances.GrantedAsync(
            locks.AcquireAsync("report", s_limited with { Ttl = TimeSpan.FromHours(1) }, default)
        );

        Assert.Equal(TimeSpan.FromSeconds(4), grant.Ttl);
    }

    [Fact]
    public async Task A_lease_whose_versions_are_used_up_is_not_renewed_and_ends()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync();
        LockGrant grant;
        string path;
        NodeData node;
        await using (TestInstance maker = await TestInstance.StartAsync(server, ""))
        {
            grant = await Instances.GrantedAsync(maker.Locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromHours(1) }, default));
            path = Lease.Parse(maker.Options.Root, grant.LeaseId)!.Path;
            node = (await maker.Direct.GetDataAsync(path))!;
        }

        await server.RestartWithVersionAsync(path, node.Data.ToArray(), int.MaxValue - 1);
        await using TestInstance instance = await TestInstance.StartAsync(server, "");

        // An answer that takes more than half of the lease is an unknown outcome. The node tells what has happened.
        Assert.True(
            await Record.ExceptionAsync(() => instance.Locks.RenewAsync("report", grant.LeaseId, TimeSpan.FromSeconds(5), null, default))
                is null
                    or EffectUnknownException
        );
        Assert.Contains((await instance.Direct.ExistsAsync(path))?.Version, new int?[] { int.MaxValue, null });
        Assert.Null(await instance.Locks.RenewAsync("report", grant.LeaseId, null, null, default));
        await Instances.GrantedAsync(
            instance.Locks.AcquireAsync("report", s_try with { Owner = "next", Wait = TimeSpan.FromMinutes(1) }, default)
        );
    }

    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    public Task The_time_for_which_a_caller_has_waited_at_another_instance_is_not_time_that_it_has_held(int seconds) =>
        Scenario.PlayAsync(async site =>
        {
            (Locks locks, Locks other) = (site.Start().Locks, site.StartWithoutUpkeep().Locks);
            LockGrant first = await Instances.GrantedAsync(
                locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromMinutes(1) }, default)
            );
            Task<AcquireResult> waiting = other.AcquireAsync(
                "report",
                s_limited with
                {
                    Ttl = TimeSpan.FromHours(1),
                    Wait = TimeSpan.FromMinutes(1),
                },
                default
            );
            await site.PassAsync(TimeSpan.FromSeconds(seconds));

            await locks.ReleaseAsync("report", first.LeaseId);

            Assert.InRange((await Instances.GrantedAsync(waiting)).Ttl, s_limited.MaxHold!.Value - s_moment, s_limited.MaxHold.Value);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task A_lease_that_is_renewed_all_the_time_ends_when_it_has_been_held_as_long_as_it_may(int instances) =>
        Scenario.PlayAsync(async site =>
        {
            Locks[] locks = [.. Enumerable.Range(0, instances).Select(_ => site.Start().Locks)];
            LockGrant? grant = await Instances.GrantedAsync(locks[0].AcquireAsync("report", s_limited, default));
            string leaseId = grant.LeaseId;
            TimeSpan begin = site.Now;
            for (int i = 1; grant is not null; i++)
            {
                // An instance that sees the lease for the first time may take it for younger by the time since the last renewal.
                Assert.True(
                    site.Now - begin + grant.Ttl <= s_limited.MaxHold + s_pause + s_moment,
                    $"after {site.Now - begin} it lasts {grant.Ttl}"
                );
                await site.PassAsync(s_pause);
                grant = await LateIsNoneAsync(() => locks[i % instances].RenewAsync("report", leaseId, null, default));
            }

            await site.Observer.QueueIsAsync("report", 0);
            // What the younger one has promised stays: less than a lease more.
            TimeSpan most = s_limited.MaxHold!.Value + (instances == 1 ? s_moment * 3 : s_limited.Ttl);
            Assert.InRange(site.Now - begin, s_limited.MaxHold!.Value, most);
        });

    [Fact]
    public Task An_instance_that_never_saw_a_lease_goes_by_the_age_that_the_last_renewal_wrote() =>
        Scenario.PlayAsync(async site =>
        {
            Locks one = site.Start().Locks;
            LockGrant grant = await Instances.GrantedAsync(
                one.AcquireAsync("report", s_limited with { Ttl = TimeSpan.FromSeconds(3) }, default)
            );
            var age = TimeSpan.FromSeconds(1.5);
            await site.PassAsync(age);
            await one.RenewAsync("report", grant.LeaseId, null, default);

            LockGrant? renewed = await site.Start().Locks.RenewAsync("report", grant.LeaseId, TimeSpan.FromMinutes(1), default);

            Assert.InRange(renewed!.Ttl, s_limited.MaxHold!.Value - age - s_moment, s_limited.MaxHold!.Value - age);
        });

    [Fact]
    public Task What_an_instance_promised_that_took_the_lease_for_younger_is_not_shortened() =>
        Scenario.PlayAsync(async site =>
        {
            Locks one = site.Start().Locks;
            LockGrant grant = await Instances.GrantedAsync(
                one.AcquireAsync("report", s_limited with { Ttl = TimeSpan.FromSeconds(4) }, default)
            );
            await site.PassAsync(TimeSpan.FromSeconds(2.5));
            LockGrant? promised = await site.Start().Locks.RenewAsync("report", grant.LeaseId, TimeSpan.FromSeconds(4), default);

            LockGrant? renewed = await one.RenewAsync("report", grant.LeaseId, TimeSpan.FromSeconds(4), default);

            Assert.InRange(promised!.Ttl, TimeSpan.FromSeconds(4) - s_moment, TimeSpan.FromSeconds(4));
            Assert.InRange(renewed!.Ttl, TimeSpan.FromSeconds(1.5) - s_moment, TimeSpan.FromSeconds(1.5));
            Assert.True((await site.Observer.RecordAsync("report")).Lease >= promised.Ttl - s_moment);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Repetitions_under_a_key_do_not_make_a_lease_last_longer_than_it_may(bool ofRenewal) =>
        Scenario.PlayAsync(async site =>
        {
            Locks locks = site.Start().Locks;
            AcquireOptions options = s_limited with { Ttl = TimeSpan.FromSeconds(4), Key = IdempotentRequestsTests.Request("a") };
            LockGrant grant = await Instances.GrantedAsync(locks.AcquireAsync("report", options, default));
            TimeSpan begin = site.Now;
            if (ofRenewal)
            {
                await locks.RenewAsync("report", grant.LeaseId, null, IdempotentRequestsTests.Request("r"), default);
            }

            LockGrant? again;
            do
            {
                await site.PassAsync(s_pause);
                TimeSpan held = site.Now - begin;
                again = await LateIsNoneAsync(async () =>
                    ofRenewal ? await locks.RenewAsync("report", grant.LeaseId, null, IdempotentRequestsTests.Request("r"), default)
                    : await locks.AcquireAsync("report", options with { Key = IdempotentRequestsTests.Request("a") }, default)
                        is AcquireResult.Granted(var same)
                        ? same
                    : null
                );
                Assert.True(again is null || held + again.Ttl + again.Waited <= options.MaxHold + s_moment, $"after {held}: {again}");
            } while (again is not null);

            await site.Observer.QueueIsAsync("report", 0);
            site.AssertTook(begin, options.MaxHold!.Value);
        });

    [Fact]
    public async Task A_holder_that_names_its_lease_gets_it_back_and_one_release_ends_it()
    {
        Locks locks = _instances.Start().Locks;
        Locks other = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromMinutes(2) }, default));
        Task<AcquireResult> waiting = locks.AcquireAsync("report", s_try with { Wait = TimeSpan.FromMinutes(1) }, default);
        await _instances.QueueIsAsync("report", 2);

        LockGrant again = await Instances.GrantedAsync(
            other.AcquireAsync("report", s_try with { Owner = "inner", LeaseId = held.LeaseId }, default)
        );

        Assert.Equal((held.LeaseId, held.FencingToken, "me", s_try.Ttl), (again.LeaseId, again.FencingToken, again.Owner, again.Ttl));
        Assert.Equal(2, (await _instances.ContendersAsync("report")).Count);
        Assert.True((await RecordAsync()).Lease >= TimeSpan.FromMinutes(2), "whoever took the lock first counts on his lease");
        Assert.Equal(held.Ttl, (await locks.RenewAsync("report", held.LeaseId, null, default))!.Ttl);
        Assert.True(await other.ReleaseAsync("report", again.LeaseId));
        await Instances.GrantedAsync(waiting);
    }

    [Fact]
    public async Task A_lease_that_is_named_may_become_longer()
    {
        Locks locks = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromSeconds(5) }, default));

        LockGrant again = await Instances.GrantedAsync(
            locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromMinutes(2), LeaseId = held.LeaseId }, default)
        );

        Assert.Equal(TimeSpan.FromMinutes(2), again.Ttl);
        Assert.Equal(TimeSpan.FromMinutes(2), (await RecordAsync()).Lease);
    }

    [Fact]
    public async Task A_lease_that_has_ended_or_is_another_locks_or_of_another_mode_takes_nothing()
    {
        Locks locks = _instances.Start().Locks;
        LockGrant ended = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        await locks.ReleaseAsync("report", ended.LeaseId);
        LockGrant other = await Instances.GrantedAsync(locks.AcquireAsync("other", s_try with { Mode = LockMode.Shared }, default));

        Assert.IsType<AcquireResult.Ended>(await locks.AcquireAsync("report", s_try with { LeaseId = ended.LeaseId }, default));
        Assert.IsType<AcquireResult.Ended>(await locks.AcquireAsync("report", s_try with { LeaseId = other.LeaseId }, default));
        Assert.IsType<AcquireResult.Ended>(await locks.AcquireAsync("report", s_try with { LeaseId = "nonsense" }, default));
        var refused = Assert.IsType<AcquireResult.OtherMode>(
            await locks.AcquireAsync("other", s_try with { LeaseId = other.LeaseId }, default)
        );

        Assert.Equal(LockMode.Shared, refused.Mode);
        Assert.Empty(await _instances.ContendersAsync("report"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_lease_that_is_named_is_renewed_once_when_the_answer_is_lost(bool keyed)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zooKeeper);
        LockGrant held = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
        AcquireOptions again = s_try with { LeaseId = held.LeaseId };
        Task struck = instance.Proxy.DropNextReply(RequestKind.Multi);

        await Instances.GrantedAsync(
            instance.Locks.AcquireAsync("report", again with { Key = keyed ? IdempotentRequestsTests.Request("k") : null }, default)
        );

        await Eventually.CompletesAsync("the fault struck", struck);
        string name = Assert.Single(await instance.Direct.ContendersAsync("report"));
        Assert.Equal(1, (await instance.Direct.ExistsAsync($"/lockservice/locks/report/{name}"))!.Value.Version);
        KeyedRequest repeated = IdempotentRequestsTests.Request("k");
        await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", again with { Key = repeated }, default));
        Assert.Equal(keyed, repeated.Replayed);
    }

    /// <summary>Of the last moments of a lease the answer may come too late to be of use.</summary>
    private static async Task<LockGrant?> LateIsNoneAsync(Func<Task<LockGrant?>> call)
    {
        try
        {
            return await call();
        }
        catch (EffectUnknownException)
        {
            return null;
        }
    }

    private Task<LeaseRecord> RecordAsync() => _instances.Observer.RecordAsync("report");
}
