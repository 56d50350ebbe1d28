using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>
/// Tests that a call fails at once as unavailable and changes nothing when ZooKeeper rejects it for an unrelated reason, such as a changed
/// ACL.
/// </summary>
public sealed class RejectedByZooKeeperTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private const string Directory = "/lockservice/locks/report";

    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(1) };
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Theory]
    [InlineData(Permissions.Read, true)]
    [InlineData(Permissions.Read, false)]
    [InlineData(Permissions.None, false)]
    public async Task Renewal_denied_by_an_ACL_is_not_reported_as_a_lost_lease(Permissions left, bool byTheGrantingInstance)
    {
        LockRecipe granting = _instances.Start().Locks;
        LockRecipe renewing = byTheGrantingInstance ? granting : _instances.Start().Locks;
        LeaseGrant grant = await TestInstances.GrantedAsync(granting.AcquireAsync("report", s_try, CancellationToken.None));
        string holder = $"{Directory}/{Assert.Single(await _instances.ReadHoldersAndWaitersAsync("report"))}";
        await AllowAsync(holder, left);

        await IsUnavailableAsync(renewing.RenewAsync("report", grant.LeaseId, null, CancellationToken.None));

        await AllowAsync(holder, Permissions.All);
        Assert.Equal(grant.FencingToken, (await renewing.RenewAsync("report", grant.LeaseId, null, CancellationToken.None))?.FencingToken);
    }

    [Fact]
    public async Task Release_denied_by_an_ACL_is_not_reported_as_a_lost_lease()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant grant = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, CancellationToken.None));
        await AllowAsync(Directory, Permissions.Read | Permissions.Create);

        await IsUnavailableAsync(locks.ReleaseAsync("report", grant.LeaseId));

        await AllowAsync(Directory, Permissions.All);
        Assert.True(await locks.ReleaseAsync("report", grant.LeaseId));
    }

    [Fact]
    public async Task Retried_acquire_whose_lease_is_unreadable_is_not_reported_as_ended()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant grant = await TestInstances.GrantedAsync(
            locks.AcquireAsync("report", s_try with { Key = Key("k") }, CancellationToken.None)
        );
        string holder = $"{Directory}/{Assert.Single(await _instances.ReadHoldersAndWaitersAsync("report"))}";
        await AllowAsync(holder, Permissions.None);

        await IsUnavailableAsync(locks.AcquireAsync("report", s_try with { Key = Key("k") }, CancellationToken.None));

        await AllowAsync(holder, Permissions.All);
        Assert.Equal(
            grant.LeaseId,
            (await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try with { Key = Key("k") }, CancellationToken.None))).LeaseId
        );
    }

    [Fact]
    public async Task Unreadable_lock_is_reported_as_unavailable_instead_of_free_or_held()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant grant = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, CancellationToken.None));
        await AllowAsync(Directory, Permissions.Create | Permissions.Delete);

        await IsUnavailableAsync(locks.GetAsync("report", CancellationToken.None));
        await IsUnavailableAsync(locks.AcquireAsync("report", s_try, CancellationToken.None));
        await IsUnavailableAsync(locks.AcquireAsync("report", s_wait, CancellationToken.None));

        await AllowAsync(Directory, Permissions.All);
        Assert.Equal(grant.FencingToken, Assert.Single((await locks.GetAsync("report", CancellationToken.None)).Holders).FencingToken);
        await _instances.WaitForHoldersAndWaitersAsync("report", 1);
    }

    [Theory]
    [InlineData("acquire")]
    [InlineData("wait")]
    [InlineData("increment")]
    [InlineData("set")]
    [InlineData("remove")]
    public async Task Keyed_write_whose_record_is_denied_fails_at_once_and_is_not_applied(string verb)
    {
        CoordinationInstance instance = _instances.Start();
        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, CancellationToken.None));
        await instance.Counters.IncrementAsync("c", new IncrementOptions { Key = Key("k") }, CancellationToken.None);
        KeyedRequest key = Key("k", scope: verb);
        string shard = $"/lockservice/idempotency/{key.Shard}";
        if (await _instances.Observer.ExistsAsync(shard) is null)
        {
            await _instances.Observer.CreateAsync(shard);
        }

        await AllowAsync(shard, Permissions.Read);
        await IsUnavailableAsync(
            verb switch
            {
                "acquire" => instance.Locks.AcquireAsync("free", s_try with { Key = key }, CancellationToken.None),
                "wait" => instance.Locks.AcquireAsync("report", s_wait with { Key = key }, CancellationToken.None),
                "increment" => instance.Counters.IncrementAsync("c", new IncrementOptions { Key = key }, CancellationToken.None),
                "set" => instance.Counters.SetAsync("c", 5, StateCondition.None, key, CancellationToken.None),
                _ => instance.Counters.RemoveAsync("c", StateCondition.None, key, CancellationToken.None),
            }
        );

        Assert.Equal(1, (await instance.Counters.GetAsync("c", CancellationToken.None))!.Value);
        await _instances.WaitForHoldersAndWaitersAsync("report", 1);
        await _instances.WaitForHoldersAndWaitersAsync("free", 0);
    }

    [Fact]
    public async Task Counter_denied_by_an_ACL_is_reported_as_unavailable_and_left_unchanged()
    {
        CounterRecipe counters = _instances.Start().Counters;
        await counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);

        await AllowAsync("/lockservice/counters/c", Permissions.None);
        await IsUnavailableAsync(counters.GetAsync("c", CancellationToken.None));
        await IsUnavailableAsync(counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None));
        await IsUnavailableAsync(counters.RemoveAsync("c", StateCondition.None, CancellationToken.None));

        await AllowAsync("/lockservice/counters/c", Permissions.All);
        Assert.Equal(1, (await counters.GetAsync("c", CancellationToken.None))!.Value);
    }

    private static KeyedRequest Key(string key, string scope = "l") => TestKeys.Request(key, scope: scope);

    private static async Task IsUnavailableAsync(Task call)
    {
        StoreUnavailableException told = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Eventually.CompletesAsync("the call completes", call, TimeSpan.FromSeconds(10))
        );
        Assert.Contains("NoAuth", told.Message, StringComparison.Ordinal);
    }

    /// <summary>Restricts a znode to the given permissions. Admin is kept so that the test can restore them.</summary>
    private async Task AllowAsync(string path, Permissions permissions) => await _instances.Observer.AllowOnlyAsync(path, permissions);
}
