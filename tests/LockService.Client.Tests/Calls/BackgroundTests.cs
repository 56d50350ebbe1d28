using System.Collections.Concurrent;
using System.Diagnostics;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>The client's own work does not inherit the context of the call that starts it.</summary>
public sealed class BackgroundTests
{
    [Fact]
    public async Task Renewals_streams_probes_withdrawals_and_loss_warnings_have_no_trace_or_scope()
    {
        using var giveUp = new CancellationTokenSource();
        using var service = new FakeService();
        var traces = new ConcurrentDictionary<string, Activity?>();
        service.Next = (request, cancellationToken) =>
        {
            string path = request.RequestUri!.AbsolutePath;
            traces[path] = Activity.Current;
            FakeService.Receive(request);
            if (path is "/v1/leases/renew" or "/v1/leases/revoked" || !giveUp.IsCancellationRequested)
            {
                return FakeService.HangAsync(cancellationToken);
            }

            // Half of the requested TTL, so that a renewal is due at once.
            return Task.FromResult(new HttpResponseMessage { Content = new StringContent("""{"leaseId":"id","ttlMs":1800000}""") });
        };
        var logger = new FakeLogger<LockServiceClient>();
        await using var client = new LockServiceClient(new() { OtherUrls = [new("http://b")], Handler = service }, logger);
        using Activity caller = new Activity("request").Start();
        using IDisposable? scope = logger.BeginScope("request");
        string[] background = ["/v1/leases/renew", "/v1/leases/revoked", "/readyz", "/v1/locks/cancelled/acquire", "/v1/leases/release"];

        _ = client.Locks.AcquireAsync("cancelled", cancellationToken: giveUp.Token);
        await giveUp.CancelAsync();
        await using LockHandle held = await client.Locks.AcquireAsync("held", new() { Ttl = TimeSpan.FromHours(1) });
        await Eventually.TrueAsync("all background requests are sent", () => background.All(traces.ContainsKey));
        held.Lease.End();
        await Eventually.TrueAsync("the loss is logged", () => logger.Collector.GetSnapshot().Any(line => line.Id.Name == "LeaseLost"));

        Assert.Equal(caller.TraceId, traces["/v1/locks/held/acquire"]?.TraceId);
        Assert.All(background, path => Assert.Null(traces[path]));
        Assert.All(logger.Collector.GetSnapshot(), line => Assert.Empty(line.Scopes));
    }
}
