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

    public HolderRequestQueueTests() => _queue = new HolderRequestQueue<string>(_clock);

    [Fact]
    public async Task Copy_shares_a_waiting_request_but_not_one_that_has_begun()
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
    public async Task Older_copy_times_out_at_its_own_deadline_and_the_newest_gets_the_exact_outcome()
    {
        Request first = Send("first", ["a"]);
        Request older = Send("older", ["a"]);
        _clock.Advance(s_deadline / 2);
        Request newest = Send("newest", ["a"]);
        await first.FinishAsync();
        await newest.BeginsAsync();

        _clock.Advance(s_deadline / 2);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => Eventually.CompletesAsync("the older copy times out", older.Response));
        _clock.Advance(s_deadline / 2);
        newest.Fail();

        await Assert.ThrowsAsync<StoreUnavailableException>(() => newest.Response);
    }

    private Request Send(string name, string[] leases, string? terms = "terms")
    {
        var request = new Request(name);
        request.Response = _queue.RunAsync(leases, terms, request.ExecuteAsync, Deadline.After(s_deadline, _clock), default);
        return request;
    }

    /// <summary>A request whose execution lasts until the test ends it, and returns the request's name.</summary>
    private sealed class Request(string name)
    {
        private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource<string> _finished = new();

        internal Task<string> Response { get; set; } = null!;

        internal bool HasBegun => _begun.Task.IsCompleted;

        internal Task<string> ExecuteAsync()
        {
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
