using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using LockService.Client.Calls;
using LockService.Client.Workers;
using LockService.Contracts;
using LockService.Contracts.Queues;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Client.Tests.Workers;

/// <summary>When acks share a request. The clock stands still unless a test advances it.</summary>
public sealed class AckBatcherTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly ConcurrentQueue<Request> _requests = new();
    private readonly AckBatcher _acks;

    public AckBatcherTests() => _acks = new AckBatcher("/v1/queues/q", SendAsync, _clock);

    [Fact]
    public async Task Acks_behind_two_requests_share_the_next_one_and_each_has_its_own_result()
    {
        Task<bool>[] results = Ack(5);
        Assert.Equal(["0", "1"], _requests.Select(request => Assert.Single(request.Ids)));

        _requests.First().Respond();
        Request shared = (await WaitForRequestsAsync(3))[2];
        shared.Respond(lost: "3");

        Assert.Equal(["2", "3", "4"], shared.Ids);
        bool[] wereHeld = await Task.WhenAll(results[2..]);
        Assert.Equal([true, false, true], wereHeld);
    }

    [Fact]
    public async Task Requests_stop_counting_after_250_ms_and_all_waiting_acks_leave_in_requests_of_at_most_100()
    {
        _ = Ack(252);

        _clock.Advance(TimeSpan.FromMilliseconds(250));

        Assert.Equal([1, 1, 50, 100, 100], (await WaitForRequestsAsync(5)).Select(request => request.Ids.Count).Order());
    }

    [Fact]
    public async Task Request_that_ends_after_its_250_ms_frees_no_second_place()
    {
        Task<bool>[] late = Ack(2);
        _clock.Advance(TimeSpan.FromMilliseconds(250));
        foreach (Request request in _requests)
        {
            request.Respond();
        }

        await Task.WhenAll(late);
        _ = Ack(4);

        Assert.Equal(4, _requests.Count);
    }

    [Fact]
    public async Task Requests_that_end_while_their_timers_fire_free_their_places()
    {
        var clock = new ClockWithDisposalHook(timer => _requests.ElementAt(timer).Respond());
        var acks = new AckBatcher("/v1/queues/q", SendAsync, clock);
        _ = Enumerable.Range(0, 3).Select(id => acks.AckAsync($"{id}")).ToArray();

        // Without a synchronization context, each request ends inside the hook.
        await Task.Run(() => clock.Advance(TimeSpan.FromMilliseconds(250)));

        Assert.Equal(["2"], (await WaitForRequestsAsync(3))[2].Ids);
    }

    [Fact]
    public async Task Failed_request_fails_each_of_its_acks()
    {
        Task<bool>[] results = Ack(4);
        _requests.First().Respond();

        (await WaitForRequestsAsync(3))[2].Result.SetResult(new CallResult(0, LocalProblems.Unreachable("down"), []));

        await Assert.ThrowsAsync<LockServiceException>(() => results[2]);
        await Assert.ThrowsAsync<LockServiceException>(() => results[3]);
    }

    [Fact]
    public async Task Request_stops_counting_at_its_first_failure()
    {
        using var service = new FakeService
        {
            Next = (_, _) => Task.FromResult(FakeService.Error(HttpStatusCode.TooManyRequests, ErrorCodes.Overloaded, retryAfterMs: 1_000)),
        };
        using var calls = new ServiceCaller(new() { Url = new Uri("http://service"), Handler = service }, _clock, NullLogger.Instance);
        var acks = new AckBatcher("/v1/queues/q", call => calls.SendAsync(call, CancellationToken.None), _clock);

        Task[] retrying = [acks.AckAsync("0"), acks.AckAsync("1"), acks.AckAsync("2")];

        await Eventually.TrueAsync("the third ack is sent", () => service.Addresses.Count == 3);
        Assert.DoesNotContain(retrying, ack => ack.IsCompleted);
    }

    private Task<bool>[] Ack(int count) => [.. Enumerable.Range(0, count).Select(id => _acks.AckAsync($"{id}"))];

    private Task<CallResult> SendAsync(Call call)
    {
        var request = new Request(JsonSerializer.Deserialize(call.Body, ContractJson.Of<AckRequest>())!.LeaseIds);
        _requests.Enqueue(request);
        return request.Result.Task;
    }

    private async Task<Request[]> WaitForRequestsAsync(int count)
    {
        await Eventually.TrueAsync($"{count} requests are sent", () => _requests.Count >= count);
        return [.. _requests];
    }

    /// <summary>
    /// Reports the number of a timer when it is first disposed. A <see cref="CancellationTokenSource"/> disposes its timer after it has
    /// become cancelled, and before it runs its callbacks.
    /// </summary>
    private sealed class ClockWithDisposalHook(Action<int> onDisposal) : FakeTimeProvider
    {
        private int _timers;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            int number = _timers++;
            return new HookedTimer(base.CreateTimer(callback, state, dueTime, period), () => onDisposal(number));
        }
    }

    private sealed class HookedTimer(ITimer timer, Action onDisposal) : ITimer
    {
        private Action? _onDisposal = onDisposal;

        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(dueTime, period);

        public void Dispose()
        {
            timer.Dispose();
            Interlocked.Exchange(ref _onDisposal, null)?.Invoke();
        }

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }

    private sealed record Request(IReadOnlyList<string> Ids)
    {
        internal TaskCompletionSource<CallResult> Result { get; } = new();

        internal void Respond(params string[] lost)
        {
            byte[] body = JsonSerializer.SerializeToUtf8Bytes(new AckReply(Ids.Count - lost.Length, lost), ContractJson.Of<AckReply>());
            Result.SetResult(new CallResult(0, null, body));
        }
    }
}
