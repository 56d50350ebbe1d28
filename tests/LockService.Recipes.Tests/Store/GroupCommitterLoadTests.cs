using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Reflection;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>What lanes do when much is asked of them, and what they tell of it.</summary>
public sealed class GroupCommitterLoadTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly Deadline s_unlimited = new(long.MaxValue);

    [Fact]
    public async Task A_resource_whose_units_collide_travels_apart_and_costs_others_nothing()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(Creation("/hot"));
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(ErrorCode.BadVersion, (await instance.CommitAsync(Collision())).Error);
        }

        int before = Multis(instance);
        instance.Proxy.Stall(ProxyDirections.ToClient);
        Task<CommitResult>[] colliding = [.. Enumerable.Range(0, 10).Select(_ => instance.CommitAsync(Collision()))];
        Task<CommitResult>[] others = [.. Enumerable.Range(0, 10).Select(i => instance.CommitAsync(Creation($"/{i}")))];
        instance.Proxy.Resume();
        CommitResult[] results = await Task.WhenAll(others);
        await Task.WhenAll(colliding);

        Assert.All(results, result => Assert.True(result.Committed));
        string[] markers = [.. (await instance.Direct.GetChildrenAsync("/lockservice/commit"))!.Names.Order()];
        Assert.Equal(1 + colliding.Length, markers.Length);
        // What the common lane changed: the first creation, and at most two batches of the others; refusals change no marker.
        Assert.InRange((await instance.Direct.ExistsAsync($"/lockservice/commit/{markers[0]}"))!.Value.Version, 2, 3);
        // Each of the colliding ones had a lane of its own, and nothing was sent twice.
        Assert.InRange(Multis(instance) - before, 11, 12);
    }

    [Fact]
    public async Task Large_units_of_contended_resources_are_refused_only_when_no_lane_has_room()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(Creation("/hot"));
        for (int i = 0; i < 3; i++)
        {
            await instance.CommitAsync(Collision());
        }

        instance.Proxy.Stall(ProxyDirections.ToClient);
        byte[] body = new byte[500_000];
        using var leaving = new CancellationTokenSource();
        Task<CommitResult>[] waiting =
        [
            .. Enumerable
                .Range(0, 32 * 20)
                .Select(i =>
                    instance.Lanes.CommitAsync(
                        new AtomicWrite("/hot").SetData("/hot", i % 32 == 0 ? body : default, 17),
                        s_unlimited,
                        leaving.Token
                    )
                ),
        ];

        Assert.DoesNotContain(waiting, unit => unit.IsCompleted);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
        instance.Proxy.Resume();
    }

    [Fact]
    public async Task Lanes_that_send_at_once_share_what_servers_may_remember_of_them()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(Creation("/warm"));
        ZooKeeperClient client = instance.Sessions.Current;
        var recent = new RecentTransactions(() => 1_000);
        await recent.MakeRoomAsync(client, "/warm", 900, default);
        int before = Multis(instance);

        instance.Proxy.Stall(ProxyDirections.ToClient);
        Task[] lanes = [.. Enumerable.Range(0, 4).Select(_ => recent.MakeRoomAsync(client, "/warm", 500, default))];
        instance.Proxy.Resume();
        await Task.WhenAll(lanes);

        // There is room for two of them at a time.
        Assert.Equal(2 * 500, Multis(instance) - before);
    }

    [Fact]
    public void Times_of_sending_are_noted_however_many_transactions_there_were()
    {
        var times = new SendTimes();
        for (long zxid = 1; zxid <= 1_000; zxid++)
        {
            times.Note(zxid, sentAt: 10 * zxid);
        }

        // Two billion of them take too long: what counts them must not grow.
        Assert.InRange((int)typeof(SendTimes).GetField("_next", BindingFlags.NonPublic | BindingFlags.Instance)!.GetValue(times)!, 0, 63);
        Assert.Equal(9_990, times.Before(999));
    }

    [Fact]
    public void A_contended_resource_is_forgiven_after_a_while()
    {
        var clock = new ManualClock();
        var resources = new ContendedResources(clock);
        resources.Note("r");
        resources.Note("r");
        Assert.False(resources.Contains("r"));

        resources.Note("r");
        Assert.True(resources.Contains("r"));
        Assert.False(resources.Contains("other"));

        clock.Advance(TimeSpan.FromSeconds(10));
        Assert.False(resources.Contains("r"));
        resources.Note("r");
        Assert.False(resources.Contains("r"));
    }

    [Fact]
    public void Memory_for_contended_resources_is_bounded()
    {
        var clock = new ManualClock();
        var resources = new ContendedResources(clock);
        for (int i = 0; i < 3_000; i++)
        {
            resources.Note($"{i % 1_500}");
            resources.Note($"{i % 1_500}");
        }

        Assert.True(resources.Contains("0"));
        Assert.False(resources.Contains("1400"));
        clock.Advance(TimeSpan.FromMinutes(1));
        for (int i = 0; i < 3; i++)
        {
            resources.Note("1400");
        }

        Assert.True(resources.Contains("1400"));
    }

    [Fact]
    public void A_unit_is_taken_however_many_before_it_were_given_up()
    {
        var queue = new UnitQueue(100, 1_000_000);
        PendingUnit[] units = [.. Enumerable.Range(0, 4).Select(_ => new PendingUnit(Creation("/x"), long.MaxValue, 0))];
        Assert.All(units, unit => Assert.True(queue.TryAdd(unit)));
        units[0].Cancel(CancellationToken.None);
        units[1].Cancel(CancellationToken.None);

        // A lane that gets nothing takes it that nothing is left, and waits for the next unit to come.
        Assert.Equal([units[2]], queue.Take(1, 10_000));
        units[3].Cancel(CancellationToken.None);
        Assert.Empty(queue.Take(1, 10_000));
    }

    [Fact]
    public async Task A_closed_queue_answers_those_in_it_and_lets_nobody_in()
    {
        var queue = new UnitQueue(100, 1_000_000);
        var waiting = new PendingUnit(Creation("/x"), long.MaxValue, 0);
        Assert.True(queue.TryAdd(waiting));

        queue.Close();

        await Assert.ThrowsAsync<StoreUnavailableException>(() => waiting.Answer);
        Assert.False(queue.TryAdd(new PendingUnit(Creation("/y"), long.MaxValue, 0)));
    }

    [Fact]
    public void A_lane_may_begin_while_the_others_are_measured()
    {
        using var metrics = new CommitMetrics();
        metrics.For("a", new UnitQueue(1, 1));
        metrics.For("b", new UnitQueue(1, 1));
        var seen = new List<string>();
        using var listener = new MeterListener();
        listener.SetMeasurementEventCallback<long>(
            (_, _, tags, _) =>
            {
                if (seen.Count == 0)
                {
                    metrics.For("c", new UnitQueue(1, 1));
                }

                seen.Add((string)tags[0].Value!);
            }
        );
        listener.InstrumentPublished = (instrument, to) =>
        {
            if (instrument.Meter == metrics.Meter && instrument.Name == "lockservice.commit.waiting")
            {
                to.EnableMeasurementEvents(instrument);
            }
        };
        listener.Start();

        listener.RecordObservableInstruments();

        Assert.Equal(["a", "b"], seen.Take(2));
        seen.Clear();
        seen.Add("");
        listener.RecordObservableInstruments();
        Assert.Equal(["", "a", "b", "c"], seen);
    }

    [Fact]
    public async Task More_than_20_000_waiting_units_are_refused_at_once_and_nothing_of_them_happens()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Task<CommitResult> first = await StallAsync(instance);
        Task<CommitResult>[] waiting = [.. Enumerable.Range(0, 20_000).Select(_ => CommitAsync(instance, Check()))];

        await Assert.ThrowsAsync<StoreUnavailableException>(() => CommitAsync(instance, Creation("/refused")));

        instance.Proxy.Resume();
        CommitResult[] results = await Eventually.CompletesAsync(
            "those that waited are answered",
            Task.WhenAll(waiting),
            TimeSpan.FromMinutes(2)
        );
        await first;
        Assert.All(results, result => Assert.True(result.Committed));
        Assert.Null(await instance.Direct.ExistsAsync("/refused"));
        Assert.True((await instance.CommitAsync(Creation("/again"))).Committed);
    }

    [Fact]
    public async Task More_than_64_MiB_of_waiting_units_are_refused_at_once()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Task<CommitResult> first = await StallAsync(instance);
        byte[] body = new byte[900_000];
        using var leaving = new CancellationTokenSource();
        Task<CommitResult>[] waiting =
        [
            .. Enumerable
                .Range(0, 74)
                .Select(i =>
                    instance.Lanes.CommitAsync(
                        new AtomicWrite($"{i}").Create($"/large{i}", body, CreateMode.Persistent),
                        s_unlimited,
                        leaving.Token
                    )
                ),
        ];

        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            CommitAsync(instance, new AtomicWrite("x").Create("/refused", body, CreateMode.Persistent))
        );

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
        instance.Proxy.Resume();
        await first;
    }

    [Fact]
    public async Task Operators_see_batches_waits_resends_failures_and_what_waits()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        using var seen = new Measurements(instance.Lanes.Metrics.Meter);
        await instance.CommitAsync(Creation("/a"));
        Task<CommitResult> first = await StallAsync(instance);
        Task<CommitResult>[] others =
        [
            .. Enumerable.Range(0, 5).Select(i => instance.CommitAsync(i == 0 ? Creation("/a") : Creation($"/{i}"))),
        ];

        Assert.Equal(5, seen.Observe("lockservice.commit.waiting"));
        instance.Proxy.Resume();
        await Task.WhenAll([first, .. others]);
        await instance.CommitAsync(Creation("/b"));

        Assert.Equal(0, seen.Observe("lockservice.commit.waiting"));
        Assert.Equal([1, 1, 1, 5, 1], seen.Of("lockservice.commit.batch.units"));
        Assert.Equal([1, 1, 1, 5, 1], seen.Of("lockservice.commit.batch.operations"));
        Assert.Equal(9, seen.Of("lockservice.commit.wait").Count);
        Assert.All(seen.Of("lockservice.commit.wait"), seconds => Assert.InRange(seconds, 0, 30));
        Assert.Equal(5, seen.Of("lockservice.commit.duration").Count);
        Assert.Equal(1, seen.Observe("lockservice.commit.resends"));
        Assert.Equal(1, seen.Observe("lockservice.commit.failures"));
    }

    private static async Task<Task<CommitResult>> StallAsync(TestInstance instance)
    {
        await instance.CommitAsync(Creation("/warm"));
        instance.Proxy.Stall(ProxyDirections.ToClient);
        Task<CommitResult> first = CommitAsync(instance, Creation("/first"));
        await Eventually.TrueAsync("the first batch is at the server", async () => await instance.Direct.ExistsAsync("/first") is not null);
        return first;
    }

    private static Task<CommitResult> CommitAsync(TestInstance instance, AtomicWrite unit) =>
        instance.Lanes.CommitAsync(unit, s_unlimited, CancellationToken.None);

    private static AtomicWrite Creation(string path, string? resource = null) =>
        new AtomicWrite(resource ?? path).Create(path, default, CreateMode.Persistent);

    private static AtomicWrite Check() => new AtomicWrite("/").Check("/", -1);

    private static AtomicWrite Collision() => new AtomicWrite("/hot").SetData("/hot", default, 17);

    private static int Multis(TestInstance instance) => instance.Proxy.Requests.Count(request => request.Kind == RequestKind.Multi);

    /// <summary>Listens to one meter.</summary>
    private sealed class Measurements : IDisposable
    {
        private readonly MeterListener _listener = new();
        private readonly ConcurrentQueue<(string Name, double Value)> _seen = new();

        internal Measurements(Meter meter)
        {
            _listener.InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter == meter)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            };
            _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => _seen.Enqueue((instrument.Name, value)));
            _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => _seen.Enqueue((instrument.Name, value)));
            _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => _seen.Enqueue((instrument.Name, value)));
            _listener.Start();
        }

        internal IReadOnlyList<double> Of(string name) =>
            [.. _seen.Where(measured => measured.Name == name).Select(measured => measured.Value)];

        /// <summary>What an instrument tells that has to be asked, over all tags.</summary>
        internal double Observe(string name)
        {
            int before = Of(name).Count;
            _listener.RecordObservableInstruments();
            return Of(name).Skip(before).Sum();
        }

        public void Dispose() => _listener.Dispose();
    }
}
