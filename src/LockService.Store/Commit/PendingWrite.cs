using System.Diagnostics;
using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>A submitted write and the task that its caller awaits. Thread-safe.</summary>
/// <remarks>
/// The pipeline's loop moves the write from waiting to sent, and a timeout or cancellation moves it from waiting to withdrawn. These atomic
/// transitions exclude each other, so a write that is reported as not applied is never sent afterwards. If a write commits after its caller
/// has given up, <see cref="AtomicWrite.OnLateCommit"/> is called.
/// </remarks>
internal sealed class PendingWrite(AtomicWrite write, long deadline, long submittedAt)
{
    private const int Waiting = 0;
    private const int Sent = 1;
    private const int Withdrawn = 2;

    private readonly TaskCompletionSource<CommitResult> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _phase;
    private volatile bool _isSettled;

    internal AtomicWrite Write => write;

    /// <summary>When the write was submitted, as a monotonic timestamp.</summary>
    internal long SubmittedAt => submittedAt;

    /// <summary>The queueing span in the caller's trace; null if the trace is not sampled.</summary>
    internal Activity? Activity { get; init; }

    /// <summary>The quota callbacks, which count the write's usage when it commits; null if the usage is not counted.</summary>
    internal WriteAdmission? Admission { get; init; }

    /// <summary>Whether a conflict is likely enough to read <see cref="AtomicWrite.Reread"/> behind each attempt.</summary>
    internal bool ExpectsConflict { get; init; }

    /// <summary>The read behind the latest attempt, whose result is null if it failed; null if no read was sent.</summary>
    internal Task<NodeData?[]?>? Rereading { get; private set; }

    internal Task<CommitResult> Result => _result.Task;

    /// <summary>Whether the caller's task has completed. If so, the write need not be sent.</summary>
    internal bool IsCompleted => _result.Task.IsCompleted;

    /// <summary>Whether ZooKeeper's result is known. A write whose caller has given up is completed, but may still occupy its pipeline.</summary>
    internal bool IsSettled => _isSettled;

    /// <summary>Claims the write for sending; false if it has been withdrawn or completed.</summary>
    internal bool TryStartSending()
    {
        Interlocked.CompareExchange(ref _phase, Sent, Waiting);
        return Volatile.Read(ref _phase) == Sent && !IsCompleted;
    }

    /// <summary>Called right after an attempt was sent. ZooKeeper executes a session's requests in order, so a read sees its outcome.</summary>
    internal void OnSent(ZooKeeperClient client)
    {
        if (ExpectsConflict && write.Reread.Count > 0)
        {
            Rereading = TryRereadAsync(client);
        }
    }

    /// <summary>
    /// Moves the write from sent back to waiting, once it is certain that no attempt was applied. If the deadline then passes, the caller
    /// is told that the write was not applied, instead of that its outcome is unknown.
    /// </summary>
    internal void BackToWaiting() => Interlocked.CompareExchange(ref _phase, Waiting, Sent);

    /// <summary>Fails the write if its deadline has passed: as not applied if it can be withdrawn, and otherwise as unknown.</summary>
    internal void FailIfOverdue(long now)
    {
        if (now < deadline || IsCompleted)
        {
            return;
        }

        bool isWithdrawn = TryWithdraw();
        _result.TrySetException(
            isWithdrawn
                ? new StoreUnavailableException("The store did not respond in time.")
                : new OutcomeUnknownException("The store's reply was lost or did not arrive in time.")
        );
    }

    /// <summary>Cancels the caller's wait. A write that has been sent may still be applied.</summary>
    internal void Cancel(CancellationToken cancellationToken)
    {
        TryWithdraw();
        _result.TrySetCanceled(cancellationToken);
    }

    /// <summary>Reports ZooKeeper's result to the write's <see cref="WriteAttachment"/>s, to its callbacks and to the caller.</summary>
    internal void Complete(CommitResult result)
    {
        write.CompleteAttachments(result);
        if (result.Committed)
        {
            Admission?.OnCommitted(write, result.Zxid);
            write.OnCommit?.Invoke(result);
        }

        _isSettled = true;
        bool isLate = !_result.TrySetResult(result);
        if (isLate && result.Committed)
        {
            write.OnLateCommit?.Invoke(result);
        }
    }

    /// <summary>Fails the write for a reason other than the rejection of one of its operations.</summary>
    internal void Fail(Exception failure) => _result.TrySetException(failure);

    private async Task<NodeData?[]?> TryRereadAsync(ZooKeeperClient client)
    {
        try
        {
            var batch = new ReadBatch();
            foreach (string path in write.Reread)
            {
                batch.GetData(path);
            }

            ReadBatchResult read = await client.ReadAsync(batch);
            return [.. Enumerable.Range(0, write.Reread.Count).Select(read.Data)];
        }
        catch (Exception e) when (e is ZooKeeperException or ObjectDisposedException)
        {
            return null;
        }
    }

    private bool TryWithdraw() => Interlocked.CompareExchange(ref _phase, Withdrawn, Waiting) == Waiting;
}
