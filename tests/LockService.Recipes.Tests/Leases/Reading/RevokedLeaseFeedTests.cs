using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Feeds;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Leases.Reading;

/// <summary>Tests that <see cref="RevokedLeaseFeed"/> reports the leases that any instance revokes.</summary>
public sealed class RevokedLeaseFeedTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly ForceReleaseOptions s_break = new() { Caller = "admin" };
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Revocation_stream_on_any_instance_reports_the_revoked_tokens()
    {
        CoordinationInstance one = _instances.Start();
        CoordinationInstance two = _instances.Start();
        using Subscription<RevokedLease> told = await one.BulkLeases.ListenToRevokedAsync(lastEventId: null, default);
        Assert.Null(Assert.Single(await told.ReadAsync(s_wait.Wait, default)).FencingToken);
        LeaseGrant held = await TestInstances.GrantedAsync(two.Locks.AcquireAsync("report", s_try, default));
        LeaseGrant released = await TestInstances.GrantedAsync(two.Locks.AcquireAsync("other", s_try, default));

        await two.Locks.ReleaseAsync("other", released.LeaseId);
        await two.Locks.ForceReleaseAsync("report", s_break);

        Assert.Equal(held.FencingToken, Assert.Single(await told.ReadAsync(s_wait.Wait, default)).FencingToken);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Member_that_is_removed_or_replaced_is_reported_as_revoked(bool isReplaced) =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance one, CoordinationInstance two) = (cluster.Start(), cluster.Start());
            var join = new JoinOptions { Member = "ann" };
            MemberLease member = (await one.Groups.JoinAsync("g", join, default))!;
            using Subscription<RevokedLease> revoked = await one.BulkLeases.ListenToRevokedAsync(null, default);
            Assert.True(Assert.Single(await revoked.ReadAsync(s_second, default)).IsResync);

            await (isReplaced ? (Task)two.Groups.JoinAsync("g", join, default) : two.Groups.RemoveAsync("g", "ann", null));

            Assert.Equal(member.FencingToken, Assert.Single(await revoked.ReadAsync(s_second, default)).FencingToken);
        });

    [Fact]
    public Task Revocation_during_a_connection_loss_is_reported_by_a_resync_and_later_ones_by_their_tokens() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance listening, CoordinationInstance other) = (cluster.Start(network: network), cluster.Start());
            await TestInstances.GrantedAsync(other.Locks.AcquireAsync("missed", s_hourTry, default));
            LeaseGrant later = await TestInstances.GrantedAsync(other.Locks.AcquireAsync("later", s_hourTry, default));
            using Subscription<RevokedLease> revoked = await listening.BulkLeases.ListenToRevokedAsync(null, default);
            Assert.True(Assert.Single(await revoked.ReadAsync(s_second, default)).IsResync);

            NetworkFaults.Disconnect(network, s_second);
            await other.Locks.ForceReleaseAsync("missed", s_break);

            Assert.Empty(await revoked.ReadAsync(10 * s_second, default));
            Assert.True(Assert.Single(await revoked.ReadAsync(s_second, default)).IsResync);
            await other.Locks.ForceReleaseAsync("later", s_break);
            Assert.Equal(later.FencingToken, Assert.Single(await revoked.ReadAsync(s_second, default)).FencingToken);
        });
}
