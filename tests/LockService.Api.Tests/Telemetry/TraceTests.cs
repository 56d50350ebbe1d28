using System.Diagnostics;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

/// <summary>The spans that a collector receives for a traced request.</summary>
[Collection(SharedMeasuredService.Name)]
[Trait("Category", "BothBuilds")]
public sealed class TraceTests(MeasuredService service)
{
    [Theory]
    [InlineData("/v1/locks/{name}/acquire", "acquire", "round", "change", "transaction", "Multi")]
    [InlineData("/v1/counters/{name}/increment", "round", "change", "transaction", "Multi")]
    public async Task Trace_spans_the_request_from_the_client_to_ZooKeeper(string route, params string[] parts)
    {
        string trace = ActivityTraceId.CreateRandom().ToHexString();
        string caller = ActivitySpanId.CreateRandom().ToHexString();

        (
            await service.Caller.PostAsync(
                route.Replace("{name}", trace, StringComparison.Ordinal),
                null,
                ("traceparent", $"00-{trace}-{caller}-01")
            )
        ).Expect(200);

        var path = new List<Span>();
        await Eventually.TrueAsync("the trace has arrived", () =>
        {
            path.Clear();
            Span[] spans = [.. service.Receiver.Spans.Where(span => span.Trace == trace)];

            // A linearizable read before the write sends a multi too, but not as part of a transaction.
            HashSet<string> transactions = [.. spans.Where(span => span.Name == "transaction").Select(span => span.Id)];
            for (
                Span? next = spans.FirstOrDefault(span => span.Name == parts[^1] && transactions.Contains(span.Parent));
                next is not null;
                next = spans.FirstOrDefault(span => span.Id == path[0].Parent)
            )
            {
                path.Insert(0, next);
            }

            return path.Count > 0 && path[0].Parent == caller;
        });
        Assert.Equal([$"POST {route}", .. parts], path.Select(span => span.Name));
        Span change = path.Single(span => span.Name == "change");
        Span transaction = path.Single(span => span.Name == "transaction");
        Assert.Contains(transaction.Id, change.Links);
        Assert.Contains(change.Id, transaction.Links);
    }

    [Fact]
    public async Task Slow_acquire_has_spans_for_the_lock_wait_the_internal_queues_and_ZooKeeper()
    {
        string trace = ActivityTraceId.CreateRandom().ToHexString();
        string leaseId = (await service.Caller.PostAsync("/v1/locks/slow/acquire", """{"ttlMs":600000}""")).Expect(200).Text("leaseId");
        Task<Response> slow = service.Caller.PostAsync(
            "/v1/locks/slow/acquire",
            """{"waitMs":120000}""",
            ("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom().ToHexString()}-01")
        );

        await Eventually.TrueAsync("the waiter has joined the queue", () => Has("change", "queued") && Has("transaction", "Multi"));
        Assert.DoesNotContain(service.Receiver.Spans, span => span.Trace == trace && span.Name == "wait for holder");
        (await service.Caller.PostAsync("/v1/locks/slow/release", $$"""{"leaseId":"{{leaseId}}"}""")).Expect(204);
        (await slow).Expect(200);

        await Eventually.TrueAsync("the wait has ended", () => Has("acquire", "wait for holder") && Has("acquire", "queued"));
        Assert.True(service.Receiver.Has("/v1/traces", "db.system.name"));

        bool Has(string parent, string name) =>
            service.Receiver.Spans is var spans
            && spans.Any(span =>
                span.Trace == trace && span.Name == name && spans.Any(above => above.Id == span.Parent && above.Name == parent)
            );
    }

    [Fact]
    public async Task Request_that_the_client_did_not_sample_is_not_recorded()
    {
        string skipped = ActivityTraceId.CreateRandom().ToHexString();
        string sampled = ActivityTraceId.CreateRandom().ToHexString();
        string parent = ActivitySpanId.CreateRandom().ToHexString();

        (await service.Caller.PostAsync("/v1/counters/sampled/increment", null, ("traceparent", $"00-{skipped}-{parent}-00"))).Expect(200);
        (await service.Caller.PostAsync("/v1/counters/sampled/increment", null, ("traceparent", $"00-{sampled}-{parent}-01"))).Expect(200);

        await Eventually.TrueAsync("the later request has arrived", () =>
            service.Receiver.Spans.Any(span => span.Trace == sampled && span.Parent == parent)
        );
        Assert.DoesNotContain(service.Receiver.Spans, span => span.Trace == skipped);
    }

    [Fact]
    public async Task No_lease_id_or_key_is_exported()
    {
        string trace = ActivityTraceId.CreateRandom().ToHexString();
        (string, string) header = ("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom().ToHexString()}-01");
        string lease = (await service.Caller.PostAsync("/v1/locks/secret/acquire", null, header)).Expect(200).Text("leaseId");
        (await service.Caller.GetAsync($"/v1/leases/{lease}", header)).Expect(200);
        (await service.Caller.GetAsync($"/v1/leases/{lease}/nowhere", header)).Expect(404);
        (await service.Caller.SendAsync(HttpMethod.Put, $"/v1/leases/{lease}", null, header)).Expect(405);
        (await service.Caller.GetAsync($"/v1/locks/secret?{lease}", header)).Expect(400);
        (await service.Caller.GetAsync("/v1/status", header, ("Authorization", $"Bearer {lease}"))).Expect(200);
        (await service.Caller.PostAsync("/v1/locks/secret/release", $$"""{"leaseId":"{{lease}}"}""", header)).Expect(204);

        await Eventually.TrueAsync("all seven requests have arrived", () =>
            service.Receiver.Spans.Count(span => span.Trace == trace && span.Name.Split(' ')[0] is "GET" or "POST" or "PUT") >= 7
        );

        Assert.True(service.Receiver.Has("/v1/traces", "/v1/locks/secret/acquire"), "A path without a secret is recorded.");
        await Eventually.TrueAsync("the requests are in the metrics", () => service.Receiver.Has("/v1/metrics", "/v1/leases/{leaseId}"));
        LeaseSecret.AssertAbsent(lease, (await service.Caller.GetAsync("/metrics")).Body);

        foreach (string signal in new[] { "/v1/traces", "/v1/metrics", "/v1/logs" })
        {
            await Eventually.TrueAsync($"the collector has received {signal}", () => service.Receiver.Has(signal, "lockservice"));
            Assert.False(service.Receiver.Has(signal, LeaseSecret.Of(lease)), signal);
        }
    }
}
