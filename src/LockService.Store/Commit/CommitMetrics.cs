using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace LockService.Store.Commit;

/// <summary>
/// The metrics of the commit pipelines, on the meter <c>LockService.Recipes</c>. Every instrument is tagged with <c>pipeline</c>, and never
/// with a resource name.
/// </summary>
internal sealed class CommitMetrics : IDisposable
{
    internal const string MeterName = "LockService.Recipes";

    /// <summary>A concurrent queue, because pipelines may be added while metrics are being collected.</summary>
    private readonly ConcurrentQueue<PipelineMetrics> _pipelines = new();

    public CommitMetrics(CoordinationOptions? options = null)
    {
        // OpenTelemetry merges meters of the same name, and drops their metrics when one of them is disposed.
        Meter = new Meter(options is { IgnoresRestore: true } ? "LockService.Restore" : MeterName);
        Meter.CreateObservableUpDownCounter(
            "lockservice.commit.waiting",
            () => Sum(pipeline => pipeline.Waiting),
            "{write}",
            "Writes that wait for a batch"
        );

        // These counters are observable so that they report 0 from the start. An ordinary counter has no series until its first increment,
        // so an alert on an increase would miss that increment.
        Meter.CreateObservableCounter(
            "lockservice.commit.resends",
            () => Sum(pipeline => pipeline.Resends),
            "{attempt}",
            "Batches resent after a conflict or a lost response"
        );
        Meter.CreateObservableCounter(
            "lockservice.commit.data_losses",
            () => Sum(pipeline => pipeline.DataLosses),
            "{detection}",
            "Times that a pipeline found that ZooKeeper had lost acknowledged writes"
        );
        Meter.CreateObservableCounter(
            "lockservice.commit.failures",
            () =>
                Enum.GetValues<WriteFailure>()
                    .SelectMany(reason =>
                        Sum(
                            pipeline => pipeline.Failures(reason),
                            new KeyValuePair<string, object?>("reason", reason.ToString().ToLowerInvariant())
                        )
                    ),
            "{write}",
            "Writes that were not committed, by reason: rejected, unavailable, unknown"
        );
    }

    internal Meter Meter { get; }

    /// <summary>Creates the metrics of the pipelines that share a queue. Thread-safe.</summary>
    internal PipelineMetrics For(string pipeline, WriteQueue waiting)
    {
        var metrics = new PipelineMetrics(Meter, pipeline, waiting);
        _pipelines.Enqueue(metrics);
        return metrics;
    }

    public void Dispose() => Meter.Dispose();

    /// <summary>Adds up the pipelines that share a name, so that they are reported as one series.</summary>
    private IEnumerable<Measurement<long>> Sum(Func<PipelineMetrics, long> count, params KeyValuePair<string, object?>[] tags) =>
        _pipelines
            .GroupBy(pipeline => pipeline.Name)
            .Select(same => new Measurement<long>(same.Sum(count), [new KeyValuePair<string, object?>("pipeline", same.Key), .. tags]));
}

/// <summary>The metrics of one <see cref="PipelineGroup"/>. The instruments are shared by all groups. Thread-safe.</summary>
internal sealed class PipelineMetrics(Meter meter, string name, WriteQueue waiting)
{
    private static readonly InstrumentAdvice<int> s_sizes = new() { HistogramBucketBoundaries = [1, 2, 5, 10, 20, 50, 100, 200] };

    /// <summary>The buckets range from a fast disk sync to the default request deadline.</summary>
    private static readonly InstrumentAdvice<double> s_times = new()
    {
        HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 2.5],
    };

    private readonly Histogram<int> _writes = meter.CreateHistogram(
        "lockservice.commit.batch.writes",
        "{write}",
        "Writes in a batch",
        null,
        s_sizes
    );
    private readonly Histogram<int> _operations = meter.CreateHistogram(
        "lockservice.commit.batch.operations",
        "{operation}",
        "Operations in a batch, without the write to the sequence znode",
        null,
        s_sizes
    );
    private readonly Histogram<double> _wait = meter.CreateHistogram(
        "lockservice.commit.wait",
        "s",
        "Time from the submission of a write until it is first sent",
        null,
        s_times
    );
    private readonly Histogram<double> _duration = meter.CreateHistogram(
        "lockservice.commit.duration",
        "s",
        "Time from when a batch is first sent until its outcome is known",
        null,
        s_times
    );
    private readonly KeyValuePair<string, object?> _pipeline = new("pipeline", name);
    private readonly long[] _failures = new long[Enum.GetValues<WriteFailure>().Length];
    private long _resends;
    private long _dataLosses;

    internal string Name => name;

    /// <summary>The number of writes that wait for a batch.</summary>
    internal long Waiting => waiting.Count;

    internal long Resends => Interlocked.Read(ref _resends);

    internal long DataLosses => Interlocked.Read(ref _dataLosses);

    internal long Failures(WriteFailure reason) => Interlocked.Read(ref _failures[(int)reason]);

    /// <summary>Records the first attempt of a batch.</summary>
    internal void RecordSent(IReadOnlyCollection<PendingWrite> writes, TimeProvider clock)
    {
        _writes.Record(writes.Count, _pipeline);
        if (_operations.Enabled)
        {
            _operations.Record(writes.Sum(write => write.Write.Operations.Count), _pipeline);
        }

        if (_wait.Enabled)
        {
            foreach (PendingWrite write in writes)
            {
                _wait.Record(clock.GetElapsedTime(write.SubmittedAt).TotalSeconds, _pipeline);
            }
        }
    }

    /// <summary>Records a further attempt of a batch.</summary>
    internal void RecordResent() => Interlocked.Increment(ref _resends);

    internal void RecordDataLoss() => Interlocked.Increment(ref _dataLosses);

    /// <summary>Records the time until a batch's outcome was known.</summary>
    internal void RecordSettled(TimeSpan duration) => _duration.Record(duration.TotalSeconds, _pipeline);

    /// <summary>Counts a write that was not committed.</summary>
    internal void RecordFailure(WriteFailure reason) => Interlocked.Increment(ref _failures[(int)reason]);
}

/// <summary>Why a write was not reported as committed.</summary>
internal enum WriteFailure
{
    /// <summary>ZooKeeper rejected one of its operations, usually with a version conflict.</summary>
    Rejected,

    /// <summary>
    /// The write was certainly not applied, for example because the queue was full or the deadline passed before it was sent.
    /// </summary>
    Unavailable,

    /// <summary>The write's outcome was still unknown at its deadline.</summary>
    Unknown,
}
