using System.IO.Pipelines;
using System.Net;
using LockService.Client.Calls;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>The failover rules that <c>clients/conformance</c> cannot check from outside the process.</summary>
public sealed class FailoverTests : IDisposable
{
    private readonly FakeService _service = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly ServiceCaller _calls;

    public FailoverTests()
    {
        var options = new LockServiceOptions
        {
            Url = new Uri("http://a"),
            OtherUrls = [new Uri("http://b")],
            Handler = _service,
        };
        _calls = new ServiceCaller(options, _clock, NullLogger.Instance);
    }

    public void Dispose()
    {
        _calls.Dispose();
        _service.Dispose();
    }

    [Fact]
    public async Task Long_wait_is_resent_every_nine_minutes_to_the_same_instance_with_the_same_key()
    {
        List<(string Key, string Prefer)> sent = [];
        _service.Next = (request, _) =>
        {
            sent.Add((request.Headers.GetValues("Idempotency-Key").Single(), request.Headers.GetValues("Prefer").Single()));
            _clock.Advance(TimeSpan.FromMinutes(9));
            return Task.FromResult(sent.Count < 3 ? Waiting() : new HttpResponseMessage());
        };

        await _calls.WaitAsync(TimeSpan.FromMinutes(27), _ => Call.Change(HttpMethod.Post, "/v1/locks/a/acquire"), _ => false, default);

        Assert.Equal(["heartbeat, wait=600", "heartbeat, wait=600", "heartbeat, wait=540"], sent.Select(attempt => attempt.Prefer));
        Assert.Single(sent.DistinctBy(attempt => attempt.Key));
        Assert.Single(_service.Addresses.Distinct());
    }

    [Fact]
    public async Task Retry_of_a_waiting_read_keeps_its_condition_and_waits_only_for_the_remaining_time()
    {
        _service.Next = (request, _) =>
        {
            Assert.Single(request.Headers.IfNoneMatch);
            return Task.FromResult(new HttpResponseMessage(_service.Addresses.Count == 1 ? HttpStatusCode.BadGateway : HttpStatusCode.OK));
        };

        Task read = _calls.SendAsync(
            Call.Get("/v1/config/a", TimeSpan.FromSeconds(30)) with
            {
                Header = ("If-None-Match", "\"1\""),
            },
            default
        );
        _clock.Advance(TimeSpan.FromSeconds(20));
        await Eventually.CompletesAsync("the read is retried", read);

        Assert.Equal(["?waitMs=30000", "?waitMs=10000"], _service.Addresses.Select(address => address.Query));
    }

    [Fact]
    public async Task Disposal_ends_a_call_that_is_receiving_heartbeats()
    {
        var body = new Pipe();
        _service.Next = (_, _) => Task.FromResult(Waiting(body));
        Task waiting = _calls.SendAsync(Call.Get("/v1/config/a", Call.MaxWait), default);

        _calls.Dispose();

        await Eventually.TrueAsync("the call ends", async () =>
        {
            await body.Writer.WriteAsync("\n"u8.ToArray());
            _clock.Advance(TimeSpan.FromMilliseconds(10));
            return waiting.IsCompleted;
        });
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
    }

    private static HttpResponseMessage Waiting(Pipe? body = null) =>
        new(HttpStatusCode.Accepted)
        {
            Headers = { { "Preference-Applied", "heartbeat" } },
            Content = new StreamContent((body ?? new Pipe()).Reader.AsStream()),
        };
}
