using LockService.Recipes.Testing;
using LockService.Store.Batching;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests.Batching;

/// <summary>Tests how <see cref="BatchingQueue{T}"/> forms batches and limits its length.</summary>
public sealed class BatchingQueueTests
{
    private readonly SlowLine _line = new();

    [Fact]
    public async Task Requests_that_arrive_during_a_batch_form_the_next_batches_in_order()
    {
        for (int i = 1; i <= 6; i++)
        {
            _line.Add(i);
        }

        Assert.False(_line.IsIdle);
        _line.EndRounds.SetResult();

        await Eventually.TrueAsync("the queue is idle", () => _line.IsIdle);
        Assert.Equal(["1", "2,3,4", "5,6"], _line.Rounds);
    }

    [Fact]
    public async Task Failed_batch_is_reported_and_the_next_batch_runs()
    {
        _line.EndRounds.SetException(new InvalidOperationException());

        _line.Add(1);
        _line.Add(2);

        await Eventually.TrueAsync("the queue is idle", () => _line.IsIdle);
        Assert.Equal(["1", "failed", "2", "failed"], _line.Rounds);
    }

    [Fact]
    public async Task Full_queue_rejects_requests_until_a_batch_frees_capacity()
    {
        _line.Add(0);
        for (int i = 0; i < SlowLine.Capacity; i++)
        {
            _line.Add(i);
        }

        Assert.Throws<StoreUnavailableException>(() => _line.Add(0));
        _line.EndRounds.SetResult();

        await Eventually.TrueAsync("the queue is idle", () => _line.IsIdle);
        _line.Add(0);
    }

    /// <summary>A queue with batches of three requests, which do not finish until the test allows it.</summary>
    private sealed class SlowLine() : BatchingQueue<int>(FakeLogs.UnloggedWork, Capacity)
    {
        internal const int Capacity = 10;

        internal TaskCompletionSource EndRounds { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal List<string> Rounds { get; } = [];

        protected override int CountFitting(IEnumerable<int> waiting) => waiting.Take(3).Count();

        protected override Task ProcessBatchAsync()
        {
            Rounds.Add(string.Join(',', CurrentBatch));
            return EndRounds.Task;
        }

        protected override void Fail(Exception failure) => Rounds.Add("failed");
    }
}
