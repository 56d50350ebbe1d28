using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

/// <summary>W3C baggage is not exported with spans, so these tests host the service in process and inspect the running request.</summary>
[Collection(InProcessTracing.Name)]
public sealed class BaggageTests
{
    [Fact]
    public async Task Baggage_header_is_available_while_the_request_is_processed()
    {
        var probe = new BaggageProbe();
        await using OtlpReceiver receiver = await OtlpReceiver.StartAsync();
        await using InProcessService service = await InProcessService.StartOnAsync(
            "",
            receiver.Environment,
            secure: null,
            configure: services => services.AddSingleton<IStartupFilter>(probe)
        );
        await service.ReadyAsync();
        string traceParent = $"00-{ActivityTraceId.CreateRandom().ToHexString()}-{ActivitySpanId.CreateRandom().ToHexString()}-01";
        (string, string)[] headers = [("traceparent", traceParent), ("baggage", "region=eu,tenant=acme")];

        (await service.Caller.PostAsync("/v1/counters/baggage/increment", null, headers)).Expect(200);

        Assert.Equal("acme", probe.TenantInBaggage);
        Assert.Equal("acme", probe.TenantInActivity);
    }

    /// <summary>Adds a middleware that records the baggage entry <c>tenant</c> of a POST request.</summary>
    private sealed class BaggageProbe : IStartupFilter
    {
        /// <summary>The entry in OpenTelemetry's current baggage, which its ASP.NET Core instrumentation sets.</summary>
        internal string? TenantInBaggage { get; private set; }

        /// <summary>The entry in the request's activity, which ASP.NET Core itself sets.</summary>
        internal string? TenantInActivity { get; private set; }

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(RecordAsync));

        private Task RecordAsync(HttpContext context, RequestDelegate next)
        {
            if (HttpMethods.IsPost(context.Request.Method))
            {
                TenantInBaggage = Baggage.Current.GetBaggage("tenant");
                TenantInActivity = Activity.Current?.GetBaggageItem("tenant");
            }

            return next(context);
        }
    }
}

/// <summary>Tracing listens to the activity sources of the whole process, so these tests must not run alongside other tests.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class InProcessTracing
{
    public const string Name = "in-process tracing";
}
