using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// What operators see of the commit lanes, on the meter <c>LockService.Recipes</c>. Every instrument has the tag <c>lane</c>; names of locks,
/// counters and queues are never tags.
/// </summary>
internal sealed class CommitMetrics : IDisposable
{
    internal const string MeterName = "LockService.Recipes";

    /// <summary>Lanes may come while others are being measured.</summary>
    private readonly ConcurrentQueue<LaneMetrics> _lanes = new();

    internal CommitMetrics()
    {
        Meter.CreateObservableUpDownCounter(
            "lockservice.commit.waiting",
            () => Sum(lane => lane.Waiting),
            "{unit}",
            "Units that wait for a batch"
        );

        // These are there with 0 from the beginning: an alert sees the first event only if there was a value before it.
        Meter.CreateObservableCounter(
            "lockservice.commit.resends",
            () => Sum(lane => lane.Resends),
            "{attempt}",
            "Batches sent again, after a refusal or a lost answer"
        );
        Meter.CreateObservableCounter(
            "lockservice.commit.failures",
            () =>
                Enum.GetValues<UnitFailure>()
                    .SelectMany(reason =>
                        Sum(
                            lane => lane.Failures(reason),
                            new KeyValuePair<string, object?>("reason", reason.ToString().ToLowerInvariant())
                        )
                    ),
            "{unit}",
            "Units that were not committed, by reason: refused, unavailable, unknown"
        );
    }

    internal Meter Meter { get; } = new(MeterName);

    /// <summary>The instruments as one lane uses them. May be called by any thread.</summary>
    internal LaneMetrics For(string lane, UnitQueue waiting)
    {
        var metrics = new LaneMetrics(Meter, lane, waiting);
        _lanes.Enqueue(metrics);
        return metrics;
    }

    public void Dispose() => Meter.Dispose();

    /// <summary>Lanes of one name are one for operators: the contended ones are.</summary>
    private IEnumerable<Measurement<long>> Sum(Func<LaneMetrics, long> count, params KeyValuePair<string, object?>[] tags) =>
        _lanes
            .GroupBy(lane => lane.Name)
            .Select(same => new Measurement<long>(same.Sum(count), [new KeyValuePair<string, object?>("lane", same.Key), .. tags]));
}

/// <summary>What one lane measures. The meter gives all lanes the same instruments.</summary>
internal sealed class LaneMetrics(Meter meter, string name, UnitQueue waiting)
{
    private static readonly InstrumentAdvice<int> s_sizes = new() { HistogramBucketBoundaries = [1, 2, 5, 10, 20, 50, 100, 200] };

    /// <summary>From a fast disk to the deadline of a call.</summary>
    private static readonly InstrumentAdvice<double> s_times = new()
    {
        HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 2.5],
    };

    private readonly Histogram<int> _units = meter.CreateHistogram(
        "lockservice.commit.batch.units",
        "{unit}",
        "Units in a batch",
        null,
        s_sizes
    );
    private readonly Histogram<int> _operations = meter.CreateHistogram(
        "lockservice.commit.batch.operations",
        "{operation}",
        "Operations in a batch, without the marker's",
        null,
        s_sizes
    );
    private readonly Histogram<double> _wait = meter.CreateHistogram(
        "lockservice.commit.wait",
        "s",
        "Time from a unit's submission to its first sending",
        null,
        s_times
    );
    private readonly Histogram<double> _duration = meter.CreateHistogram(
        "lockservice.commit.duration",
        "s",
        "Time from a batch's first sending to its settlement",
        null,
        s_times
    );
    private readonly KeyValuePair<string, object?> _lane = new("lane", name);
    private readonly long[] _failures = new long[Enum.GetValues<UnitFailure>().Length];
    private long _resends;

    internal string Name => name;

    /// <summary>Units that wait for a batch.</summary>
    internal long Waiting => waiting.Count;

    internal long Resends => Interlocked.Read(ref _resends);

    internal long Failures(UnitFailure reason) => Interlocked.Read(ref _failures[(int)reason]);

    /// <summary>A batch is sent for the first time.</summary>
    internal void Sent(IReadOnlyCollection<PendingUnit> units, TimeProvider clock)
    {
        _units.Record(units.Count, _lane);
        if (_operations.Enabled)
        {
            _operations.Record(units.Sum(unit => unit.Unit.Operations.Count), _lane);
        }

        if (_wait.Enabled)
        {
            foreach (PendingUnit unit in units)
            {
                _wait.Record(clock.GetElapsedTime(unit.SubmittedAt).TotalSeconds, _lane);
            }
        }
    }

    /// <summary>A batch is sent again.</summary>
    internal void SentAgain() => Interlocked.Increment(ref _resends);

    /// <summary>A batch is settled.</summary>
    internal void Settled(TimeSpan duration) => _duration.Record(duration.TotalSeconds, _lane);

    /// <summary>A unit was not committed.</summary>
    internal void Failed(UnitFailure reason) => Interlocked.Increment(ref _failures[(int)reason]);
}

/// <summary>Why a unit was not committed, as far as its caller was told.</summary>
internal enum UnitFailure
{
    /// <summary>One of its operations was refused.</summary>
    Refused,

    /// <summary>It was not sent in time.</summary>
    Unavailable,

    /// <summary>Its outcome was open at its deadline.</summary>
    Unknown,
}
