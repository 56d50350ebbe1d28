using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

/// <summary>The <c>OTEL_</c> variables behave as OpenTelemetry specifies, and a mistake in one never keeps the service from starting.</summary>
[Trait("Category", "Integration")]
public sealed class TelemetryVariablesTests
{
    [Fact]
    public async Task Empty_variable_is_unset_and_a_timeout_of_zero_is_no_limit()
    {
        await using OtlpReceiver receiver = await OtlpReceiver.StartAsync();
        string[] settings =
        [
            "OTEL_TRACES_SAMPLER=",
            "OTEL_TRACES_SAMPLER_ARG=",
            "OTEL_EXPORTER_OTLP_TIMEOUT=0",
            "OTEL_BSP_EXPORT_TIMEOUT=0",
        ];

        await using ServiceProcess service = await StartAsync([.. receiver.Environment, .. settings]);
        await service.ReadyAsync();
        var caller = new Caller(service.Http);
        (string unsampled, string sampled) = (new('1', 32), new('2', 32));
        (await caller.GetAsync("/v1/status", ("traceparent", $"00-{unsampled}-1111111111111111-00"))).Expect(200);
        (await caller.GetAsync("/v1/status", ("traceparent", $"00-{sampled}-1111111111111111-01"))).Expect(200);

        await Eventually.TrueAsync("the sampled trace is exported", () => receiver.Spans.Any(span => span.Trace == sampled));
        Assert.DoesNotContain(receiver.Spans, span => span.Trace == unsampled);
        Assert.DoesNotContain("OTEL_", service.Log, StringComparison.Ordinal);
        Assert.Contains("lockservice/0.", receiver.UserAgent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bad_value_is_ignored_with_a_warning_that_names_the_variable_but_no_secret()
    {
        await using OtlpReceiver receiver = await OtlpReceiver.StartAsync();
        string[] settings =
        [
            "OTEL_EXPORTER_OTLP_HEADERS=Authorization: Bearer hush",
            "OTEL_EXPORTER_OTLP_LOGS_HEADERS=Authorization: Basic hush==",
            "OTEL_EXPORTER_OTLP_TRACES_HEADERS=a=hush,a=hush",
            "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT=collector:4317",
            "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL=http/json",
            "OTEL_METRIC_EXPORT_TIMEOUT=-5",
            "OTEL_EXPORTER_OTLP_TIMEOUT=-5",
            "OTEL_EXPORTER_OTLP_TRACES_TIMEOUT=5000",
            "OTEL_EXPORTER_OTLP_METRICS_TIMEOUT=5000",
            "OTEL_EXPORTER_OTLP_LOGS_TIMEOUT=5000",
            "OTEL_TRACES_SAMPLER=never",
            "OTEL_TRACES_SAMPLER_ARG=5%",
            "OTEL_BSP_MAX_QUEUE_SIZE=0",
        ];

        await using ServiceProcess service = await StartAsync([.. receiver.Environment, .. settings, "OTEL_BLRP_MAX_QUEUE_SIZE=100"]);

        await Eventually.TrueAsync("logs are exported", () => receiver.Has("/v1/logs", "Now listening"));
        Assert.All(settings, setting => Assert.Contains($"{setting.Split('=')[0]} is ignored", service.Log, StringComparison.Ordinal));
        Assert.Contains("Set OTEL_EXPORTER_OTLP_TIMEOUT", service.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", service.Log, StringComparison.Ordinal);
    }

    private static Task<ServiceProcess> StartAsync(string[] environment) =>
        ServiceProcess.StartPatientAsync("", environment, ["--LockService:Store=memory"]);
}
