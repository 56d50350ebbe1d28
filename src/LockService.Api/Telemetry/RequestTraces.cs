using System.Diagnostics;
using System.Globalization;
using LockService.Api.Problems;
using LockService.Api.Requests;

namespace LockService.Api.Telemetry;

/// <summary>
/// Begins the trace of a request, or goes on with its caller's. Which requests are recorded is decided here, before there is anything to record: the
/// framework's activities, which OpenTelemetry would choose from, cost every request a tenth of its time.
/// </summary>
/// <param name="next">Serves the request.</param>
/// <param name="configuration">Has the standard variables.</param>
internal sealed class RequestTraces(RequestDelegate next, IConfiguration configuration)
{
    internal const string Source = "LockService.Api";

    /// <summary>Values of <c>OTEL_TRACES_SAMPLER</c> begin with it if the caller's decision counts.</summary>
    private const string ParentBased = "parentbased_";

    private static readonly ActivitySource s_source = new(Source);

    private readonly bool _asksParent = SamplerOf(configuration).StartsWith(ParentBased, StringComparison.Ordinal);

    private readonly double _share = SamplerOf(configuration).Replace(ParentBased, "", StringComparison.Ordinal) switch
    {
        "always_on" => 1,
        "always_off" => 0,
        _ => double.TryParse(configuration["OTEL_TRACES_SAMPLER_ARG"], CultureInfo.InvariantCulture, out double share) ? share : 1,
    };

    public Task InvokeAsync(HttpContext context)
    {
        string? caller = context.Request.Headers.TraceParent;
        bool hasCaller = ActivityContext.TryParse(caller, context.Request.Headers.TraceState, isRemote: true, out ActivityContext parent);
        bool isRecorded =
            hasCaller && _asksParent ? parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded) : Random.Shared.NextDouble() < _share;
        return isRecorded ? RecordAsync(context, parent) : next(context);
    }

    private async Task RecordAsync(HttpContext context, ActivityContext parent)
    {
        // Without a route there is no path: it may have a lease id anywhere.
        string? route = (context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText;
        string method = context.Request.Method;
        using Activity? request = s_source.StartActivity(route is null ? method : $"{method} {route}", ActivityKind.Server, parent);
        request
            ?.SetTag("http.request.method", method)
            .SetTag("http.route", route)
            .SetTag("url.scheme", context.Request.Scheme)
            .SetTag("url.path", route is null ? null : LoggedPath.Of(context))
            .SetTag("client.address", CallerAddress.Of(context))
            .SetTag("server.address", context.Request.Host.Host)
            .SetTag("server.port", context.Request.Host.Port);
        await next(context);
        int status = context.Response.StatusCode;
        request?.SetTag("http.response.status_code", status);
        if (status >= StatusCodes.Status500InternalServerError)
        {
            request?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", status.ToString(CultureInfo.InvariantCulture));
        }
    }

    private static string SamplerOf(IConfiguration configuration) => configuration["OTEL_TRACES_SAMPLER"] ?? "";
}
