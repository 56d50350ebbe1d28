using LockService.Store.Background;

namespace LockService.Store.Batching.Writes;

/// <summary>A <see cref="BatchingQueue{T}"/> whose requests share writes, but keep their own deadlines and quotas.</summary>
/// <remarks>
/// An attempt times out at the deadline of its oldest request. While ZooKeeper is unavailable, a batch collects requests of very different
/// ages, and a request that has just arrived must not fail with the oldest one. So if a timed-out attempt is known not to have been
/// applied, the younger requests are tried again.
/// </remarks>
internal abstract class WriteBatcher<T>(BackgroundWork background, long capacity, TimeProvider clock)
    : BatchingQueue<T>(background, capacity)
    where T : WriteRequest
{
    /// <summary>
    /// How early a timeout may occur. Timers use a coarser clock than deadlines, with a resolution of up to 10 ms on Linux and 16 ms on
    /// Windows, so a read often times out just before its deadline has passed.
    /// </summary>
    private static readonly TimeSpan s_timerTolerance = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// The time that a request must have left to be tried again. Under steady load, the next oldest request is always close to its
    /// deadline too. Without this margin every attempt would time out, even after ZooKeeper has recovered (a livelock).
    /// </summary>
    private static readonly TimeSpan s_minAttemptTime = TimeSpan.FromMilliseconds(250);

    protected TimeProvider Clock => clock;

    /// <summary>Writes and completes the pending requests of the current batch.</summary>
    /// <exception cref="StoreUnavailableException">No pending request was applied.</exception>
    protected abstract Task WriteBatchAsync();

    protected sealed override async Task ProcessBatchAsync()
    {
        while (CurrentBatch.PruneToPending(clock))
        {
            // The attempt can time out at this deadline even after the request has been cancelled and removed from the batch.
            Deadline first = CurrentBatch.FirstDeadline();
            try
            {
                await WriteBatchAsync();
            }
            catch (StoreUnavailableException e) when (IsReached(first) || CurrentBatch.Exists(IsOverdue))
            {
                CurrentBatch.FindAll(request => request.Deadline.Remaining(clock) <= s_minAttemptTime).FailAll(e);
            }
        }
    }

    protected override void Fail(Exception failure) => CurrentBatch.FailAll(failure);

    private bool IsOverdue(T request) => IsReached(request.Deadline);

    private bool IsReached(Deadline deadline) => deadline.Remaining(clock) <= s_timerTolerance;
}
