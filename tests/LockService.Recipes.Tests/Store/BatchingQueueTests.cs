using LockService.Recipes.Store;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

public sealed class BatchingQueueTests
{
    private readonly SlowLine _line = new();

    [Fact]
    public async Task Requests_that_come_during_a_round_make_the_next_ones_in_order_as_many_as_fit()
    {
        for (int i = 1; i <= 6; i++)
        {
            _line.Add(i);
        }

        Assert.False(_line.IsIdle);
        _line.EndRounds.SetResult();

        await Eventually.TrueAsync("the line is idle", () => _line.IsIdle);
        Assert.Equal(["1", "2,3,4", "5,6"], _line.Rounds);
    }

    [Fact]
    public async Task A_round_that_fails_is_told_and_the_next_one_is_served()
    {
        _line.EndRounds.SetException(new InvalidOperationException());

        _line.Add(1);
        _line.Add(2);

        await Eventually.TrueAsync("the line is idle", () => _line.IsIdle);
        Assert.Equal(["1", "failed", "2", "failed"], _line.Rounds);
    }

    [Fact]
    public async Task A_request_without_room_is_refused_until_a_round_has_taken_others()
    {
        _line.Add(0);
        for (int i = 0; i < SlowLine.Capacity; i++)
        {
            _line.Add(i);
        }

        Assert.Throws<StoreUnavailableException>(() => _line.Add(0));
        _line.EndRounds.SetResult();

        await Eventually.TrueAsync("the line is idle", () => _line.IsIdle);
        _line.Add(0);
    }

    /// <summary>Three requests fit in a round, and no round ends before it is told to.</summary>
    private sealed class SlowLine() : BatchingQueue<int>(Capacity)
    {
        internal const int Capacity = 10;

        internal TaskCompletionSource EndRounds { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal List<string> Rounds { get; } = [];

        protected override int Fitting(Queue<int> waiting) => Math.Min(3, waiting.Count);

        protected override Task ServeAsync()
        {
            Rounds.Add(string.Join(',', Round));
            return EndRounds.Task;
        }

        protected override void Fail(Exception failure) => Rounds.Add("failed");
    }
}
