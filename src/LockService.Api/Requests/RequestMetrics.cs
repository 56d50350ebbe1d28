using System.Diagnostics.Metrics;

namespace LockService.Api.Requests;

/// <summary>Measures how long requests take, under the name that OpenTelemetry has for it. The framework can do that, too, but takes several times as long.</summary>
internal static class RequestMetrics
{
    internal const string MeterName = "LockService.Api";

    private static readonly Histogram<double> s_duration = new Meter(MeterName).CreateHistogram(
        "http.server.request.duration",
        "s",
        "Time from a request to its answer, by method, route and status",
        null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 2.5, 10] }
    );

    /// <summary>Callers may invent others, and must not fill the memory with them.</summary>
    private static readonly HashSet<string> s_methods = ["GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PATCH", "LOCK", "UNLOCK"];

    private static readonly object[] s_statuses = [.. Enumerable.Range(0, 600).Select(status => (object)status)];

    /// <summary>A request begins.</summary>
    /// <returns>When, as a timestamp of the system's clock; 0 if nobody wants to know.</returns>
    internal static long Begin() => s_duration.Enabled ? TimeProvider.System.GetTimestamp() : 0;

    /// <summary>A request has its answer.</summary>
    internal static void End(HttpContext context, long begun)
    {
        if (begun != 0)
        {
            string method = context.Request.Method;
            s_duration.Record(
                TimeProvider.System.GetElapsedTime(begun).TotalSeconds,
                new("http.request.method", s_methods.Contains(method) ? method : "_OTHER"),
                new("http.route", (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText ?? ""),
                new("http.response.status_code", s_statuses[context.Response.StatusCode % s_statuses.Length])
            );
        }
    }
}
