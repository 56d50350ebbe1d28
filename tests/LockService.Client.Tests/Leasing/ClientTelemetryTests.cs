using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Reflection;
using LockService.Client.Leasing;
using LockService.Testing;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Xunit;

namespace LockService.Client.Tests.Leasing;

/// <summary>The client's spans and metrics. Its instruments are static, so these tests run alone.</summary>
[Trait("Category", "Integration")]
[Collection(nameof(ClientTelemetryTests))]
[CollectionDefinition(nameof(ClientTelemetryTests), DisableParallelization = true)]
public sealed class ClientTelemetryTests(TestHost.LockServiceTestHost host) : IClassFixture<TestHost.LockServiceTestHost>
{
    [Fact]
    public async Task Waits_holds_and_losses_are_measured_once_each_and_documented()
    {
        using var waits = new MetricCollector<double>(null, LockServiceClient.TelemetryName, "lockservice.client.wait.duration");
        using var holds = new MetricCollector<double>(null, LockServiceClient.TelemetryName, "lockservice.client.hold.duration");
        using var losses = new MetricCollector<long>(null, LockServiceClient.TelemetryName, "lockservice.client.leases.lost");

        await using (LockServiceClient client = host.CreateClient())
        {
            var one = new PermitOptions { Limit = 1 };
            await using (await client.Semaphores.AcquireAsync("s", one))
            {
                Assert.Null(await client.Semaphores.TryAcquireAsync("s", one));
            }

            await using LeadershipHandle leadership = await client.Elections.CampaignAsync("e");
            await client.Elections.DeposeAsync("e", force: true);
            await Assert.ThrowsAsync<LeaseLostException>(() => leadership.ProclaimAsync(new("1"u8.ToArray())));
            await Eventually.TrueAsync("the loss is counted", () => TagsOf(losses).Any());
        }

        Assert.Equal(["semaphores granted", "semaphores timeout", "elections granted"], TagsOf(waits));
        Assert.Equal(["semaphores released", "elections lost"], TagsOf(holds));
        Assert.Equal(["elections"], TagsOf(losses));
        string guide = await File.ReadAllTextAsync(Repository.File("docs/guides/dotnet-client.md"));
        FieldInfo[] fields = typeof(ClientTelemetry).GetFields(BindingFlags.Static | BindingFlags.NonPublic);
        Instrument[] instruments = [.. fields.Select(field => field.GetValue(null)).OfType<Instrument>()];
        Assert.NotEmpty(instruments);
        Assert.All(instruments, instrument => Assert.Contains($"`{instrument.Name}`", guide, StringComparison.Ordinal));

        // Leases that earlier tests have left behind can expire at any time, but they are of other kinds.
        static IEnumerable<string> TagsOf<T>(MetricCollector<T> collector)
            where T : struct =>
            collector
                .GetMeasurementSnapshot()
                .Select(measurement => measurement.Tags.Values)
                .Where(tags => tags.First() is "semaphores" or "elections")
                .Select(tags => string.Join(' ', tags));
    }

    [Fact]
    public async Task Acquire_and_message_handler_have_spans_and_the_handler_links_to_the_enqueue()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == LockServiceClient.TelemetryName,
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using LockServiceClient client = host.CreateClient();
        using var stop = new CancellationTokenSource();
        using Activity producer = new Activity("checkout").Start();
        await client.Queues.EnqueueAsync("mail", 1);
        producer.Stop();
        string? traceParent = null;

        await client.Queues.ConsumeAsync(
            "mail",
            async (message, _) =>
            {
                traceParent = message.TraceParent;
                await using LockHandle held = await client.Locks.AcquireAsync("shop/report", null, CancellationToken.None);
                await stop.CancelAsync();
                throw new InvalidOperationException("No paper.");
            },
            null,
            stop.Token
        );

        Assert.Equal(["acquire locks", "process queues"], spans.Select(span => span.DisplayName));
        (Activity acquire, Activity process) = (spans.First(), spans.Last());
        Assert.Equal("shop/report", acquire.GetTagItem("lockservice.name"));
        Assert.Equal(process.Id, acquire.ParentId);
        Assert.Equal("No paper.", process.StatusDescription);
        Assert.Equal("mail", process.GetTagItem("messaging.destination.name"));
        Assert.Equal(producer.TraceId, Assert.Single(process.Links).Context.TraceId);
        Assert.Contains(producer.TraceId.ToString(), traceParent, StringComparison.Ordinal);
    }
}
