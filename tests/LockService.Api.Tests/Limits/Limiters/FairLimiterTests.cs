using LockService.Api.Limits.Limiters;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Limits.Limiters;

public sealed class FairLimiterTests
{
    [Fact]
    public async Task Slot_granted_to_a_finished_request_passes_to_the_next_one()
    {
        using var turns = new FairLimiter(slots: 1, share: 1);
        using var first = new FairLimiterSlot(turns, "alice");
        await TakeAsync(first);
        var gone = new FairLimiterSlot(turns, "alice");
        Task late = TakeAsync(gone);
        gone.Dispose();
        using var next = new FairLimiterSlot(turns, "alice");
        Task waiting = TakeAsync(next);
        Assert.False(waiting.IsCompleted);

        first.Dispose();

        await Eventually.CompletesAsync("the next request gets the slot", Task.WhenAll(late, waiting));
    }

    [Fact]
    public async Task Queue_holds_10000_requests_of_the_highest_weight()
    {
        using var turns = new FairLimiter(slots: 8, share: 8, maxWeight: 8);
        await TakeAsync(new FairLimiterSlot(turns, "alice"));

        Task<bool>[] waiting = [.. Enumerable.Range(0, 10_001).Select(_ => TakeAsync(new FairLimiterSlot(turns, "alice", weight: 8)))];

        Assert.Equal(10_000, waiting.Count(request => !request.IsCompleted));
        Assert.False(await waiting[^1]);
    }

    [Fact]
    public async Task Client_with_many_requests_does_not_starve_others()
    {
        using var turns = new FairLimiter(slots: 2, share: 1);
        using var first = new FairLimiterSlot(turns, "alice");
        await TakeAsync(first);
        FairLimiterSlot[] many = [.. Enumerable.Range(0, 100).Select(_ => new FairLimiterSlot(turns, "alice"))];
        Task<bool>[] waiting = [.. many.Select(TakeAsync)];
        using var other = new FairLimiterSlot(turns, "bob");
        using var third = new FairLimiterSlot(turns, "carol");

        Assert.True(TakeAsync(other).IsCompletedSuccessfully);
        Task<bool> next = TakeAsync(third);
        Assert.False(next.IsCompleted);
        first.Dispose();

        await Eventually.CompletesAsync("the others were served before alice again", next);
        Assert.DoesNotContain(waiting, request => request.IsCompleted);
        Array.ForEach([other, third, .. many], lease => lease.Dispose());
        await Eventually.CompletesAsync("all requests got a slot", Task.WhenAll(waiting));
    }

    [Fact]
    public async Task Wait_that_times_out_returns_false_and_holds_no_slot()
    {
        using var turns = new FairLimiter(slots: 1, share: 1);
        var first = new FairLimiterSlot(turns, "alice");
        await TakeAsync(first);
        using var own = new FairLimiterSlot(turns, "alice");
        using var other = new FairLimiterSlot(turns, "bob");

        Assert.False(await own.TakeAsync(TimeSpan.Zero, CancellationToken.None));
        Assert.False(await other.TakeAsync(TimeSpan.Zero, CancellationToken.None));

        first.Dispose();
        Assert.True(await TakeAsync(own));
    }

    private static Task<bool> TakeAsync(FairLimiterSlot turn) => turn.TakeAsync(Timeout.InfiniteTimeSpan, CancellationToken.None);
}
