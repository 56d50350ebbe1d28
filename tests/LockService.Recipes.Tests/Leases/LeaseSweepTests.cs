using LockService.Recipes.Leases;
using LockService.Simulation.Scenarios;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>
/// What a sweep need not look at, and what it must: holders can come, go and be renewed elsewhere, through an instance that is gone before anybody
/// else hears of it. Nothing sweeps here but the tests.
/// </summary>
public sealed class LeaseSweepTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly AcquireOptions s_long = new() { Owner = "me", Ttl = TimeSpan.FromHours(1) };
    private static readonly AcquireOptions s_short = s_long with { Ttl = TimeSpan.FromSeconds(3) };
    private TestInstance _here = null!;
    private LeaseSweep _sweep = null!;

    public async Task InitializeAsync()
    {
        _here = await TestInstance.StartAsync(zooKeeper);
        _sweep = new LeaseSweep(_here.Held, LeaseKind.Lock);
    }

    public async Task DisposeAsync() => await _here.DisposeAsync();

    [Fact]
    public Task Who_took_the_place_of_a_holder_that_is_timed_here_is_found() =>
        Scenario.PlayAsync(async site =>
        {
            await using Coordination here = site.StartWithoutUpkeep();
            var sweep = new LeaseSweep(here.Held, LeaseKind.Lock);
            LockGrant before = await Instances.GrantedAsync(here.Locks.AcquireAsync("report", s_long, default));
            await sweep.RunAsync(default);
            await using (Coordination there = site.StartWithoutUpkeep())
            {
                await there.Locks.ReleaseAsync("report", before.LeaseId);
                await Instances.GrantedAsync(there.Locks.AcquireAsync("report", s_short, default));
            }

            await sweep.RunAsync(default);

            await site.Observer.QueueIsAsync("report", 0);
        });

    [Fact]
    public Task Who_shares_a_lock_with_a_holder_that_is_timed_here_is_found() =>
        Scenario.PlayAsync(async site =>
        {
            await using Coordination here = site.StartWithoutUpkeep();
            var sweep = new LeaseSweep(here.Held, LeaseKind.Lock);
            await Instances.GrantedAsync(here.Locks.AcquireAsync("report", s_long with { Mode = LockMode.Shared }, default));
            await sweep.RunAsync(default);
            await using (Coordination there = site.StartWithoutUpkeep())
            {
                await Instances.GrantedAsync(there.Locks.AcquireAsync("report", s_short with { Mode = LockMode.Shared }, default));
            }

            await sweep.RunAsync(default);

            await site.Observer.QueueIsAsync("report", 1);
        });

    [Fact]
    public Task A_lease_that_was_shortened_elsewhere_ends_when_it_has_to() =>
        Scenario.PlayAsync(async site =>
        {
            await using Coordination here = site.StartWithoutUpkeep();
            LockGrant lease = await Instances.GrantedAsync(here.Locks.AcquireAsync("report", s_long, default));
            await using var refresh = new LeaseRefresh(here.Services);
            await refresh.RefreshAsync(TimeSpan.Zero, default);
            await using (Coordination there = site.StartWithoutUpkeep())
            {
                await there.Locks.RenewAsync("report", lease.LeaseId, s_short.Ttl, default);
            }

            await refresh.RefreshAsync(TimeSpan.Zero, default);
            TimeSpan seen = site.Now;

            await site.Observer.QueueIsAsync("report", 0);
            site.AssertTook(seen, s_short.Ttl);
        });

    [Fact]
    public async Task A_lease_that_was_released_elsewhere_is_forgotten()
    {
        LockGrant lease = await Instances.GrantedAsync(_here.Locks.AcquireAsync("report", s_long, default));
        string holder = $"/lockservice/locks/report/{Assert.Single(await _here.Direct.ContendersAsync("report"))}";
        await using var refresh = new LeaseRefresh(_here.Services);
        await refresh.RefreshAsync(TimeSpan.Zero, default);
        await using TestInstance there = await ThereAsync();
        await there.Locks.ReleaseAsync("report", lease.LeaseId);

        await refresh.RefreshAsync(TimeSpan.Zero, default);

        Assert.False(_here.Leases.IsObserved(holder));
    }

    [Fact]
    public async Task What_is_held_costs_no_request_while_other_instances_do_nothing()
    {
        await using TestInstance there = await ThereAsync();
        await Instances.GrantedAsync(there.Locks.AcquireAsync("theirs", s_long, default));
        await using var refresh = new LeaseRefresh(_here.Services);
        await Task.WhenAll(
            Enumerable.Range(0, 600).Select(i => Instances.GrantedAsync(_here.Locks.AcquireAsync($"mine-{i}", s_long, default)))
        );
        await SweepAndRefreshAsync(refresh);
        int before = Reads();

        await SweepAndRefreshAsync(refresh);

        // The markers of the others' lanes, twice, and the names of the locks. To look at 601 locks would take three more to list them, and two to read them.
        Assert.Equal(3, Reads() - before);

        int Reads() => _here.Proxy.Requests.Count(request => request.Kind == RequestKind.MultiRead);
    }

    [Fact]
    public Task Locks_whose_leases_have_ended_leave_nothing_behind() =>
        Scenario.PlayAsync(async site =>
        {
            await using Coordination here = site.StartWithoutUpkeep();
            var sweep = new LeaseSweep(here.Held, LeaseKind.Lock);
            await Instances.GrantedAsync(here.Locks.AcquireAsync("report", s_short, default));
            await sweep.RunAsync(default);
            await site.Observer.QueueIsAsync("report", 0);

            await sweep.RunAsync(default);

            await Eventually.TrueAsync("the directory is gone", async () =>
                await site.Observer.ExistsAsync("/lockservice/locks/report") is null
            );
        });

    [Fact]
    public Task A_holder_that_nobody_can_know_of_is_found_in_the_end() =>
        Scenario.PlayAsync(async site =>
        {
            await using Coordination here = site.StartWithoutUpkeep();
            var sweep = new LeaseSweep(here.Held, LeaseKind.Lock);
            await Instances.GrantedAsync(here.Locks.AcquireAsync("report", s_long with { Mode = LockMode.Shared }, default));
            await sweep.RunAsync(default);
            LeaseQueue queue = await site.Observer.QueueAsync("report");
            string lease = Lease.NewNode(LeaseKind.Lock);
            await site.Observer.SetDataAsync(
                "/lockservice/locks/report",
                (queue with { Holders = [.. queue.Holders, new Holder(lease, "nobody", LockMode.Shared)] }).ToBytes(),
                -1
            );
            await site.Observer.CreateAsync(
                $"/lockservice/locks/report/{lease}",
                new LeaseRecord
                {
                    Owner = "nobody",
                    TtlMs = 500,
                    Mode = LockMode.Shared,
                    Instance = "none",
                }.ToBytes()
            );

            for (int i = 0; i < 30; i++)
            {
                await sweep.RunAsync(default);
            }

            await site.Observer.QueueIsAsync("report", 1);
        });

    private Task<TestInstance> ThereAsync() => TestInstance.StartAsync(zooKeeper, _here.Chroot);

    private async Task SweepAndRefreshAsync(LeaseRefresh refresh)
    {
        await _sweep.RunAsync(default);
        await refresh.RefreshAsync(TimeSpan.Zero, default);
    }
}
