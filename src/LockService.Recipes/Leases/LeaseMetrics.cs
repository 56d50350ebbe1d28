using System.Diagnostics.Metrics;
using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Telemetry;

namespace LockService.Recipes.Leases;

/// <summary>The metrics of leases: wait time, hold time, rejections and the reasons for which leases end. Thread-safe.</summary>
/// <remarks>
/// A time series for each resource name would be too many. So series are tagged by kind, and only the configured names
/// (<see cref="NameLabels"/>) get a name tag.
/// </remarks>
internal sealed class LeaseMetrics
{
    private static readonly LeaseEventType[] s_ends = [LeaseEventType.Released, LeaseEventType.Expired, LeaseEventType.Revoked];

    private readonly string _root;
    private readonly Histogram<double> _waited;
    private readonly Histogram<double> _held;
    private readonly Dictionary<string, KindCounts> _kinds;

    public LeaseMetrics(Meter meter, CoordinationOptions options)
    {
        _root = options.Root;
        _kinds = LeaseKind.All.ToDictionary(kind => kind.Folder, kind => new KindCounts(kind, new NameLabels(options, kind.Folder)));
        KindCounts[] series = [.. _kinds.Values.SelectMany(kind => kind.Named.Values.Prepend(kind))];

        // The buckets range from the duration of one transaction to several minutes of waiting.
        _waited = meter.CreateHistogram(
            "lockservice.leases.wait",
            "s",
            "Time from an acquire request to its grant, by kind",
            null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.005, 0.02, 0.1, 0.5, 1, 5, 15, 60, 300] }
        );
        _held = meter.CreateHistogram(
            "lockservice.leases.hold",
            "s",
            "Hold time of the leases that this instance tracked and ended, by kind",
            null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.01, 0.1, 1, 10, 30, 60, 300, 1_800, 7_200] }
        );

        meter.CreateObservableGauge(
            "lockservice.leases.blocking",
            () => series.Select(MeasureBlocking),
            "s",
            "The longest time for which a current holder has kept other clients out, by kind"
        );

        // These counters are observable, so that each series is exported as 0 from the start. An ordinary counter's series first appears
        // with the value 1, and an alert on its rate would miss that first event.
        meter.CreateObservableCounter(
            "lockservice.leases.rejected",
            () => series.Select(kind => kind.MeasureRejected()),
            "{request}",
            "Acquire requests that were rejected or timed out, by kind"
        );
        meter.CreateObservableCounter(
            "lockservice.leases.ended",
            () => series.SelectMany(kind => s_ends.Select(kind.MeasureEnded)),
            "{lease}",
            "Leases that this instance ended, by kind and reason: released, expired, revoked"
        );
        meter.CreateObservableCounter(
            "lockservice.leases.repaired",
            () => _kinds.Values.Select(kind => kind.MeasureRepaired()),
            "{znode}",
            "Lost lease znodes that this instance replaced, by kind"
        );
    }

    /// <summary>The holders that have kept other clients out, as of the last sweep.</summary>
    internal BlockingHolder[] Blocking { private get; set; } = [];

    /// <summary>Records a finished acquire request.</summary>
    /// <param name="result">The result; null if the request failed or was cancelled.</param>
    /// <param name="waited">The duration of the request.</param>
    internal void RecordAcquire(LeaseRequest request, AcquireResult? result, TimeSpan waited)
    {
        if (result is AcquireResult.Granted)
        {
            RecordGrant(request.Resource.Path, waited);
        }
        else if (result is AcquireResult.Held or AcquireResult.LimitConflict)
        {
            Interlocked.Increment(ref KindOf(request.Resource.Path).Rejected);
        }
    }

    /// <summary>Records a grant on the resource with the given path.</summary>
    internal void RecordGrant(string directory, TimeSpan waited) => _waited.Record(waited.TotalSeconds, KindOf(directory).Tags);

    /// <summary>Records the end of a lease.</summary>
    /// <param name="resource">The resource's path.</param>
    /// <param name="removal">How the lease ended.</param>
    /// <param name="held">How long it was held; null if this instance did not track it.</param>
    internal void RecordEnd(string resource, HolderRemoval removal, TimeSpan? held)
    {
        KindCounts kind = KindOf(resource);
        Interlocked.Increment(ref kind.Ended[(int)(removal.Reason ?? LeaseEventType.Released)]);
        if (held is { } time)
        {
            _held.Record(time.TotalSeconds, kind.Tags);
        }
    }

    /// <summary>Records that lost znodes of the resource with the given path were replaced.</summary>
    internal void RecordRepair(string resource, int count) =>
        Interlocked.Add(ref _kinds[LeaseResource.NameOf(LeaseResource.ParentOf(resource))].Repaired, count);

    private Measurement<double> MeasureBlocking(KindCounts series)
    {
        IEnumerable<BlockingHolder> holders = Blocking.Where(holder => _kinds[holder.Kind].Of(ResourceName.ToNode(holder.Name)) == series);
        return new(holders.Select(holder => holder.Blocking.TotalSeconds).Append(0).Max(), series.Tags);
    }

    /// <summary>Selects the series for a path of the form <c>root/folder/name</c>.</summary>
    private KindCounts KindOf(string directory)
    {
        ReadOnlySpan<char> path = directory.AsSpan(_root.Length + 1);
        int slash = path.IndexOf('/');
        return _kinds.GetAlternateLookup<ReadOnlySpan<char>>()[path[..slash]].Of(path[(slash + 1)..]);
    }

    /// <summary>The counters of one kind, or of its resources with one name label.</summary>
    private sealed class KindCounts(LeaseKind kind, NameLabels labels, string? label = null)
    {
        internal long Rejected;

        internal long Repaired;

        /// <summary>Indexed by <see cref="LeaseEventType"/>.</summary>
        internal readonly long[] Ended = new long[Enum.GetValues<LeaseEventType>().Length];

        internal KeyValuePair<string, object?>[] Tags { get; } =
            label is null ? [new("kind", kind.Folder)] : [new("kind", kind.Folder), new(NameLabels.Tag, label)];

        internal Dictionary<string, KindCounts> Named { get; } =
            label is null ? labels.All.ToDictionary(value => value, value => new KindCounts(kind, labels, value)) : [];

        internal KindCounts Of(ReadOnlySpan<char> node) =>
            Named.Count > 0 && labels.Find(ResourceName.OfNode(node.ToString())) is { } found ? Named[found] : this;

        internal Measurement<long> MeasureRejected() => new(Interlocked.Read(ref Rejected), Tags);

        internal Measurement<long> MeasureRepaired() => new(Interlocked.Read(ref Repaired), Tags);

        internal Measurement<long> MeasureEnded(LeaseEventType reason) =>
            new(Interlocked.Read(ref Ended[(int)reason]), [.. Tags, new("reason", reason.ToString().ToLowerInvariant())]);
    }
}
