using System.Collections.Concurrent;
using System.Diagnostics;
using LockService.Testing;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>The client's metrics and trace spans.</summary>
[Collection(IsolatedZooKeeper.Name)]
public sealed class TelemetryTests(ZooKeeperFixture zookeeper)
{
    private const string Name = "LockService.ZooKeeper";

    [Fact]
    public async Task Request_duration_metric_is_tagged_with_the_operation_and_the_outcome()
    {
        using var durations = new MetricCollector<double>(null, Name, "zookeeper.client.request.duration");
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());

        await client.CreateAsync("/n");
        await Assert.ThrowsAsync<RequestRejectedException>(() => client.CreateAsync("/n"));
        TransactionResult refused = await client.CommitAsync(new Transaction().Check("/missing", 3));

        Assert.False(refused.Committed);
        Assert.Contains(durations.GetMeasurementSnapshot(), m => m.Value is > 0 and < 60 && TagsOf(m) == "operation=Create2,outcome=Done");
        Assert.Contains(durations.GetMeasurementSnapshot(), m => TagsOf(m) == "error.type=NodeExists,operation=Create2,outcome=Rejected");
        Assert.Contains(durations.GetMeasurementSnapshot(), m => TagsOf(m) == "error.type=NoNode,operation=Multi,outcome=Rejected");
    }

    [Fact]
    public async Task Lost_reply_is_recorded_as_an_unknown_outcome_and_increments_the_reconnect_counter()
    {
        using var durations = new MetricCollector<double>(null, Name, "zookeeper.client.request.duration");
        long reconnects = Observe("zookeeper.client.reconnects");
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync(proxy));
        await client.WhenConnectedAsync();
        _ = proxy.DropNextReply(RequestKind.GetAcl);

        await Assert.ThrowsAsync<ConnectionLossException>(() => client.GetAclAsync("/"));
        await client.SyncAsync("/");

        Assert.Contains(durations.GetMeasurementSnapshot(), m =>
            TagsOf(m) == "error.type=ConnectionLossException,operation=GetAcl,outcome=Unknown"
        );
        Assert.Equal(reconnects + 1, Observe("zookeeper.client.reconnects"));
    }

    [Fact]
    public async Task Gauges_track_sessions_watches_and_in_flight_requests()
    {
        using ZooKeeperProxy proxy = zookeeper.NewProxy();
        ZooKeeperOptions options = await zookeeper.NewOptionsAsync(proxy);
        long ends = Observe("zookeeper.client.session.ends", "reason=Closed");
        var client = new ZooKeeperClient(options);
        await client.WhenConnectedAsync();
        Assert.Equal(1, Observe("zookeeper.client.sessions", "state=Connected"));
        Assert.Equal(0, Observe("zookeeper.client.watches"));

        await client.WatchExistsAsync("/missing");
        using PersistentWatch persistent = await client.AddWatchAsync("/");
        proxy.Stall(ProxyDirections.ToServer);
        Task<Stat?> stalled = client.ExistsAsync("/");
        await Eventually.TrueAsync("the request is in flight", () => Observe("zookeeper.client.requests.in_flight") == 1);
        Assert.Equal(2, Observe("zookeeper.client.watches"));
        proxy.Resume();
        await stalled;
        await client.DisposeAsync();

        Assert.Equal(0, Observe("zookeeper.client.sessions", "state=Connected"));
        Assert.Equal(0, Observe("zookeeper.client.watches"));
        Assert.Equal(ends + 1, Observe("zookeeper.client.session.ends", "reason=Closed"));
    }

    [Fact]
    public async Task Request_span_is_a_child_of_the_current_activity_and_contains_no_path()
    {
        var stopped = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Name,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = stopped.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using var client = new ZooKeeperClient(await zookeeper.NewOptionsAsync());
        using var caller = new Activity("caller");
        caller.Start();

        await client.CreateAsync("/secret");
        await Assert.ThrowsAsync<RequestRejectedException>(() => client.DeleteAsync("/secret", version: 9));

        Assert.Same(caller, Activity.Current);
        Activity[] own = [.. stopped.Where(activity => activity.ParentSpanId == caller.SpanId)];
        Assert.Equal(["Create2", "Delete"], own.Select(activity => activity.OperationName));
        Assert.All(own, activity => Assert.Equal(ActivityKind.Client, activity.Kind));
        Assert.Equal([ActivityStatusCode.Unset, ActivityStatusCode.Error], own.Select(activity => activity.Status));
        Assert.Equal("BadVersion", own[1].GetTagItem("error.type"));
        Assert.DoesNotContain(own.SelectMany(activity => activity.TagObjects), tag => $"{tag.Value}".Contains('/'));
    }

    /// <summary>Returns the current value of an observable instrument.</summary>
    private static long Observe(string instrument, string? tags = null)
    {
        using var collector = new MetricCollector<long>(null, Name, instrument);
        collector.RecordObservableInstruments();
        return collector.GetMeasurementSnapshot().Where(m => tags is null || TagsOf(m) == tags).Sum(m => m.Value);
    }

    private static string TagsOf<T>(CollectedMeasurement<T> measurement)
        where T : struct => string.Join(',', measurement.Tags.Select(tag => $"{tag.Key}={tag.Value}").Order(StringComparer.Ordinal));
}

/// <summary>Tests that have their own server and run alone, because the meter is shared by the whole process.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class IsolatedZooKeeper : ICollectionFixture<ZooKeeperFixture>
{
    public const string Name = "alone in the process";
}
