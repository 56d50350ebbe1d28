using System.Diagnostics.Metrics;
using LockService.Recipes.Testing;
using LockService.Store.Commit;
using LockService.Testing;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Xunit;
using static LockService.Store.Tests.Commit.TestWrites;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests what <see cref="CommitMetrics"/> reports.</summary>
public sealed class CommitMetricsTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public void Pipeline_can_be_added_while_metrics_are_being_collected()
    {
        using var metrics = new CommitMetrics();
        metrics.For("a", new WriteQueue(1, 1, 1));
        metrics.For("b", new WriteQueue(1, 1, 1));
        var seen = new List<string>();
        using var listener = new MeterListener();
        listener.SetMeasurementEventCallback<long>(
            (_, _, tags, _) =>
            {
                if (seen.Count == 0)
                {
                    metrics.For("c", new WriteQueue(1, 1, 1));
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
    public async Task Metrics_report_batches_waits_resends_failures_and_queue_length()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Meter meter = instance.Get<Meter>();
        using var writes = new MetricCollector<int>(meter, "lockservice.commit.batch.writes");
        using var operations = new MetricCollector<int>(meter, "lockservice.commit.batch.operations");
        using var waits = new MetricCollector<double>(meter, "lockservice.commit.wait");
        using var durations = new MetricCollector<double>(meter, "lockservice.commit.duration");
        await instance.CommitAsync(Creation("/a"));
        Task<CommitResult> first = await StallAsync(instance);
        Task<CommitResult>[] others =
        [
            .. Enumerable.Range(0, 5).Select(i => instance.CommitAsync(i == 0 ? Creation("/a") : Creation($"/{i}"))),
        ];

        Assert.Equal(5, Observe("lockservice.commit.waiting"));
        instance.Proxy.Resume();
        await Task.WhenAll([first, .. others]);
        await instance.CommitAsync(Creation("/b"));

        // A batch's duration is recorded after its writes have completed.
        await Eventually.TrueAsync("the last batch is measured", () => durations.GetMeasurementSnapshot().Count >= 5);
        Assert.Equal(0, Observe("lockservice.commit.waiting"));
        Assert.Equal([1, 1, 1, 5, 1], writes.GetMeasurementSnapshot().Select(batch => batch.Value));
        Assert.Equal([1, 1, 1, 5, 1], operations.GetMeasurementSnapshot().Select(batch => batch.Value));
        Assert.Equal(9, waits.GetMeasurementSnapshot().Count);
        Assert.All(waits.GetMeasurementSnapshot(), seconds => Assert.InRange(seconds.Value, 0, 30));
        Assert.Equal(5, durations.GetMeasurementSnapshot().Count);
        Assert.Equal(1, Observe("lockservice.commit.resends"));
        Assert.Equal(1, Observe("lockservice.commit.failures"));

        long Observe(string name)
        {
            using var collector = new MetricCollector<long>(meter, name);
            collector.RecordObservableInstruments();
            return collector.GetMeasurementSnapshot().Sum(measurement => measurement.Value);
        }
    }
}
