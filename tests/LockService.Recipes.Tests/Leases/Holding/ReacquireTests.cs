using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Leases.Holding;

/// <summary>Tests an acquire that presents a lease id, which <see cref="LeaseManager"/> treats as a renewal of that lease.</summary>
public sealed class ReacquireTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Reacquire_returns_the_same_lease_and_one_release_ends_it()
    {
        LockRecipe locks = _instances.Start().Locks;
        LockRecipe other = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(
            locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromMinutes(2) }, default)
        );
        Task<AcquireResult> waiting = locks.AcquireAsync("report", s_try with { Wait = TimeSpan.FromMinutes(1) }, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);

        LeaseGrant again = await TestInstances.GrantedAsync(
            other.AcquireAsync("report", s_try with { Owner = "inner", LeaseId = held.LeaseId }, default)
        );

        Assert.Equal((held.LeaseId, held.FencingToken, "me", held.Ttl), (again.LeaseId, again.FencingToken, again.Owner, again.Ttl));
        Assert.Equal(2, (await _instances.ReadHoldersAndWaitersAsync("report")).Count);
        Assert.True((await RecordAsync()).Duration >= TimeSpan.FromMinutes(2), "the original TTL must not be shortened");
        Assert.Equal(held.Ttl, (await locks.RenewAsync("report", held.LeaseId, null, default))!.Ttl);
        Assert.True(await other.ReleaseAsync("report", again.LeaseId));
        await TestInstances.GrantedAsync(waiting);
    }

    [Fact]
    public async Task Reacquire_can_extend_the_ttl()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));

        LeaseGrant again = await TestInstances.GrantedAsync(
            locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromMinutes(2), LeaseId = held.LeaseId }, default)
        );

        Assert.Equal(TimeSpan.FromMinutes(2), again.Ttl);
        Assert.Equal(TimeSpan.FromMinutes(2), (await RecordAsync()).Duration);
    }

    [Fact]
    public async Task Reacquire_fails_if_the_lease_has_ended_belongs_to_another_lock_or_has_another_mode()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant ended = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        await locks.ReleaseAsync("report", ended.LeaseId);
        LeaseGrant other = await TestInstances.GrantedAsync(locks.AcquireAsync("other", s_try with { Mode = LockMode.Shared }, default));

        Assert.IsType<AcquireResult.Ended>(await locks.AcquireAsync("report", s_try with { LeaseId = ended.LeaseId }, default));
        Assert.IsType<AcquireResult.Ended>(await locks.AcquireAsync("report", s_try with { LeaseId = other.LeaseId }, default));
        Assert.IsType<AcquireResult.Ended>(await locks.AcquireAsync("report", s_try with { LeaseId = "nonsense" }, default));
        var refused = Assert.IsType<AcquireResult.OtherMode>(
            await locks.AcquireAsync("other", s_try with { LeaseId = other.LeaseId }, default)
        );

        Assert.Equal(LockMode.Shared, refused.Mode);
        Assert.Empty(await _instances.ReadHoldersAndWaitersAsync("report"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reacquire_with_a_lost_reply_renews_once(bool keyed)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zooKeeper);
        LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
        AcquireOptions again = s_try with { LeaseId = held.LeaseId };
        int version = (await instance.Direct.HolderAsync("report")).Version;
        Task struck = instance.Proxy.DropNextReply(RequestKind.Multi);

        await TestInstances.GrantedAsync(
            instance.Locks.AcquireAsync("report", again with { Key = keyed ? TestKeys.Request("k") : null }, default)
        );

        await Eventually.CompletesAsync("the fault struck", struck);
        Assert.Equal(version + 1, (await instance.Direct.HolderAsync("report")).Version);
        KeyedRequest repeated = TestKeys.Request("k");
        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", again with { Key = repeated }, default));
        Assert.False(repeated.Replayed, "A renewal has left an idempotency record.");
    }

    private Task<LeaseRecord> RecordAsync() => _instances.Observer.RecordAsync("report");
}
