namespace LockService.Recipes.Store.Batching.Writes;

/// <summary>A <see cref="BatchingQueue{T}"/> whose requests share writes, but keep their own deadlines and quotas.</summary>
/// <remarks>
/// An attempt times out at the deadline of its oldest request. While ZooKeeper is unavailable, a batch collects requests of very different
/// ages, and a request that has just arrived must not fail with the oldest one. So if a timed-out attempt is known not to have been
/// applied, the younger requests are tried again.
/// </remarks>
internal abstract class WriteBatcher<T>(long capacity, TimeProvider clock) : BatchingQueue<T>(capacity)
    where T : WriteRequest
{
    protected TimeProvider Clock => clock;

    /// <summary>Writes and completes the pending requests of the current batch.</summary>
    /// <exception cref="StoreUnavailableException">No pending request was applied.</exception>
    /// <exception cref="QuotaExceededException">No pending request was applied.</exception>
    protected abstract Task WriteBatchAsync();

    protected sealed override async Task ProcessBatchAsync()
    {
        while (CurrentBatch.KeepPending(clock))
        {
            try
            {
                await WriteBatchAsync();
            }
            catch (QuotaExceededException e)
            {
                CurrentBatch.Reject(e);
            }
            catch (StoreUnavailableException e) when (CurrentBatch.Exists(IsOverdue))
            {
                CurrentBatch.FindAll(IsOverdue).FailAll(e);
            }
        }
    }

    protected override void Fail(Exception failure) => CurrentBatch.FailAll(failure);

    private bool IsOverdue(T request) => request.Deadline.HasPassed(clock);
}
