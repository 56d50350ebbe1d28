using LockService.Testing;
using Microsoft.Extensions.Logging;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Somebody who may ends the holds on a lock, whoever has them.</summary>
public sealed class ForceReleaseTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly AcquireOptions s_try = new() { Owner = "me" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(1) };
    private static readonly ForceReleaseOptions s_break = new() { Caller = "admin" };
    private Instances _instances = null!;

    public async Task InitializeAsync() => _instances = await Instances.OnAsync(zooKeeper);

    public async Task DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task A_holder_that_came_while_the_lock_was_being_broken_keeps_it()
    {
        await using TestInstance breaking = await TestInstance.StartAsync(zooKeeper, _instances.Chroot);
        Locks locks = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        Task<AcquireResult> next = locks.AcquireAsync("report", s_wait, default);
        await _instances.QueueIsAsync("report", 2);
        Task struck = breaking.Proxy.CutBeforeForwarding(RequestKind.Multi);
        breaking.Proxy.Refuse();
        Task broken = breaking.Locks.ForceReleaseAsync("report", s_break);
        await Eventually.CompletesAsync("the holder was found", struck);

        await locks.ReleaseAsync("report", held.LeaseId);
        LockGrant grant = await Instances.GrantedAsync(next);
        breaking.Proxy.Admit();
        await Eventually.CompletesAsync("the lock is broken", broken);

        Assert.NotNull(await locks.RenewAsync("report", grant.LeaseId, null, default));
    }

    [Fact]
    public async Task Every_instance_tells_which_leases_were_broken_by_their_tokens()
    {
        Coordination one = _instances.Start();
        Coordination two = _instances.Start();
        using Subscription<BrokenLease> told = await one.Leases.ListenToBrokenAsync(lastEventId: null, default);
        Assert.Null(Assert.Single(await told.ReadAsync(s_wait.Wait, default)).FencingToken);
        LockGrant held = await Instances.GrantedAsync(two.Locks.AcquireAsync("report", s_try, default));
        LockGrant released = await Instances.GrantedAsync(two.Locks.AcquireAsync("other", s_try, default));

        await two.Locks.ReleaseAsync("other", released.LeaseId, null);
        await two.Locks.ForceReleaseAsync("report", s_break);

        Assert.Equal(held.FencingToken, Assert.Single(await told.ReadAsync(s_wait.Wait, default)).FencingToken);
    }

    [Fact]
    public async Task A_broken_holder_has_lost_its_lease_and_the_next_in_line_gets_the_lock()
    {
        Locks one = _instances.Start().Locks;
        Locks two = _instances.Start().Locks;
        LockGrant held = await Instances.GrantedAsync(one.AcquireAsync("report", s_try, default));
        Task<AcquireResult> first = one.AcquireAsync("report", s_wait, default);
        await _instances.QueueIsAsync("report", 2);
        Task<AcquireResult> second = two.AcquireAsync("report", s_wait, default);
        await _instances.QueueIsAsync("report", 3);

        await two.ForceReleaseAsync("report", s_break);

        Assert.Null(await one.RenewAsync("report", held.LeaseId, null, default));
        Assert.False(await one.ReleaseAsync("report", held.LeaseId));
        LockGrant next = await Instances.GrantedAsync(first);
        Assert.True(next.FencingToken > held.FencingToken);
        Assert.False(second.IsCompleted);
        await one.ReleaseAsync("report", next.LeaseId);
        await Instances.GrantedAsync(second);
    }

    [Fact]
    public async Task All_who_share_a_lock_are_broken_in_one_transaction()
    {
        Locks locks = _instances.Start().Locks;
        LockGrant[] held = await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(_ => Instances.GrantedAsync(locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared }, default)))
        );
        Task<AcquireResult> waiting = locks.AcquireAsync("report", s_try with { Wait = TimeSpan.FromMinutes(5) }, default);
        await _instances.QueueIsAsync("report", 21);

        await locks.ForceReleaseAsync("report", s_break);

        Assert.All(await Task.WhenAll(held.Select(grant => locks.RenewAsync("report", grant.LeaseId, null, default))), Assert.Null);
        // The queue was changed once: by the transaction that ended them all, and granted the lock to the next one.
        LockGrant next = await Instances.GrantedAsync(waiting);
        Assert.Equal(next.FencingToken, (await _instances.Observer.ExistsAsync("/lockservice/locks/report"))!.Value.ModifiedZxid);
    }

    [Fact]
    public async Task Breaking_what_nobody_holds_does_nothing()
    {
        Locks locks = _instances.Start().Locks;

        await locks.ForceReleaseAsync("report", s_break);

        Assert.Null(await _instances.Observer.ExistsAsync("/lockservice/locks/report"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_repeated_break_spares_who_came_later_even_if_nobody_held_the_lock_at_first(bool wasHeld)
    {
        Locks one = _instances.Start().Locks;
        Locks two = _instances.Start().Locks;
        LockGrant? held = wasHeld ? await Instances.GrantedAsync(one.AcquireAsync("report", s_try, default)) : null;
        await one.ForceReleaseAsync("report", s_break with { Key = IdempotentRequestsTests.Request("k") });
        Assert.True(held is null || await one.RenewAsync("report", held.LeaseId, null, default) is null);
        LockGrant later = await Instances.GrantedAsync(one.AcquireAsync("report", s_try, default));

        KeyedRequest again = IdempotentRequestsTests.Request("k");
        await two.ForceReleaseAsync("report", s_break with { Key = again });

        Assert.True(again.Replayed);
        Assert.NotNull(await one.RenewAsync("report", later.LeaseId, null, default));
    }

    [Theory]
    [InlineData(RequestKind.MultiRead, false)]
    [InlineData(RequestKind.Multi, false)]
    [InlineData(RequestKind.Multi, true)]
    public async Task A_break_whose_answer_is_lost_is_done_once(RequestKind kind, bool keyed)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zooKeeper);
        LockGrant held = await Instances.GrantedAsync(
            instance.Locks.AcquireAsync("report", s_try with { LockDelay = TimeSpan.FromMinutes(1) }, default)
        );
        Task struck = instance.Proxy.DropNextReply(kind);

        await instance.Locks.ForceReleaseAsync("report", s_break with { Key = keyed ? IdempotentRequestsTests.Request("k") : null });

        await Eventually.CompletesAsync("the fault struck", struck);
        Assert.True(Assert.Single((await instance.Direct.QueueAsync("report")).Holders).IsDelay);
        Assert.Null(await instance.Locks.RenewAsync("report", held.LeaseId, null, default));
        Assert.Single(instance.LockLog.Lines);
    }

    [Fact]
    public async Task A_lock_that_changes_hands_all_the_time_is_broken_all_the_same()
    {
        Locks locks = _instances.Start().Locks;
        Locks other = _instances.Start().Locks;
        using var stop = new CancellationTokenSource();
        Task[] users =
        [
            .. Enumerable
                .Range(0, 4)
                .Select(_ =>
                    Task.Run(async () =>
                    {
                        while (!stop.IsCancellationRequested)
                        {
                            LockGrant grant = await Instances.GrantedAsync(locks.AcquireAsync("report", s_wait, default));
                            await locks.ReleaseAsync("report", grant.LeaseId);
                        }
                    })
                ),
        ];

        for (int i = 0; i < 20; i++)
        {
            await other.ForceReleaseAsync("report", s_break);
        }

        await stop.CancelAsync();
        await Eventually.CompletesAsync("everybody got the lock", Task.WhenAll(users));
        await _instances.QueueIsAsync("report", 0);
    }

    [Fact]
    public async Task Who_broke_whom_and_why_is_logged_in_one_line_without_lease_ids()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zooKeeper);
        LockGrant held = await Instances.GrantedAsync(
            instance.Locks.AcquireAsync("report", s_try with { Owner = "billing\r\n7" }, default)
        );

        await instance.Locks.ForceReleaseAsync(
            "report",
            new ForceReleaseOptions { Caller = "10.0.0.1", Reason = "stuck\nsince\u0085noon" }
        );

        (LogLevel level, string line) = Assert.Single(instance.LockLog.Lines);
        Assert.Equal(LogLevel.Warning, level);
        Assert.All(
            (string[])
                [
                    "'report'",
                    "10.0.0.1",
                    @"stuck\u000asince\u0085noon",
                    @"'billing\u000d\u000a7' (exclusive, token",
                    $"{held.FencingToken}",
                ],
            part => Assert.Contains(part, line, StringComparison.Ordinal)
        );
        Assert.DoesNotContain('\n', line);
        Assert.DoesNotContain(held.LeaseId[..20], line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Of_more_holders_than_one_transaction_ends_all_are_broken()
    {
        Locks locks = _instances.Start().Locks;
        // Each looks at all before it: all at once, the last ones would wait for longer than a request may take.
        foreach (int[] some in Enumerable.Range(0, 1_100).Chunk(100))
        {
            await Task.WhenAll(
                some.Select(_ =>
                    Instances.GrantedAsync(
                        locks.AcquireAsync("report", s_try with { Mode = LockMode.Shared, Ttl = TimeSpan.FromMinutes(10) }, default)
                    )
                )
            );
        }

        await locks.ForceReleaseAsync("report", s_break with { Key = IdempotentRequestsTests.Request("k") });

        Assert.Empty(await _instances.ContendersAsync("report"));
    }
}
