using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>More callers at one lock than its queue has room for.</summary>
public sealed class OverflowTests
{
    /// <summary>Each takes so much room in the queue that it is full with few of them.</summary>
    private const int Room = (LeaseQueue.MaxBytes / 4200) + 1;

    private static readonly Dictionary<string, string> s_large = new() { ["note"] = new string('x', 4000) };

    [Fact]
    public Task Callers_for_whom_there_is_no_room_get_the_lock_in_the_order_of_their_arrival() =>
        Scenario.PlayAsync(async site =>
        {
            const int callers = 5 * Room;
            Coordination instance = site.Start();
            LockGrant held = await GrantedAsync(instance, 0);
            var served = new List<int>();
            var sizes = new List<int>();
            Task[] all =
            [
                .. Enumerable
                    .Range(1, callers)
                    .Select(async number =>
                    {
                        LockGrant grant = await GrantedAsync(instance, number);
                        served.Add(number);
                        if (number % 10 == 0)
                        {
                            sizes.Add((await site.Observer.QueueAsync("l")).Waiters.Length);
                        }

                        await instance.Locks.ReleaseAsync("l", grant.LeaseId);
                    }),
            ];
            await site.PassAsync(TimeSpan.FromSeconds(5));
            int before = (await site.Observer.GetDataAsync("/lockservice/locks/l"))!.Stat.Version;

            await instance.Locks.ReleaseAsync("l", held.LeaseId);
            while (served.Count < callers - Room)
            {
                await site.PassAsync(TimeSpan.FromMilliseconds(10));
            }

            // One write for each hand-over, and few for callers that step into the queue, since many do that together.
            int writes = (await site.Observer.GetDataAsync("/lockservice/locks/l"))!.Stat.Version - before;
            Assert.InRange(writes, 1, served.Count * 12 / 10);
            await Task.WhenAll(all);
            Assert.Equal(Enumerable.Range(1, callers), served);
            Assert.InRange(sizes.Max(), Room / 4, Room);
        });

    [Fact]
    public Task Who_waits_for_room_leaves_when_its_time_is_over_or_its_connection_breaks() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination instance = site.Start();
            LockGrant held = await GrantedAsync(instance, 0);
            Task<LockGrant>[] queued = [.. Enumerable.Range(1, Room).Select(number => GrantedAsync(instance, number))];
            await site.PassAsync(TimeSpan.FromSeconds(1));
            using var connection = new CancellationTokenSource();
            Task<AcquireResult> broken = instance.Locks.AcquireAsync("l", Options(1000), connection.Token);
            Task<AcquireResult> late = instance.Locks.AcquireAsync(
                "l",
                Options(1001) with
                {
                    Wait = TimeSpan.FromSeconds(2),
                },
                CancellationToken.None
            );
            Task<LockGrant> last = GrantedAsync(instance, 1002);
            await site.PassAsync(TimeSpan.FromSeconds(1));

