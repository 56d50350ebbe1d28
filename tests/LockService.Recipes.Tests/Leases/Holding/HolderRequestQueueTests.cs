using LockService.Recipes.Leases.Holding;
using LockService.Store;
using LockService.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Holding;

public sealed class HolderRequestQueueTests
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(2);

    private readonly FakeTimeProvider _clock = new();
    private readonly HolderRequestQueue<string> _queue;

    public HolderRequestQueueTests() =>
        _queue = new HolderRequestQueue<string>(new CoordinationOptions { StoreDeadline = s_deadline }, _clock);

    [Fact]
    public async Task Copy_shares_a_waiting_request_but_not_a_request_that_has_begun()
    {
        Request first = Send("first", ["a", "b"]);
        Request second = Send("second", ["a", "b"]);
        Request third = Send("third", ["b", "a"]);
        await first.FinishAsync();
        await second.BeginsAsync();

        Request late = Send("late", ["a", "b"]);
        await second.FinishAsync();
        await late.FinishAsync();

        Assert.Equal(
            ["first", "second", "second", "late"],
            await Task.WhenAll(first.Response, second.Response, third.Response, late.Response)
        );
    }

    [Theory]
    [InlineData("a b", "terms", "a b", "other terms")]
    [InlineData("a b", null, "a b", null)]
    [InlineData("a b", "terms", "a", "terms")]
    [InlineData("a", "terms", "a b", "terms")]
    [InlineData("a b", "terms", "a c", "terms")]
    public async Task Request_that_is_no_copy_runs_after_the_waiting_one(
        string leases,
        string? terms,
        string laterLeases,
        string? laterTerms
    )
    {
        Request first = Send("first", ["a"]);
        Request waiting = Send("waiting", leases.Split(' '), terms);
        Request later = Send("later", laterLeases.Split(' '), laterTerms);
        await first.FinishAsync();
        await waiting.BeginsAsync();
        Assert.False(later.HasBegun);

        await waiting.FinishAsync();
        await later.FinishAsync();

        Assert.Equal("later", await later.Response);
    }

    [Fact]
    public async Task Request_waits_for_each_of_its_leases_and_for_no_other()
    {
        Request one = Send("one", ["a"]);
        Request two = Send("two", ["b"]);
        Request both = Send("both", ["a", "b"]);
        Assert.True(two.HasBegun);
        await one.FinishAsync();
        Assert.False(both.HasBegun);

        await two.FinishAsync();
        await both.FinishAsync();

        Assert.True(Send("next", ["a", "b"]).HasBegun);
    }

    [Fact]
    public async Task Failure_of_a_request_does_not_fail_the_next()
    {
        Request first = Send("first", ["a"]);
        Request second = Send("second", ["a"]);

        first.Fail();
        await second.FinishAsync();

        await Assert.ThrowsAsync<StoreUnavailableException>(() => first.Response);
        Assert.Equal("second", await second.Response);
    }

    [Fact]
    public async Task Each_copy_times_out_at_its_own_deadline_and_their_execution_gets_a_new_one()
    {
        Request first = Send("first", ["a"]);
        Request older = Send("older", ["a"]);
        _clock.Advance(s_deadline / 2);
        Request newer = Send("newer", ["a"]);

        _clock.Advance(s_deadline / 2);
        await Assert.ThrowsAsync<StoreUnavailableException>(() => Eventually.CompletesAsync("the older copy times out", older.Response));
        await first.FinishAsync();
        await older.BeginsAsync();
        Assert.Equal(Deadline.After(s_deadline, _clock), older.Deadline);
        _clock.Advance(s_deadline / 2);

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => Eventually.CompletesAsync("the newer copy times out", newer.Response));
    }

    [Fact]
    public async Task Request_whose_caller_gives_up_leaves_the_queue_at_once_and_is_never_executed()
    {
        using var giveUp = new CancellationTokenSource();
        Request first = Send("first", ["a"]);
        Request abandoned = Send("abandoned", ["a", "b"], "terms", giveUp.Token);
        Request behindBoth = Send("behind both", ["a"]);
        Request behindAbandoned = Send("behind abandoned", ["b"]);

        await giveUp.CancelAsync();

        await behindAbandoned.FinishAsync();
        Assert.False(behindBoth.HasBegun);
        await first.FinishAsync();
        await behindBoth.FinishAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned.Response);
        Assert.False(abandoned.HasBegun);
    }

    [Fact]
    public async Task Request_that_did_not_wait_is_cancelled_only_when_its_execution_has_ended()
    {
        using var giveUp = new CancellationTokenSource();
        Request abandoned = Send("abandoned", ["a"], "terms", giveUp.Token);
        Request copy = Send("copy", ["a"]);

        await giveUp.CancelAsync();

        Assert.Equal((false, false), (abandoned.Response.IsCompleted, copy.HasBegun));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(abandoned.FinishAsync);
        await copy.FinishAsync();
    }

    private Request Send(string name, string[] leases, string? terms = "terms") => Send(name, leases, terms, CancellationToken.None);

    private Request Send(string name, string[] leases, string? terms, CancellationToken cancellationToken)
    {
        var request = new Request(name);
        request.Response = _queue.RunAsync(leases, terms, request.ExecuteAsync, Deadline.After(s_deadline, _clock), cancellationToken);
        return request;
    }

    /// <summary>A request whose execution lasts until the test ends it, and returns the request's name.</summary>
    private sealed class Request(string name)
    {
        private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource<string> _finished = new();

        internal Task<string> Response { get; set; } = null!;

        internal bool HasBegun => _begun.Task.IsCompleted;

        internal Deadline Deadline { get; private set; }

        internal Task<string> ExecuteAsync(Deadline deadline)
        {
            Deadline = deadline;
            _begun.SetResult();
            return _finished.Task;
        }

        internal Task BeginsAsync() => Eventually.CompletesAsync($"'{name}' begins", _begun.Task);

        internal async Task FinishAsync()
        {
            await BeginsAsync();
            _finished.SetResult(name);
            await Eventually.CompletesAsync($"'{name}' gets its response", Response);
        }

        internal void Fail() => _finished.SetException(new StoreUnavailableException("The store did not respond in time."));
    }
}
