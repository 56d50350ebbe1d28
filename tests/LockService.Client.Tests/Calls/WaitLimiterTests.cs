using System.Collections.Concurrent;
using System.Net;
using LockService.Client.Calls;
using LockService.Contracts.Locks;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>The rules for waits that <c>clients/conformance</c> cannot check from outside the process.</summary>
public sealed class WaitLimiterTests : IAsyncDisposable
{
    private static readonly LockOptions s_patient = new() { Ttl = TimeSpan.FromHours(1), Wait = Timeout.InfiniteTimeSpan };

    private readonly FakeService _service = new();
    private readonly FakeTimeClient _client;
    private readonly ConcurrentQueue<Request> _requests = new();
    private readonly TaskCompletionSource _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Func<Request, CancellationToken, Task<HttpResponseMessage>> _acquire;

    public WaitLimiterTests()
    {
        _client = new FakeTimeClient(new LockServiceOptions { Handler = _service });
        _acquire = (_, _) => RejectAtEndAsync();
        _service.Next = (message, cancellationToken) =>
        {
            if (message.RequestUri!.Segments is not [.., var name, "acquire"])
            {
                return Task.FromResult(new HttpResponseMessage());
            }

            FakeService.Receive(message);
            bool isTry = message.Headers.GetValues("Prefer").Single().EndsWith("wait=0", StringComparison.Ordinal);
            var request = new Request(name.TrimEnd('/'), message.Headers.GetValues("Idempotency-Key").Single(), isTry);
            _requests.Enqueue(request);
            return _acquire(request, cancellationToken);
        };
    }

    public async ValueTask DisposeAsync()
    {
        Task disposing = _client.DisposeAsync().AsTask();
        _end.SetResult();
        await disposing;
        _service.Dispose();
    }

    [Theory]
    [InlineData("other", 0)]
    [InlineData("busy", 1)]
    public async Task Grant_to_a_cancelled_first_or_last_try_is_released(string name, int queuedMinutes)
    {
        using var giveUp = new CancellationTokenSource();
        StartWaits(128, _ => "busy");
        _acquire = (request, cancellationToken) =>
        {
            if (_requests.Count(earlier => earlier == request) == 1)
            {
                return FakeService.HangAsync(cancellationToken);
            }

            return GrantAsync();
        };
        Task call = _client.Locks.AcquireAsync(name, s_patient with { Wait = TimeSpan.FromMinutes(1) }, giveUp.Token);
        _client.Clock.Advance(TimeSpan.FromMinutes(queuedMinutes));
        await Eventually.TrueAsync("the try is sent", () => _requests.Any(request => request.IsTry));

        await giveUp.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await Eventually.TrueAsync("the lock is released", () => _service.Addresses.Any(url => url.Segments[^1] == "release"));
        Assert.Single(_requests.Where(request => request.IsTry).DistinctBy(request => request.Key));
    }

    [Fact]
    public async Task Lease_of_a_queued_call_counts_from_when_its_request_was_sent()
    {
        StartWaits(128, _ => "busy");
        var response = new TaskCompletionSource<HttpResponseMessage>();
        _acquire = (_, _) => response.Task;
        Task<LockHandle> call = _client.Locks.AcquireAsync("busy", s_patient with { Wait = TimeSpan.FromMinutes(5) });
        _client.Clock.Advance(TimeSpan.FromMinutes(5));
        await Eventually.TrueAsync("the call is sent", () => _requests.Count == 129);

        _client.Clock.Advance(TimeSpan.FromMinutes(1));
        response.SetResult(await GrantAsync());

        await using LockHandle held = await Eventually.CompletesAsync("the lock is granted", call);
        Assert.Equal(TimeSpan.FromMinutes(59), held.Remaining);
    }

    [Fact]
    public async Task Last_try_is_not_retried_if_the_call_was_queued_in_an_outage_for_its_retry_timeout()
    {
        _acquire = (request, _) =>
            Task.FromResult(FakeService.Error(HttpStatusCode.ServiceUnavailable, "store-unavailable", request.IsTry ? 1000 : 300_000));
        StartWaits(128, _ => "busy");
        Task call = _client.Locks.AcquireAsync("busy", s_patient with { Wait = TimeSpan.FromMinutes(1) });

        _client.Clock.Advance(TimeSpan.FromMinutes(1));

        await Eventually.TrueAsync("the call fails", () => call.IsFaulted);
        Assert.Single(_requests, request => request.IsTry);
        _acquire = (_, _) => RejectAtEndAsync();
    }

    [Fact]
    public async Task Cancellations_that_race_with_admissions_leak_no_open_wait_and_no_slot()
    {
        using var responses = new SemaphoreSlim(0);
        _acquire = async (_, _) =>
        {
            await responses.WaitAsync(CancellationToken.None);
            return FakeService.Error(HttpStatusCode.Forbidden, "forbidden");
        };
        CancellationTokenSource[] sources = [.. Enumerable.Range(0, 400).Select(_ => new CancellationTokenSource())];
        Task[] calls =
        [
            .. sources.Select((source, i) => _client.Locks.AcquireAsync(i % 2 == 0 ? "busy" : $"{i}", s_patient, source.Token)),
        ];
        foreach (CancellationTokenSource source in sources.Skip(_requests.Count))
        {
            responses.Release();
            await source.CancelAsync();
        }

        responses.Release(10 * calls.Length);
        await Eventually.TrueAsync("all calls end", () =>
        {
            // After a stall of the machine, attempts time out and wait for their retry.
            _client.Clock.Advance(TimeSpan.FromSeconds(1));
            return calls.All(call => call.IsCompleted);
        });

        _acquire = (_, _) => RejectAtEndAsync();
        StartWaits(129, _ => "later");
        StartWaits(65, number => $"later-{number}");
        Assert.Equal(128, _requests.Count(request => request.Name == "later"));
        Assert.Equal(64, _requests.Count(request => request.Name.StartsWith("later-", StringComparison.Ordinal)));
    }

    /// <summary>The queue is so long that a search for each call would outlast the test.</summary>
    [Fact]
    public Task Long_queue_stays_in_order_and_takes_linear_time_when_calls_leave_from_its_middle() =>
        Eventually.CompletesAsync(
            "the queue is empty",
            Task.Run(() =>
            {
                var queues = new WaitQueues();
                WaitQueues.Waiter[][] pairs = [.. Enumerable.Range(0, 200_000).Select(_ => queues.Enter("busy")).Chunk(2)];
                foreach (WaitQueues.Waiter[] pair in pairs)
                {
                    queues.Leave(pair[1]);
                }

                foreach (WaitQueues.Waiter[] pair in pairs)
                {
                    Assert.True(pair[0].Opened.IsCompleted);
                    queues.Leave(pair[0]);
                }

                Assert.False(queues.HasOpenWait("busy"));
            })
        );

    private static Task<HttpResponseMessage> GrantAsync() =>
        Task.FromResult(new HttpResponseMessage { Content = new StringContent("""{"leaseId":"id","ttlMs":3600000}""") });

    /// <summary>Ignores the attempt's timeout, so that a stalled test sees no retry.</summary>
    private async Task<HttpResponseMessage> RejectAtEndAsync()
    {
        await _end.Task;
        return FakeService.Error(HttpStatusCode.Conflict, LockErrorCodes.Held);
    }

    private void StartWaits(int count, Func<int, string> name)
    {
        for (int i = 0; i < count; i++)
        {
            _ = _client.Locks.TryAcquireAsync(name(i), s_patient with { Wait = Call.MaxWait });
        }
    }

    private sealed record Request(string Name, string Key, bool IsTry);
}