            await connection.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => broken);
            Assert.Equal(Room, Assert.IsType<AcquireResult.Held>(await late).States[0].QueueLength);

            await instance.Locks.ReleaseAsync("l", held.LeaseId);
            foreach (Task<LockGrant> next in queued.Append(last))
            {
                await instance.Locks.ReleaseAsync("l", (await next).LeaseId);
            }

            await site.PassAsync(TimeSpan.FromSeconds(1));
            Assert.Empty(await site.Observer.ContendersAsync("l"));
        });

    [Fact]
    public Task Callers_of_two_instances_share_the_room() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination[] instances = [site.Start(), site.Start()];
            await instances[0].Locks.ReleaseAsync("l", (await GrantedAsync(instances[0], 0)).LeaseId);
            LockGrant held = await GrantedAsync(instances[1], 0);
            // The first one that waits there is a moment behind those after it.
            Task<LockGrant>[] first = [GrantedAsync(instances[0], -2), GrantedAsync(instances[1], -1)];
            await site.PassAsync(TimeSpan.FromSeconds(1));
            var served = new List<int>[] { [], [] };
            Task[] all =
            [
                .. Enumerable
                    .Range(0, 3 * Room)
                    .Select(async number =>
                    {
                        LockGrant grant = await GrantedAsync(instances[number % 2], number);
                        served[number % 2].Add(number);
                        await instances[number % 2].Locks.ReleaseAsync("l", grant.LeaseId);
                    }),
            ];
            await site.PassAsync(TimeSpan.FromSeconds(5));

            await instances[0].Locks.ReleaseAsync("l", held.LeaseId);
            await instances[0].Locks.ReleaseAsync("l", (await first[0]).LeaseId);
            await instances[1].Locks.ReleaseAsync("l", (await first[1]).LeaseId);
            await Task.WhenAll(all);

            Assert.All(served, numbers => Assert.Equal(numbers.Order(), numbers));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public Task Who_falls_silent_while_it_waits_for_room_is_granted_nothing(int before) =>
        Scenario.PlayAsync(async site =>
        {
            (Coordination holding, Coordination waiting) = (site.Start(), site.Start());
            using var crowd = new CancellationTokenSource();
            LockGrant held = await FillAsync(site, holding, crowd.Token);
            _ = Enumerable.Range(100, before).Select(number => waiting.Locks.AcquireAsync("l", Options(number), default)).ToList();
            var liveness = new CallerLiveness();
            Task<AcquireResult> silent = waiting.Locks.AcquireAsync("l", Options(1000) with { Liveness = liveness }, default);
            await site.PassAsync(TimeSpan.FromSeconds(1));

            liveness.IsSuspected = true;
            await crowd.CancelAsync();
            await site.PassAsync(TimeSpan.FromSeconds(5));
            await holding.Locks.ReleaseAsync("l", held.LeaseId);
            await site.PassAsync(TimeSpan.FromSeconds(1));
            foreach (Holder other in (await site.Observer.QueueAsync("l")).Holders.Where(one => one.Owner != "1000"))
            {
                await holding.Locks.ReleaseAsync("l", Lease.IdOf(other.Node, "l"));
            }

            await site.PassAsync(TimeSpan.FromSeconds(1));
            Assert.False(silent.IsCompleted);
            liveness.IsSuspected = false;
            await site.PassAsync(TimeSpan.FromSeconds(1));
            Assert.True(silent.IsCompletedSuccessfully);
        });

    [Fact]
    public Task Who_is_taken_along_by_a_caller_that_has_waited_since_an_earlier_session_gets_the_lock() =>
        Scenario.PlayAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (Coordination holding, Coordination waiting) = (site.Start(), site.Start(network: network));
            using var crowd = new CancellationTokenSource();
            LockGrant held = await FillAsync(site, holding, crowd.Token);
            using var early = new CancellationTokenSource();
            _ = Enumerable.Range(100, 30).Select(number => waiting.Locks.AcquireAsync("l", Options(number), early.Token)).ToList();
            await site.PassAsync(TimeSpan.FromSeconds(1));
            network.Refuse(TimeSpan.FromSeconds(20));
            network.Cut();
            await site.PassAsync(TimeSpan.FromSeconds(30));
            Task<LockGrant> late = GrantedAsync(waiting, 1000);
            await site.PassAsync(TimeSpan.FromSeconds(1));

            await crowd.CancelAsync();
            await site.PassAsync(TimeSpan.FromSeconds(2));
            await early.CancelAsync();
            await site.PassAsync(TimeSpan.FromSeconds(1));
            await holding.Locks.ReleaseAsync("l", held.LeaseId);
            await site.PassAsync(TimeSpan.FromMinutes(2));

            Assert.Equal(TaskStatus.RanToCompletion, late.Status);
        });

    [Fact]
    public Task Who_is_taken_along_while_its_own_last_look_fails_leaves_the_queue() =>
        Scenario.PlayAsync(async site =>
        {
            (Coordination holding, Coordination waiting) = (site.Start(), site.Start());
            using var crowd = new CancellationTokenSource();
            await FillAsync(site, holding, crowd.Token);
            _ = waiting.Locks.AcquireAsync("l", Options(100), default);
            Task<AcquireResult> late = waiting.Locks.AcquireAsync("l", Options(1000) with { Wait = TimeSpan.FromSeconds(3) }, default);
            await site.PassAsync(TimeSpan.FromSeconds(1));

            // The line is busy before the write of the first one, and for too long between that and the look of the second one.
            using (ExclusiveTurn before = waiting.Held.Of(LeaseKind.Lock).Queues.Borrow("l").Join()!)
            {
                await crowd.CancelAsync();
                await site.PassAsync(TimeSpan.FromSeconds(1));
                using ExclusiveTurn between = waiting.Held.Of(LeaseKind.Lock).Queues.Borrow("l").Join()!;
                await site.PassAsync(TimeSpan.FromSeconds(1.1));
                before.Dispose();
                await site.PassAsync(TimeSpan.FromSeconds(4));
            }

            await Assert.ThrowsAsync<StoreUnavailableException>(() => late);
            await site.PassAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(["100"], (await site.Observer.QueueAsync("l")).Waiters.Select(one => one.Lease.Owner));
        });

    [Fact]
    public Task Who_asks_again_at_a_full_queue_before_the_broken_connection_is_noticed_keeps_its_place() =>
        Scenario.PlayAsync(async site =>
        {
            (Coordination first, Coordination second) = (site.Start(), site.Start());
            static AcquireOptions Keyed() => Options(1000) with { Key = new KeyedRequest("test", "key", new byte[32]) };
            LockGrant held = await GrantedAsync(second, 0);
            using var connection = new CancellationTokenSource();
            _ = first.Locks.AcquireAsync("l", Keyed(), connection.Token);
            await site.PassAsync(TimeSpan.FromSeconds(1));
            _ = Enumerable.Range(1, Room + 5).Select(number => second.Locks.AcquireAsync("l", Options(number), default)).ToList();
            await site.PassAsync(TimeSpan.FromSeconds(1));

            Task<AcquireResult> again = second.Locks.AcquireAsync("l", Keyed(), default);
            await site.PassAsync(TimeSpan.FromSeconds(1));
            await connection.CancelAsync();
            await site.PassAsync(TimeSpan.FromSeconds(15));
            await second.Locks.ReleaseAsync("l", held.LeaseId);
            await site.PassAsync(TimeSpan.FromSeconds(1));

            Assert.Equal("1000", Assert.Single((await site.Observer.QueueAsync("l")).Holders).Owner);
            Assert.IsType<AcquireResult.Granted>(await again);
        });

    [Fact]
    public Task Who_is_taken_along_to_a_free_lock_by_a_silent_caller_gets_it_at_once() =>
        Scenario.PlayAsync(async site =>
        {
            (Coordination holding, Coordination waiting) = (site.Start(), site.Start());
            using var crowd = new CancellationTokenSource();
            LockGrant held = await FillAsync(site, holding, crowd.Token);
            var liveness = new CallerLiveness();
            _ = waiting.Locks.AcquireAsync("l", Options(100) with { Liveness = liveness }, default);
            Task<LockGrant> behind = GrantedAsync(waiting, 101);
            await site.PassAsync(TimeSpan.FromSeconds(1.1));
            liveness.IsSuspected = true;

            await crowd.CancelAsync();
            await site.PassAsync(TimeSpan.FromMilliseconds(10));
            await holding.Locks.ReleaseAsync("l", held.LeaseId);
            await site.PassAsync(TimeSpan.FromMilliseconds(400));

            Assert.Equal(TaskStatus.RanToCompletion, behind.Status);
        });

    /// <returns>The lease behind which the queue is full.</returns>
    private static async Task<LockGrant> FillAsync(VirtualSite site, Coordination instance, CancellationToken leave)
    {
        LockGrant held = await GrantedAsync(instance, 0);
        _ = Enumerable.Range(1, Room).Select(number => instance.Locks.AcquireAsync("l", Options(number), leave)).ToList();
        await site.PassAsync(TimeSpan.FromSeconds(1));
        return held;
    }

    private static async Task<LockGrant> GrantedAsync(Coordination instance, int number) =>
        Assert.IsType<AcquireResult.Granted>(await instance.Locks.AcquireAsync("l", Options(number), CancellationToken.None)).Grant;

    private static AcquireOptions Options(int number) =>
        new()
        {
            Owner = $"{number}",
            Metadata = s_large,
            Wait = TimeSpan.FromMinutes(10),
            Ttl = TimeSpan.FromHours(1),
        };
}
