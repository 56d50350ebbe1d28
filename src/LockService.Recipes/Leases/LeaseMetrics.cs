using System.Diagnostics.Metrics;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>
/// What operators see of leases: how long callers wait for them, how many are refused, how long they are held and how they end. All is told by kind, as in
/// routes. Names are tags only as <see cref="NameLabels"/> allows: the busiest are in <see cref="Hot"/>.
/// </summary>
internal sealed class LeaseMetrics
{
    private static readonly LockEventType[] s_ends = [LockEventType.Released, LockEventType.Expired, LockEventType.Broken];

    private readonly string _root;
    private readonly Histogram<double> _waited;
    private readonly Histogram<double> _held;
    private readonly Dictionary<string, KindCounts> _kinds;

    internal LeaseMetrics(Meter meter, CoordinationOptions options, TimeProvider clock)
    {
        _root = options.Root;
        _kinds = LeaseKind.All.ToDictionary(kind => kind.Folder, kind => new KindCounts(kind, new NameLabels(options, kind.Folder)));
        KindCounts[] series = [.. _kinds.Values.SelectMany(kind => kind.Named.Values.Prepend(kind))];
        Hot = new HotMinutes(clock);

        // From what takes a transaction to what takes as long as anybody may wait.
        _waited = meter.CreateHistogram(
            "lockservice.leases.wait",
            "s",
            "Time from a request to the lease that it got, by kind; the count is that of grants",
            null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.005, 0.02, 0.1, 0.5, 1, 5, 15, 60, 300] }
        );
        _held = meter.CreateHistogram(
            "lockservice.leases.hold",
            "s",
            "How long leases were held that ended through this instance, by kind, if it knew them before",
            null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.01, 0.1, 1, 10, 30, 60, 300, 1_800, 7_200] }
        );

        // These are there with 0 from the beginning: an alert sees the first event only if there was a value before it.
        meter.CreateObservableCounter(
            "lockservice.leases.refused",
            () => series.Select(kind => kind.MeasureRefused()),
            "{request}",
            "Requests for a lease that did not get it in time, by kind"
        );
        meter.CreateObservableCounter(
            "lockservice.leases.ended",
            () => series.SelectMany(kind => s_ends.Select(kind.MeasureEnded)),
            "{lease}",
            "Leases that ended through this instance, by kind and reason: released, expired, broken"
        );
    }

    /// <summary>What was used most lately.</summary>
    internal HotMinutes Hot { get; }

    /// <summary>A request for a lease has its answer, or its caller has left.</summary>
    /// <param name="request">What it was for.</param>
    /// <param name="result">The answer; null if there was none.</param>
    /// <param name="waited">How long that took.</param>
    /// <param name="hasQueued">Whether it waited in a queue.</param>
    internal void Answered(LeaseRequest request, AcquireResult? result, TimeSpan waited, bool hasQueued)
    {
        bool isGranted = result is AcquireResult.Granted;
        bool isRefused = result is AcquireResult.Held or AcquireResult.Misfit;
        if (isGranted)
        {
            Granted(request.Resources[0].Path, waited);
        }
        else if (isRefused)
        {
            Interlocked.Increment(ref KindOf(request.Resources[0].Path).Refused);
        }

        var usage = new HotUsage(
            isGranted ? 1 : 0,
            isRefused ? 1 : 0,
            hasQueued ? 1 : 0,
            hasQueued ? waited : TimeSpan.Zero,
            TimeSpan.Zero
        );
        foreach (LeaseResource resource in request.Resources)
        {
            Hot.Add(resource.Path, usage);
        }
    }

    /// <summary>A lease was granted on what is in this directory.</summary>
    internal void Granted(string directory, TimeSpan waited) => _waited.Record(waited.TotalSeconds, KindOf(directory).Tags);

    /// <summary>A lease has ended.</summary>
    /// <param name="resource">What it was on.</param>
    /// <param name="ending">Why, and whether another of its resources stands for it.</param>
    /// <param name="held">How long it was held; null if that is not known here.</param>
    internal void Ended(string resource, Ending ending, TimeSpan? held)
    {
        KindCounts kind = KindOf(resource);
        if (!ending.IsSecondary)
        {
            Interlocked.Increment(ref kind.Ended[(int)(ending.Reason ?? LockEventType.Released)]);
        }

        if (held is not { } time)
        {
            return;
        }

        if (!ending.IsSecondary)
        {
            _held.Record(time.TotalSeconds, kind.Tags);
        }

        if (kind.IsRanked)
        {
            Hot.Add(resource, new HotUsage { Held = WithinWindow(time) });
        }
    }

    /// <summary>Whether what is in this directory can be hot. Groups cannot: their members do not contend, and stay.</summary>
    internal bool IsRanked(string directory) => KindOf(directory).IsRanked;

    /// <summary>As much of a time as can lie in the window of what is hot.</summary>
    internal static TimeSpan WithinWindow(TimeSpan time) => time < HotResources.Window ? time : HotResources.Window;

    /// <summary>The kind is the folder below the root.</summary>
    private KindCounts KindOf(string directory)
    {
        ReadOnlySpan<char> path = directory.AsSpan(_root.Length + 1);
        int slash = path.IndexOf('/');
        return _kinds.GetAlternateLookup<ReadOnlySpan<char>>()[path[..slash]].Of(path[(slash + 1)..]);
    }

    /// <summary>What is counted of one kind, or of those of its resources that have one label.</summary>
    private sealed class KindCounts(LeaseKind kind, NameLabels labels, string? label = null)
    {
        /// <summary>Requests that were refused.</summary>
        internal long Refused;

        /// <summary>Leases that ended, by <see cref="LockEventType"/>.</summary>
        internal readonly long[] Ended = new long[Enum.GetValues<LockEventType>().Length];

        internal bool IsRanked => kind != LeaseKind.Group;

        internal KeyValuePair<string, object?>[] Tags { get; } =
            label is null ? [new("kind", kind.Folder)] : [new("kind", kind.Folder), new(NameLabels.Tag, label)];

        internal Dictionary<string, KindCounts> Named { get; } =
            label is null ? labels.All.ToDictionary(one => one, one => new KindCounts(kind, labels, one)) : [];

        internal KindCounts Of(ReadOnlySpan<char> node) =>
            Named.Count > 0 && labels.Find(ResourceName.OfNode(node.ToString())) is { } found ? Named[found] : this;

        internal Measurement<long> MeasureRefused() => new(Interlocked.Read(ref Refused), Tags);

        internal Measurement<long> MeasureEnded(LockEventType reason) =>
            new(Interlocked.Read(ref Ended[(int)reason]), [.. Tags, new("reason", reason.ToString().ToLowerInvariant())]);
    }
}
