using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace LockService.Client.Leasing;

/// <summary>The client's spans and instruments, which docs/guides/dotnet-client.md lists. Only spans carry resource names.</summary>
internal static class ClientTelemetry
{
    internal const string SourceName = "LockService.Client";

    /// <summary>The kind of resource, as in the API's paths: <c>locks</c>, <c>elections</c>, <c>queues</c> and so on.</summary>
    internal const string KindTag = "lockservice.kind";

    internal const string NameTag = "lockservice.name";
    private const string OutcomeTag = "lockservice.outcome";

    private static readonly ActivitySource s_source = new(SourceName);
    private static readonly Meter s_meter = new(SourceName);

    private static readonly InstrumentAdvice<double> s_seconds = new()
    {
        HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 1800, 3600],
    };

    private static readonly Histogram<double> s_wait = s_meter.CreateHistogram(
        "lockservice.client.wait.duration",
        "s",
        "The time from requesting a lease to the result, including retries.",
        tags: null,
        s_seconds
    );

    private static readonly Histogram<double> s_hold = s_meter.CreateHistogram(
        "lockservice.client.hold.duration",
        "s",
        "The time from receiving a lease to releasing or losing it.",
        tags: null,
        s_seconds
    );

    private static readonly Counter<long> s_lost = s_meter.CreateCounter<long>(
        "lockservice.client.leases.lost",
        "{lease}",
        "The leases that were revoked or could not be renewed in time."
    );

    /// <summary>Returns the kind of resource in a path such as <c>/v1/locks/report/acquire</c>.</summary>
    internal static string KindOf(string path) => path.Split('/')[2];

    /// <summary>Returns the resource's name in such a path.</summary>
    internal static string NameOf(string path) => Uri.UnescapeDataString(path.Split('/')[3]);

    /// <summary>Starts a span named after the operation and the kind of resource, such as <c>acquire locks</c>.</summary>
    internal static Activity? Start(string operation, string path, ActivityKind kind, string? linkedTraceParent = null)
    {
        if (!s_source.HasListeners())
        {
            return null;
        }

        ActivityLink[] links = ActivityContext.TryParse(linkedTraceParent, null, isRemote: true, out ActivityContext linked)
            ? [new(linked)]
            : [];
        return s_source
            .StartActivity(kind, links: links, name: $"{operation} {KindOf(path)}")
            ?.SetTag(KindTag, KindOf(path))
            .SetTag(NameTag, NameOf(path));
    }

    internal static void RecordWait(Activity? span, string kind, TimeSpan time, string outcome)
    {
        span?.SetTag(OutcomeTag, outcome);
        s_wait.Record(time.TotalSeconds, new(KindTag, kind), new(OutcomeTag, outcome));
    }

    internal static void RecordHold(string kind, TimeSpan time, bool isLost)
    {
        s_hold.Record(time.TotalSeconds, new(KindTag, kind), new(OutcomeTag, isLost ? "lost" : "released"));
        if (isLost)
        {
            s_lost.Add(1, new KeyValuePair<string, object?>(KindTag, kind));
        }
    }
}
