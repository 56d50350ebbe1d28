using System.Diagnostics.Metrics;
using LockService.Api.Access;
using LockService.Api.Hosting;
using LockService.Api.Requests;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace LockService.Api.Telemetry;

/// <summary>
/// Has OpenTelemetry collect what the service measures. Metrics are always there for Prometheus. Metrics, traces and logs are sent by OTLP if one of the
/// standard variables says where to: a trace that nobody reads costs nothing.
/// </summary>
internal static class TelemetrySetup
{
    private const string Disabled = "OTEL_SDK_DISABLED";

    private static readonly string[] s_endpoints =
    [
        "OTEL_EXPORTER_OTLP_ENDPOINT",
        "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT",
        "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT",
        "OTEL_EXPORTER_OTLP_LOGS_ENDPOINT",
    ];

    /// <summary>The recipes, the client of ZooKeeper, the server, and the runtime.</summary>
    private static readonly string[] s_meters =
    [
        "LockService.Recipes",
        "LockService.ZooKeeper",
        RequestMetrics.MeterName,
        "Microsoft.AspNetCore.Server.Kestrel",
        "System.Runtime",
    ];

    private static readonly string[] s_sources = [RequestTraces.Source, "LockService.Recipes", "LockService.ZooKeeper"];

    internal static void AddTelemetry(this WebApplicationBuilder builder)
    {
        if (IsDisabled(builder.Configuration))
        {
            return;
        }

        OpenTelemetryBuilder telemetry = builder
            .Services.AddOpenTelemetry()
            // What the variables say counts more.
            .ConfigureResource(resource =>
                resource
                    .AddService("lockservice", serviceVersion: typeof(TelemetrySetup).Assembly.GetName().Version!.ToString(3))
                    .AddEnvironmentVariableDetector()
            )
            .WithMetrics(metrics => metrics.AddMeter(s_meters).AddView(ViewOf).AddPrometheusExporter());
        if (Array.Exists(s_endpoints, name => !string.IsNullOrEmpty(builder.Configuration[name])))
        {
            telemetry.WithTracing(tracing => tracing.AddSource(s_sources).SetSampler<AlwaysOnSampler>()).UseOtlpExporter();
            builder.Services.Configure<OpenTelemetryLoggerOptions>(logs => logs.IncludeFormattedMessage = true);
            builder.HidePaths<OpenTelemetryLoggerProvider>();
        }
    }

    /// <summary>Traces requests, if somebody reads that. Comes behind routing, since the route is in the name, and before what answers.</summary>
    internal static void UseTraces(this WebApplication app)
    {
        if (app.Services.GetService<TracerProvider>() is not null)
        {
            app.UseMiddleware<RequestTraces>();
        }
    }

    /// <summary>Serves the metrics as Prometheus reads them.</summary>
    internal static void MapMetrics(this WebApplication app)
    {
        if (!IsDisabled(app.Configuration))
        {
            app.MapPrometheusScrapingEndpoint("/metrics").WithPermission(RouteAccess.Service, Verb.Read, PublicArea.Metrics);
        }
    }

    private static bool IsDisabled(IConfiguration configuration) =>
        string.Equals(configuration[Disabled], "true", StringComparison.OrdinalIgnoreCase);

    /// <summary>What has a name that Prometheus takes.</summary>
    private static MetricStreamConfiguration? ViewOf(Instrument instrument) =>
        instrument.Name switch
        {
            // Prometheus keeps this ending for histograms.
            var name when name.EndsWith(".count", StringComparison.Ordinal) => MetricStreamConfiguration.Drop,
            _ => null,
        };
}
