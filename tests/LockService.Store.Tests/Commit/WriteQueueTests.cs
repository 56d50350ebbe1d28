using LockService.Store.Commit;
using LockService.Store.Requests;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Store.Tests.Commit.TestWrites;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests which writes the pipelines take from a <see cref="WriteQueue"/>, and how it limits its size and closes.</summary>
public sealed class WriteQueueTests
{
    private const int Pipelines = CommitPipelines.CommonPipelines;

    private readonly WriteQueue _queue = new(Pipelines, 100_000, long.MaxValue);

    [Fact]
    public void Take_skips_cancelled_writes_and_returns_the_next_live_one()
    {
        PendingWrite[] writes = [Add(WriteRank.SmallOfHolder), Add(WriteRank.Small), Add(WriteRank.Large), Add(WriteRank.Large)];
        writes[0].Cancel(CancellationToken.None);
        writes[1].Cancel(CancellationToken.None);

        // An empty result would make the pipeline sleep although a write is waiting.
        Assert.Equal([writes[2]], Take(0));
        writes[3].Cancel(CancellationToken.None);
        Assert.Empty(Take(0));
    }

    [Fact]
    public void Writes_leave_by_rank_and_small_ones_share_no_batch_with_large_ones()
    {
        PendingWrite[] writes = [.. Enum.GetValues<WriteRank>().Reverse().Select(rank => Add(rank))];

        Assert.Equal([writes[3], writes[2]], Take(0));
        Assert.Equal([writes[1]], Take(1));
        Assert.Equal([writes[0]], Take(2));
    }

    [Fact]
    public void One_pipeline_stays_free_of_large_writes_and_takes_a_renewal_at_once()
    {
        Add(WriteRank.Large, count: 10);
        Add(WriteRank.LargeOfHolder, count: 10);

        Assert.Equal([1, 1, 1, 0], Enumerable.Range(0, Pipelines).Select(pipeline => Take(pipeline).Count));
        PendingWrite renewal = Add(WriteRank.SmallOfHolder);

        Assert.True(IsWoken(3));
        Assert.Equal([renewal], Take(3));
    }

    [Theory]
    [InlineData(1, 5, true)]
    [InlineData(1, 6, false)]
    [InlineData(10, WriteQueue.SmallBatchOperations - 1, false)]
    [InlineData(10, WriteQueue.SmallBatchOperations, true)]
    public void Second_pipeline_starts_only_at_light_load_or_for_a_full_batch(int inFlight, int waiting, bool starts)
    {
        Add(WriteRank.Small, inFlight);
        Take(0);
        Add(WriteRank.Small, waiting);

        Assert.Equal(starts ? waiting : 0, Take(1).Count);
    }

    /// <summary>The pipelines finish in a random order, and every rank has an endless backlog.</summary>
    [Fact]
    public void No_rank_starves()
    {
        var random = new Random(1);
        var batches = new int[Pipelines];
        for (int step = 0; step < 400; step++)
        {
            Add(WriteRank.SmallOfHolder, count: 10, operations: 60);
            Add(WriteRank.Small, count: 10, operations: 60);
            Add(WriteRank.LargeOfHolder);
            Add(WriteRank.Large);

            batches[(int)Take(random.Next(Pipelines))[0].Write.Rank]++;
        }

        Assert.All(batches, count => Assert.InRange(count, 70, 130));
    }

    [Fact]
    public void Only_pipeline_takes_writes_in_arrival_order()
    {
        var queue = new WriteQueue(pipelines: 1, 100, 1_000_000);
        PendingWrite[] writes = [NewWrite(WriteRank.Large), NewWrite(WriteRank.SmallOfHolder)];
        Assert.All(writes, write => Assert.True(queue.TryAdd(write)));

        Assert.Equal([writes[0]], queue.Take(0, WriteQueue.BatchBytes));
        Assert.Equal([writes[1]], queue.Take(0, WriteQueue.BatchBytes));
    }

    [Fact]
    public void Next_write_of_a_sequential_caller_wakes_no_second_pipeline()
    {
        Add(WriteRank.Small);
        Assert.Single(Take(0)).Complete(new CommitResult(ErrorCode.Ok, -1, 1));

        Add(WriteRank.Small);

        Assert.False(IsWoken(1));
    }

    [Fact]
    public void Pipeline_counts_as_busy_from_the_moment_it_takes_a_batch_until_it_finds_its_queue_empty()
    {
        Add(WriteRank.Small);

        Assert.Single(Take(0));
        Assert.Equal((0, true), _queue.Load);

        Assert.Empty(Take(0));
        Assert.Equal((0, false), _queue.Load);
    }

    [Fact]
    public async Task Closed_queue_fails_its_writes_and_rejects_new_ones()
    {
        PendingWrite waiting = Add(WriteRank.Small);

        _queue.Close();

        await Assert.ThrowsAsync<StoreUnavailableException>(() => waiting.Result);
        Assert.False(_queue.TryAdd(NewWrite(WriteRank.SmallOfHolder)));
    }

    [Theory]
    [InlineData(2, 100)]
    [InlineData(100, 2)]
    public void Write_beyond_the_limit_of_its_rank_on_writes_or_bytes_is_rejected(int maxWrites, int maxBytesInWrites)
    {
        var queue = new WriteQueue(Pipelines, maxWrites, maxBytesInWrites * NewWrite(WriteRank.Small).Write.Bytes);
        WriteRank[] ranks = [WriteRank.Small, WriteRank.Small, WriteRank.Small, WriteRank.SmallOfHolder];

        Assert.Equal([true, true, false, true], ranks.Select(rank => queue.TryAdd(NewWrite(rank))));
    }

    private static PendingWrite NewWrite(WriteRank rank, int operations = 1)
    {
        bool isOfHolder = rank is WriteRank.SmallOfHolder or WriteRank.LargeOfHolder;
        var write = new AtomicWrite("/x") { Class = isOfHolder ? RequestClass.Holder : RequestClass.NewWork };
        while (write.Operations.Count < (rank >= WriteRank.LargeOfHolder ? 1_200 : operations))
        {
            write.Check("/x", -1);
        }

        return new PendingWrite(write, s_unlimited.Timestamp, 0);
    }

    private PendingWrite Add(WriteRank rank, int count = 1, int operations = 1)
    {
        PendingWrite[] writes = [.. Enumerable.Range(0, count).Select(_ => NewWrite(rank, operations))];
        Assert.All(writes, write => Assert.True(_queue.TryAdd(write)));
        return writes[0];
    }

    private List<PendingWrite> Take(int pipeline) => _queue.Take(pipeline, WriteQueue.BatchBytes);

    private bool IsWoken(int pipeline) => _queue.WaitAsync(pipeline, CancellationToken.None).AsTask().IsCompleted;
}
