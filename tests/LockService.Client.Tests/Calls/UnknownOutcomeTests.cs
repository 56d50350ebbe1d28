using System.IO.Pipelines;
using System.Net;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Locks;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static LockService.Client.Tests.FakeService;

namespace LockService.Client.Tests.Calls;

/// <summary>Retries after an attempt that may have been applied. The retry timeout is an hour of fake time.</summary>
public sealed class UnknownOutcomeTests : IDisposable
{
    private readonly FakeService _service = new();
    private readonly PauseCountingClock _clock = new();
    private readonly ServiceCaller _caller;

    public UnknownOutcomeTests()
    {
        var options = new LockServiceOptions
        {
            Url = new Uri("http://service/shard"),
            Handler = _service,
            RetryTimeout = TimeSpan.FromHours(1),
        };
        _caller = new ServiceCaller(options, _clock, NullLogger.Instance);
    }

    private static Call Increment => Call.Change(HttpMethod.Post, "/v1/counters/c/increment");

    public void Dispose()
    {
        _caller.Dispose();
        _service.Dispose();
    }

    [Theory]
    [InlineData(109, null)]
    [InlineData(111, ErrorCodes.OutcomeUnknown)]
    public async Task Increment_is_retried_only_within_110_s_of_a_lost_response(int seconds, string? code)
    {
        RespondWith(Lost, () => new());

        CallResult result = await AfterPausesAsync(_caller.SendAsync(Increment, default), seconds);

        Assert.Equal(code, result.Problem?.Code);
        Assert.Equal(code is null ? 2 : 1, _service.Addresses.Count);
    }

    [Fact]
    public async Task Limit_counts_from_the_first_of_several_lost_responses()
    {
        RespondWith(Lost, Lost, () => new());

        CallResult result = await AfterPausesAsync(_caller.SendAsync(Increment, default), 60, 60);

        Assert.Equal((ErrorCodes.OutcomeUnknown, 2), (result.Problem?.Code, _service.Addresses.Count));
    }

    [Fact]
    public async Task Attempt_that_was_not_applied_does_not_start_the_limit()
    {
        RespondWith(() => Error(HttpStatusCode.ServiceUnavailable, ErrorCodes.StoreUnavailable), Lost, () => new());

        Assert.Null((await AfterPausesAsync(_caller.SendAsync(Increment, default), 600, 100)).Problem);
    }

    [Fact]
    public async Task Heartbeats_of_a_waiting_write_do_not_postpone_the_limit()
    {
        var heartbeats = new Pipe(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        using var waiting = new HttpResponseMessage(HttpStatusCode.Accepted) { Content = new StreamContent(heartbeats.Reader.AsStream()) };
        waiting.Headers.Add("Preference-Applied", "heartbeat");
        RespondWith(() => waiting, () => new());
        Task<CallResult> call = _caller.SendAsync(Increment with { Wait = TimeSpan.FromSeconds(100) }, default);

        _clock.Advance(TimeSpan.FromSeconds(90));
        await heartbeats.Writer.WriteAsync("\n"u8.ToArray());
        await heartbeats.Writer.CompleteAsync();

        Assert.Equal(ErrorCodes.OutcomeUnknown, (await AfterPausesAsync(call, 45)).Problem?.Code);
    }

    [Fact]
    public async Task Wait_for_a_lease_is_retried_beyond_the_limit()
    {
        RespondWith(Lost, () => new());
        Call Acquire(TimeSpan wait) => Call.Post("/v1/locks/a/acquire", new AcquireRequest(), wait);

        Assert.Null((await AfterPausesAsync(_caller.WaitAsync(TimeSpan.Zero, Acquire, _ => false, default), 600)).Problem);
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, ErrorCodes.LeaseLost)]
    public async Task Release_that_finds_the_lease_ended_succeeds_only_after_a_lost_response(bool isLost, string? code)
    {
        RespondWith(isLost ? Lost : () => Error(HttpStatusCode.ServiceUnavailable, ErrorCodes.StoreUnavailable), () =>
            Error(HttpStatusCode.Gone, ErrorCodes.LeaseLost)
        );
        Call release = Call.EndLease("/v1/locks/a/release", new ReleaseRequest { LeaseId = "id" });

        Assert.Equal(code, (await AfterPausesAsync(_caller.SendAsync(release, default), 600)).Problem?.Code);
    }

    [Theory]
    [InlineData(HttpStatusCode.NotFound)]
    [InlineData(HttpStatusCode.ServiceUnavailable)]
    public async Task Error_page_of_a_proxy_is_retried_and_reported_with_its_URL_and_status(HttpStatusCode status)
    {
        RespondWith(() => new(status), () => new(status));

        CallResult result = await AfterPausesAsync(_caller.SendAsync(Increment, default), 60, 60);

        Assert.Equal((ErrorCodes.OutcomeUnknown, 2), (result.Problem?.Code, _service.Addresses.Count));
        Assert.StartsWith(
            $"The {(int)status} response from http://service/shard did not come from LockService.",
            result.Problem!.Detail,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Timeout_of_an_attempt_near_the_deadline_does_not_hide_the_error_of_the_service()
    {
        _service.Next = (_, cancellationToken) =>
            _service.Addresses.Count == 1
                ? Task.FromResult(Error(HttpStatusCode.ServiceUnavailable, ErrorCodes.StoreUnavailable))
                : HangAsync(cancellationToken);

        CallResult result = await AfterPausesAsync(_caller.SendAsync(Call.Get("/v1/locks/a"), default), 3_600);

        Assert.Equal((ErrorCodes.StoreUnavailable, 2), (result.Problem?.Code, _service.Addresses.Count));
    }

    private static HttpResponseMessage Lost() => throw new HttpRequestException(HttpRequestError.ResponseEnded);

    private void RespondWith(params Func<HttpResponseMessage>[] responses) =>
        _service.Next = (_, _) => Task.FromResult(responses[_service.Addresses.Count - 1]());

    /// <summary>Lets each pause between two attempts last the given time, as if the process were suspended.</summary>
    private async Task<CallResult> AfterPausesAsync(Task<CallResult> call, params int[] seconds)
    {
        for (int i = 0; i < seconds.Length; i++)
        {
            await Eventually.TrueAsync("the call pauses before a retry", () => _clock.Pauses > i);
            _clock.Advance(TimeSpan.FromSeconds(seconds[i]));
        }

        return await Eventually.CompletesAsync("the call ends", call);
    }

    private sealed class PauseCountingClock : FakeTimeProvider
    {
        private int _pauses;

        internal int Pauses => Volatile.Read(ref _pauses);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = base.CreateTimer(callback, state, dueTime, period);
            Interlocked.Increment(ref _pauses);
            return timer;
        }
    }
}
