using LockService.Store.Commit;
using Xunit;
using static LockService.Store.Tests.Commit.TestWrites;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests how <see cref="WriteQueue"/> skips cancelled writes, limits its size, reports its load and closes.</summary>
public sealed class WriteQueueTests
{
    [Fact]
    public void Take_skips_cancelled_writes_and_returns_the_next_live_one()
    {
        var queue = new WriteQueue(100, 1_000_000);
        PendingWrite[] writes = [.. Enumerable.Range(0, 4).Select(_ => new PendingWrite(Creation("/x"), long.MaxValue, 0))];
        Assert.All(writes, write => Assert.True(queue.TryAdd(write)));
        writes[0].Cancel(CancellationToken.None);
        writes[1].Cancel(CancellationToken.None);

        // An empty result would make the pipeline sleep although a write is waiting.
        Assert.Equal([writes[2]], queue.Take(1, 10_000));
        writes[3].Cancel(CancellationToken.None);
        Assert.Empty(queue.Take(1, 10_000));
    }

    [Fact]
    public void Pipeline_counts_as_busy_from_the_moment_it_takes_a_batch_until_it_finds_its_queue_empty()
    {
        var queue = new WriteQueue(100, 1_000_000);
        Assert.True(queue.TryAdd(new PendingWrite(Creation("/x"), long.MaxValue, 0)));

        Assert.Single(queue.Take(1, 10_000));
        Assert.Equal((0, true), queue.Load);

        Assert.Empty(queue.Take(1, 10_000));
        Assert.Equal((0, false), queue.Load);
    }

    [Fact]
    public async Task Closed_queue_fails_its_writes_and_rejects_new_ones()
    {
        var queue = new WriteQueue(100, 1_000_000);
        var waiting = new PendingWrite(Creation("/x"), long.MaxValue, 0);
        Assert.True(queue.TryAdd(waiting));

        queue.Close();

        await Assert.ThrowsAsync<StoreUnavailableException>(() => waiting.Result);
        Assert.False(queue.TryAdd(new PendingWrite(Creation("/y"), long.MaxValue, 0)));
    }

    [Theory]
    [InlineData(2, 100)]
    [InlineData(100, 2)]
    public void Write_beyond_the_limit_on_writes_or_bytes_is_rejected(int maxWrites, int maxBytesInWrites)
    {
        AtomicWrite write = Creation("/x");
        var queue = new WriteQueue(maxWrites, maxBytesInWrites * write.Bytes);

        bool[] added = [.. Enumerable.Range(0, 3).Select(_ => queue.TryAdd(new PendingWrite(write, long.MaxValue, 0)))];

        Assert.Equal([true, true, false], added);
    }
}
