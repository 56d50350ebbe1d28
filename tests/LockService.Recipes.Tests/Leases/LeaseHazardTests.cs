using LockService.Simulation.Scenarios;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>The known hazards of holders, waiters and leases that no other test is named after.</summary>
public sealed class LeaseHazardTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(1) };
    private Instances _instances = null!;

    public async Task InitializeAsync() => _instances = await Instances.OnAsync(zooKeeper);

    public async Task DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task A13_what_a_release_costs_does_not_depend_on_how_many_wait()
    {
        // It does nothing for the service as a whole, which would be counted.
        await using TestInstance here = await TestInstance.StartAsync(zooKeeper, _instances.Chroot);
        Locks locks = here.Locks;
        Locks other = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(other.AcquireAsync("report", s_try, default));
        using var leaving = new CancellationTokenSource();
        Task<AcquireResult>[] waiting = [.. Enumerable.Range(0, 50).Select(_ => locks.AcquireAsync("report", s_wait, leaving.Token))];
        await _instances.QueueIsAsync("report", 51);
        int before = Requests();

        await other.ReleaseAsync("report", held.LeaseId);
        await Instances.GrantedAsync(Task.WhenAny(waiting).Unwrap());

        // The queue is read once; a dozen leaves room for what an instance does now and then.
        Assert.InRange(Requests() - before, 1, 12);
        await leaving.CancelAsync();
        await _instances.QueueIsAsync("report", 1);

        int Requests() => here.Proxy.Requests.Count(request => request.Xid > 0);
    }

    [Theory]
    [InlineData(45, true)]
    [InlineData(55, false)]
    public Task L1_a_renewal_whose_answer_took_more_than_half_of_the_lease_is_no_success(int percent, bool succeeds) =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(network: network);
            LockGrant held = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
            var ttl = TimeSpan.FromSeconds(2);
            network.Stall(ttl * percent / 100, ProxyDirections.ToClient);

            Task<LockGrant?> renewing = instance.Locks.RenewAsync("report", held.LeaseId, ttl, default);

            if (succeeds)
            {
                Assert.NotNull(await renewing);
            }
            else
            {
                await Assert.ThrowsAsync<EffectUnknownException>(() => renewing);
            }
        });

    [Fact]
    public async Task L1_the_time_that_was_waited_never_makes_a_deadline_later_than_the_lease()
    {
        Locks locks = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        long sent = TimeProvider.System.GetTimestamp();
        Task<AcquireResult> waiting = locks.AcquireAsync("report", s_wait, default);
        long waits = TimeProvider.System.GetTimestamp();
        await _instances.QueueIsAsync("report", 2);
        TimeSpan waitedAtLeast = TimeProvider.System.GetElapsedTime(waits);

        await locks.ReleaseAsync("report", held.LeaseId);
        LockGrant grant = await Instances.GrantedAsync(waiting);

        // What is told ends before the grant can have been seen, and counts all that went before the release.
        Assert.InRange(grant.Waited, waitedAtLeast, TimeProvider.System.GetElapsedTime(sent));
    }

    [Fact]
    public Task L1_what_ZooKeepers_answer_takes_is_not_told_as_waited() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Locks locks = site.Start(network: network).Locks;
            LockGrant before = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            await locks.ReleaseAsync("report", before.LeaseId);
            network.Stall(TimeSpan.FromSeconds(1), ProxyDirections.ToClient);

            LockGrant grant = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));

            // The lease has begun by then: the client's deadline, which counts what was waited, would be later than its end.
            Assert.InRange(grant.Waited, TimeSpan.Zero, TimeSpan.FromMilliseconds(5));
        });

    [Fact]
    public async Task L2_a_lease_outlives_the_session_and_the_instance_that_granted_it()
    {
        Coordination granting = _instances.Start();
        LockGrant held = await Instances.GrantedAsync(granting.Locks.AcquireAsync("report", s_try, default));
        await granting.DisposeAsync();

        LockGrant? renewed = await _instances.Start().Locks.RenewAsync("report", held.LeaseId, null, default);

        Assert.Equal(held.FencingToken, renewed?.FencingToken);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public Task L7_a_wall_clock_that_jumps_neither_ends_a_lease_nor_keeps_it(int hours) =>
        Scenario.PlayAsync(async site =>
        {
            var clock = new JumpingClock(site.Clock);
            await using var instance = new Coordination(site.Options(), clock, NullLoggerFactory.Instance);
            var ttl = TimeSpan.FromSeconds(2);
            LockGrant held = await Instances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try with { Ttl = ttl }, default));

            clock.Jump(TimeSpan.FromHours(hours));

            for (int i = 0; i < 5; i++)
            {
                await site.PassAsync(ttl * 0.95);
                Assert.NotNull(await instance.Locks.RenewAsync("report", held.LeaseId, null, default));
            }

            TimeSpan renewed = site.Now;
            Assert.Equal(held.FencingToken, Assert.Single((await instance.Locks.GetAsync("report", default)).Holders).FencingToken);
            await site.Observer.QueueIsAsync("report", 0);
            site.AssertTook(renewed, ttl);
        });

    [Fact]
    public Task L9_of_several_instances_that_time_a_lease_all_end_it_once() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination[] instances = [.. Enumerable.Range(0, 3).Select(_ => site.Start())];
            LockGrant held = await Instances.GrantedAsync(
                instances[0].Locks.AcquireAsync("report", s_try with { Ttl = TimeSpan.FromSeconds(1) }, default)
            );
            using Subscription<LockEvent> events = await instances[0].Locks.ListenAsync("report", null, default);
            Assert.Equal(LockEventType.Resync, Assert.Single(await events.ReadAsync(TimeSpan.FromMinutes(1), default)).Type);
            Task<AcquireResult>[] waiting = [.. instances.Select(instance => instance.Locks.AcquireAsync("report", s_wait, default))];

            LockGrant next = await Instances.GrantedAsync(Task.WhenAny(waiting).Unwrap());

            Assert.True(next.FencingToken > held.FencingToken);
            var ends = new List<LockEvent>();
            while (!ends.Exists(end => end.FencingToken == held.FencingToken))
            {
                IReadOnlyList<LockEvent> told = await Eventually.CompletesAsync(
                    "the end is told",
                    events.ReadAsync(TimeSpan.FromMinutes(1), default)
                );
                ends.AddRange(told.Where(one => one.Type is LockEventType.Expired or LockEventType.Released));
            }

            Assert.Equal(LockEventType.Expired, Assert.Single(ends).Type);
            Assert.Equal(2, waiting.Count(waiter => !waiter.IsCompleted));
        });

    [Fact]
    public async Task F7_a_fencing_token_is_no_key_to_a_lease()
    {
        Locks locks = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        string token = held.FencingToken.ToString(System.Globalization.CultureInfo.InvariantCulture);

        Assert.Null(await locks.RenewAsync("report", token, null, default));
        Assert.False(await locks.ReleaseAsync("report", token));
        Assert.False(await locks.VerifyAsync("report", token, default));
        Assert.Single((await locks.GetAsync("report", default)).Holders);
    }

    private sealed class JumpingClock(TimeProvider steady) : TimeProvider
    {
        private TimeSpan _by;

        public override long TimestampFrequency => steady.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => steady.GetUtcNow() + _by;

        public override long GetTimestamp() => steady.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            steady.CreateTimer(callback, state, dueTime, period);

        internal void Jump(TimeSpan by) => _by += by;
    }
}
