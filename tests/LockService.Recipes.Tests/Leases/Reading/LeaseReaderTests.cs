using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Leases.Reading;

/// <summary>Tests how <see cref="LeaseReader"/> reads leases, and verifies fencing tokens and lease ids.</summary>
public sealed class LeaseReaderTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Token_and_lease_are_valid_until_the_release()
    {
        LockRecipe locks = _instances.Start().Locks;
        LockRecipe other = _instances.Start().Locks;
        LeaseGrant grant = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));

        Assert.True(await other.VerifyAsync("report", grant.FencingToken, default));
        Assert.True(await other.VerifyAsync("report", grant.LeaseId, default));
        Assert.False(await other.VerifyAsync("another", grant.FencingToken, default));
        Assert.False(await other.VerifyAsync("another", grant.LeaseId, default));
        Assert.False(await other.VerifyAsync("report", grant.FencingToken + 1, default));
        await locks.ReleaseAsync("report", grant.LeaseId);

        Assert.False(await other.VerifyAsync("report", grant.FencingToken, default));
        Assert.False(await other.VerifyAsync("report", grant.LeaseId, default));
    }

    [Fact]
    public async Task Tokens_of_300_shared_holders_are_all_valid()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant[] grants = await Task.WhenAll(
            Enumerable
                .Range(0, 300)
                .Select(_ => TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared }, default)))
        );

        LockRecipe other = _instances.Start().Locks;

        Assert.True(await other.VerifyAsync("report", grants.Max(grant => grant.FencingToken), default));
        Assert.True(await other.VerifyAsync("report", grants.Min(grant => grant.FencingToken), default));
    }

    [Fact]
    public async Task Zxid_at_which_a_waiter_joined_the_queue_is_not_a_valid_token()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        Task<AcquireResult> waiting = locks.AcquireAsync("report", s_try with { Wait = TimeSpan.FromMinutes(1) }, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);
        long came = (await _instances.Observer.ExistsAsync("/lockservice/locks/report"))!.Value.ModifiedZxid;

        Assert.False(await locks.VerifyAsync("report", came, default));
        await locks.ReleaseAsync("report", held.LeaseId);
        LeaseGrant next = await TestInstances.GrantedAsync(waiting);

        Assert.True(await locks.VerifyAsync("report", next.FencingToken, default));
        Assert.False(await locks.VerifyAsync("report", came, default));
    }

    [Fact]
    public async Task Lease_can_be_read_until_it_ends()
    {
        LockRecipe locks = _instances.Start().Locks;
        LockRecipe other = _instances.Start().Locks;
        LeaseGrant grant = await TestInstances.GrantedAsync(
            locks.AcquireAsync(
                "report",
                s_try with
                {
                    Mode = LockMode.Shared,
                    Ttl = TimeSpan.FromSeconds(40),
                    Metadata = new Dictionary<string, string> { ["job"] = "42" },
                },
                default
            )
        );

        LeaseState lease = (await other.GetLeaseAsync(grant.LeaseId, default))!;

        Assert.Equal(("report", TimeSpan.FromSeconds(40)), (lease.Name, lease.Ttl));
        Assert.Equal(
            ("me", LockMode.Shared, grant.FencingToken, grant.AcquiredAt, "42"),
            (lease.Holder.Owner, lease.Holder.Mode, lease.Holder.FencingToken, lease.Holder.AcquiredAt, lease.Holder.Metadata["job"])
        );
        Assert.InRange(lease.Holder.Remaining!.Value, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(40));
        await locks.ReleaseAsync("report", grant.LeaseId);
        Assert.Null(await other.GetLeaseAsync(grant.LeaseId, default));
    }

    [Theory]
    [InlineData("nonsense")]
    [InlineData(".")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAAAAAAA")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAAAAAAA.")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAAAAAAA.report")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAAAAAAA.../../zookeeper")]
    [InlineData("xAAAAAAAAAAAAAAAAAAAAAA.report")]
    [InlineData("l/../AAAAAAAAAAAAAAAAAA.report")]
    public async Task Malformed_lease_id_is_not_found(string text)
    {
        LockRecipe locks = _instances.Start().Locks;

        Assert.Null(await locks.GetLeaseAsync(text, default));
        Assert.False(await locks.VerifyAsync("report", text, default));
    }

    [Fact]
    public async Task Fencing_token_cannot_be_used_as_a_lease_id()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        string token = held.FencingToken.ToString(System.Globalization.CultureInfo.InvariantCulture);

        Assert.Null(await locks.RenewAsync("report", token, null, default));
        Assert.False(await locks.ReleaseAsync("report", token));
        Assert.False(await locks.VerifyAsync("report", token, default));
        Assert.Single((await locks.GetAsync("report", default)).Holders);
    }

    [Fact]
    public Task Unreadable_lease_fails_its_own_read_but_not_the_other_leases_of_a_bulk_renewal() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance granting = cluster.StartWithoutSweeps();
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            LeaseGrant bad = await TestInstances.GrantedAsync(granting.Locks.AcquireAsync("bad", s_try, default));
            LeaseGrant good = await TestInstances.GrantedAsync(granting.Locks.AcquireAsync("good", s_try, default));
            await cluster.Observer.SetDataAsync(LeaseId.Parse("/lockservice", bad.LeaseId)!.Path, "v2"u8.ToArray(), -1);

            await Assert.ThrowsAsync<UnreadableDataException>(() => other.Locks.GetLeaseAsync(bad.LeaseId, default));
            Assert.Single((await other.BulkLeases.RenewAsync([bad.LeaseId, good.LeaseId], null, default)).Renewed);
        });
}
