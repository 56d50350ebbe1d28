using System.Diagnostics;
using LockService.Store.Telemetry;
using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>The callers' side of the <see cref="CommitPipeline"/>s that share one <see cref="WriteQueue"/>. Thread-safe.</summary>
internal sealed class PipelineGroup(WriteQueue waiting, PipelineMetrics metrics, TimeProvider clock)
{
    internal WriteQueue Waiting => waiting;

    /// <summary>Whether the latest batch of any of the pipelines had to be resent without one of its writes.</summary>
    internal bool LastHadConflict { get; set; }

    /// <summary>Submits a write and waits for its outcome.</summary>
    /// <returns>The commit, or the error of the operation that failed.</returns>
    /// <exception cref="StoreUnavailableException">
    /// The write was not applied and never will be: the deadline passed before it was sent, or the queue is full.
    /// </exception>
    /// <exception cref="OutcomeUnknownException">The outcome was still unknown at the deadline.</exception>
    /// <exception cref="OperationCanceledException">The caller stopped waiting. The write may still be applied.</exception>
    internal async Task<CommitResult> CommitAsync(
        AtomicWrite write,
        WriteAdmission admission,
        bool expectsConflict,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        using Activity? activity = Tracing.Start("change");
        long submittedAt = clock.GetTimestamp();
        Activity? queued = null;
        if (activity is not null)
        {
            queued = Tracing.Enqueue();
        }

        var pending = new PendingWrite(write, deadline.Timestamp, submittedAt)
        {
            Activity = queued,
            Admission = admission,
            ExpectsConflict = expectsConflict,
        };
        try
        {
            if (!Waiting.TryAdd(pending))
            {
                throw new StoreUnavailableException("Too many writes to the store are already pending on this instance.");
            }

            using (cancellationToken.UnsafeRegister(static (state, token) => ((PendingWrite)state!).Cancel(token), pending))
            {
                CommitResult result = await pending.Result;
                if (result.Failure is { } failure)
                {
                    throw failure;
                }

                if (result.Committed)
                {
                    return result;
                }

                metrics.RecordFailure(WriteFailure.Rejected);
                return await WithRereadAsync(result, pending, deadline);
            }
        }
        catch (CoordinationException e)
        {
            metrics.RecordFailure(e is OutcomeUnknownException ? WriteFailure.Unknown : WriteFailure.Unavailable);
            throw;
        }
    }

    /// <summary>Adds the result of the read that was sent behind a rejected write, if it arrives before the deadline.</summary>
    private async Task<CommitResult> WithRereadAsync(CommitResult rejection, PendingWrite pending, Deadline deadline)
    {
        if (pending.Rereading is not { } reading || rejection.FailedIndex < 0)
        {
            return rejection;
        }

        await ((Task)reading).WaitAsync(deadline.Remaining(clock), clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!reading.IsCompleted)
        {
            return rejection;
        }

        NodeData?[]? nodes = await reading;
        return rejection with { Reread = nodes };
    }
}
