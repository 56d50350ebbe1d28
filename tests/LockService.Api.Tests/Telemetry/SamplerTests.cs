using System.Diagnostics;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

[Collection(InProcessTracing.Name)]
public sealed class SamplerTests
{
    [Fact]
    public async Task Configured_sampler_overrides_the_sampling_decision_of_the_client()
    {
        await using OtlpReceiver receiver = await OtlpReceiver.StartAsync();
        string[] settings = [.. receiver.Environment, "OTEL_TRACES_SAMPLER=always_on"];
        await using InProcessService alwaysOn = await InProcessService.StartOnAsync("", settings);
        await alwaysOn.ReadyAsync();
        string trace = ActivityTraceId.CreateRandom().ToHexString();
        string parent = ActivitySpanId.CreateRandom().ToHexString();

        (await alwaysOn.Caller.PostAsync("/v1/counters/sampled/increment", null, ("traceparent", $"00-{trace}-{parent}-00"))).Expect(200);

        await Eventually.TrueAsync("the trace has arrived", () => receiver.Spans.Any(span => span.Trace == trace && span.Parent == parent));
    }
}
