using LockService.Store.Commit;

namespace LockService.Store.Batching.Writes;

/// <summary>Deadlines, quota rejections and idempotent replays, for every loop that serves several requests with one write.</summary>
/// <remarks>
/// One request must not fail the others in its batch. So each rule completes only the requests that it concerns, and the loop then tries
/// again with those that <see cref="PruneToPending"/> leaves.
/// </remarks>
internal static class SharedWriteRules
{
    /// <summary>Fails the overdue and the withdrawn requests, and removes all completed requests. Call this before each attempt.</summary>
    /// <returns>Whether any request is still pending.</returns>
    internal static bool PruneToPending<T>(this List<T> batch, TimeProvider clock)
        where T : WriteRequest
    {
        long now = clock.GetTimestamp();
        foreach (T request in batch)
        {
            if (request.Withdrawal.IsCancellationRequested)
            {
                request.TrySetException(new OperationCanceledException(request.Withdrawal));
            }
            else if (now >= request.Deadline.Timestamp)
            {
                request.TrySetException(StoreUnavailableException.Overtaken());
            }
        }

        batch.RemoveAll(static request => request.IsCompleted);
        return batch.Count > 0;
    }

    /// <summary>The deadline of an attempt: the earliest deadline of its requests.</summary>
    internal static Deadline FirstDeadline<T>(this List<T> batch)
        where T : WriteRequest => new(batch.Min(static request => request.Deadline.Timestamp));

    /// <summary>
    /// If a write failed on the idempotency record of a request, completes that request, so that its result is replayed. Does the same for
    /// the other requests whose records were found to exist.
    /// </summary>
    /// <returns>False if the write failed for another reason.</returns>
    internal static bool TryReplay<T>(this List<T> batch, CommitResult failure)
        where T : WriteRequest
    {
        if (failure.Attachment is null || !batch.Exists(request => request.Record == failure.Attachment))
        {
            return false;
        }

        foreach (T request in batch)
        {
            if (request.Record == failure.Attachment || failure.OtherFailedAttachments.Contains(request.Record))
            {
                request.CompleteForReplay();
            }
        }

        return true;
    }

    /// <summary>Whether a write was rejected because of its size or a quota, so that a part of it might still be accepted.</summary>
    internal static bool IsOverLimit(this CoordinationException failure) =>
        failure
            is QuotaExceededException
                or StoreUnavailableException { IsTooLarge: true }
                or StoreUnavailableException { IsOverQuota: true };

    /// <summary>The requests for the next write, if their order is free: first all that may share it, then one isolated at a time.</summary>
    internal static List<T> ForNextWrite<T>(this List<T> batch)
        where T : WriteRequest =>
        batch.TrueForAll(static request => request.IsIsolated) ? [batch[0]] : batch.FindAll(static request => !request.IsIsolated);

    /// <summary>
    /// Handles a rejection (<see cref="IsOverLimit"/>) of the write that the requests shared. A request fails only if it was rejected
    /// alone. Otherwise the likely cause is isolated: among the requests of the account that the quota names, the heaviest, or all if their
    /// weights are unknown.
    /// </summary>
    internal static void FailOrIsolate<T>(this List<T> batch, CoordinationException rejection)
        where T : WriteRequest
    {
        if (batch is [T alone])
        {
            alone.TrySetException(rejection);
            return;
        }

        List<T> overQuota = batch.FindAll(request => rejection is QuotaExceededException quota && request.Account == quota.Account);
        List<T> suspects = overQuota.Count > 0 ? overQuota : batch;
        if (suspects.MaxBy(static request => request.Weight) is { Weight: > 0 } heaviest)
        {
            suspects = [heaviest];
        }

        foreach (T request in suspects)
        {
            request.IsIsolated = true;
        }
    }

    /// <summary>Fails every request that has not completed.</summary>
    internal static void FailAll<T>(this List<T> batch, Exception failure)
        where T : WriteRequest
    {
        foreach (T request in batch)
        {
            request.TrySetException(failure);
        }
    }
}
