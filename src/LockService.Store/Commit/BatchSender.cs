using System.Diagnostics;
using LockService.Store.Sessions;
using LockService.Store.Telemetry;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Commit;

/// <summary>Sends a batch to ZooKeeper, and applies it at most once even when a reply is lost or the session expires.</summary>
/// <remarks>
/// <para>
/// After a connection loss the client cannot know whether ZooKeeper applied a transaction, and a blind resend could increment a counter
/// twice. So every batch starts with a conditional write to the pipeline's sequence znode (<see cref="SequenceZnode"/>). All attempts at
/// one batch expect the same version, which lets at most one of them succeed. The znode is persistent, so this also holds across sessions.
/// </para>
/// <list type="number">
/// <item>The <see cref="CommitPipeline"/> takes as many waiting writes as fit into a batch.</item>
/// <item>The batch is sent as <c>multi[setData(sequence znode, attempt number, expected version), writes...]</c>.</item>
/// <item>If one write fails, for example with a version conflict, its caller gets that error and the rest are sent again without it.</item>
/// <item>
/// If the connection or the session is lost, Polly resends the batch once the client has reconnected. In a new session, the resend leaves
/// out the writes that are bound to the old one (<see cref="AtomicWrite.Session"/>).
/// </item>
/// <item>
/// If the resend fails on the sequence znode, an earlier attempt was applied. The znode's data identifies that attempt, and its mzxid is
/// the zxid of the commit.
/// </item>
/// </list>
/// <para>Thread-safe, but the calls for one pipeline must not overlap.</para>
/// </remarks>
internal sealed partial class BatchSender(
    SessionManager sessions,
    RequestSizeLimit limit,
    RetryPipelines retries,
    TimeProvider clock,
    ILogger<BatchSender> logger
)
{
    /// <summary>How long a batch waits for a measurement of the <see cref="RequestSizeLimit"/> before it is sent anyway.</summary>
    private static readonly TimeSpan s_measurementWait = TimeSpan.FromSeconds(1);

    /// <summary>The send times of this instance's latest transactions.</summary>
    internal ZxidTimeline Timeline { get; } = new();

    /// <summary>Settles a batch: sends it, and resends it as often as necessary, until the outcome of all its writes is known.</summary>
    internal async Task SendUntilSettledAsync(PipelineState pipeline, Batch batch, CancellationToken stop)
    {
        try
        {
            using Activity? activity = Tracing.StartShared("transaction", batch.DequeueActivities());
            await retries.Writes.ExecuteAsync(token => SendOnCurrentSessionAsync(pipeline, batch, token), stop);
            if (batch.FirstSentAt is { } firstSentAt)
            {
                pipeline.Metrics.RecordSettled(clock.GetElapsedTime(firstSentAt.Timestamp));
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // An unexpected exception fails only this batch. It leaves the version of the sequence znode unknown, so the pipeline continues
            // with a new sequence znode.
            Log.Broken(logger, e);
            pipeline.Sequence.Replace();
            batch.Fail(new OutcomeUnknownException("An internal error left the outcome of the write unknown.", e));
        }

        pipeline.LastHadConflict = batch.HadConflict;
    }

    /// <summary>
    /// Sends the batch on the current session until the batch needs no further attempt. This is the callback that Polly retries: if it
    /// throws a <see cref="ZooKeeperException"/>, Polly backs off and calls it again (step 4 in the class remarks).
    /// </summary>
    private async ValueTask SendOnCurrentSessionAsync(PipelineState pipeline, Batch batch, CancellationToken cancellationToken)
    {
        try
        {
            ZooKeeperClient client = await sessions.WaitForClientAsync(cancellationToken);
            bool isSettled = false;
            while (!isSettled)
            {
                // The loop terminates, because each call that returns false has removed a write from the batch or replaced a lost sequence
                // znode.
                isSettled = await SendAsync(client, pipeline, batch, cancellationToken);
            }
        }
        catch (ZooKeeperException e) when (batch.IsOpen || RetryPipelines.IsTransient(e))
        {
            // Rethrow, so that Polly retries. While an earlier attempt's outcome is unknown, even a permanent error is retried: if the
            // pipeline gave up, it would not know which version of the sequence znode the next batch must expect.
            Log.Retried(logger, e.Message);
            throw;
        }
        catch (ZooKeeperException e)
        {
            sessions.ReportRejection((e as RequestRejectedException)?.Code ?? ErrorCode.Ok);
            batch.Fail(new StoreUnavailableException("ZooKeeper rejected the write.", e));
        }
    }

    /// <summary>Sends the batch as one <c>multi</c> and handles the reply (step 2 in the class remarks).</summary>
    /// <returns>True if the batch needs no further attempt; false if its remaining writes must be sent again.</returns>
    private async Task<bool> SendAsync(ZooKeeperClient client, PipelineState pipeline, Batch batch, CancellationToken cancellationToken)
    {
        await pipeline.Sequence.EnsureAsync(client, cancellationToken);
        await pipeline.CacheLimiter.ReserveAsync(client, pipeline.Sequence.Path, batch.Bytes, cancellationToken);
        if (MayBeTooLarge(batch))
        {
            await limit.MeasureAsync(s_measurementWait, cancellationToken);
        }

        batch.RejectOutdated(client);
        int expectedVersion = pipeline.Sequence.Version;
        pipeline.Attempts++;
        BatchAttempt? attempt = batch.NextAttempt(pipeline.Sequence.Path, expectedVersion, pipeline.Attempts);
        if (attempt is null)
        {
            return true;
        }

        int size = limit.IsLowered ? client.SizeOf(attempt.Transaction) : 0;
        if (size > limit.Bytes)
        {
            batch.RejectLargest(size, limit.Bytes);
            return false;
        }

        if (batch.FirstSentAt is null)
        {
            batch.FirstSentAt = SendTime.Now(clock);
            pipeline.Metrics.RecordSent(attempt.Writes, clock);
        }
        else
        {
            pipeline.Metrics.RecordResent();
        }

        Task<TransactionResult> commit = CommitAttemptAsync(client, batch, attempt, cancellationToken);
        foreach (PendingWrite write in attempt.Writes)
        {
            write.OnSent(client);
        }

        bool expectsConflicts = (batch.HadConflict || pipeline.LastHadConflict) && attempt.Writes.Length > 1;
        ConflictPrefetch? prefetch = null;
        if (expectsConflicts)
        {
            prefetch = new ConflictPrefetch(attempt.Writes, client, cancellationToken);
        }

        TransactionResult result = await commit;
        if (result.Committed)
        {
            Stat sequence = result.Parts[0].Stat!.Value;
            Invariant.Check(sequence.Version == expectedVersion + 1, "Each committed batch advances the sequence znode by exactly one.");
            pipeline.CacheLimiter.RecordCommit(pipeline.Sequence.Path, sequence.ModifiedZxid);
            pipeline.Sequence.Advance(batch.FirstSentAt.Value);
            Timeline.Record(sequence.ModifiedZxid, batch.FirstSentAt.Value.Timestamp);
            batch.CompleteApplied(attempt, sequence);
            return true;
        }

        if (result.FailedIndex > 0)
        {
            // One of the writes failed, so remove it from the batch (step 3 in the class remarks). ZooKeeper reports only the first failed
            // operation, so use the prefetched znode versions, if any, to remove the other conflicting writes too.
            (PendingWrite write, int index) = attempt.OwnerOf(result.FailedIndex);
            if (attempt.FindInconclusive(write, index, result.Error) is { Length: > 0 } postponed)
            {
                foreach (PendingWrite later in postponed)
                {
                    batch.Reject(later, CommitResult.Inconclusive);
                }

                return false;
            }

            batch.Reject(write, CommitResult.Rejected(write.Write, result.Error, index));
            if (prefetch is not null)
            {
                foreach ((PendingWrite outdated, CommitResult rejection) in await prefetch.FindConflictsAsync(write))
                {
                    batch.Reject(outdated, rejection);
                }
            }

            return false;
        }

        if (result.Error == ErrorCode.QuotaExceeded)
        {
            // ZooKeeper checks the quota before the version, so this says nothing about the sequence znode or about an earlier attempt.
            batch.MarkNotApplied();
            throw new RequestRejectedException(result.Error, pipeline.Sequence.Path);
        }

        if (batch.IsOpen)
        {
            await CompleteAppliedAttemptAsync(client, pipeline, batch, cancellationToken);
            return true;
        }

        // The write to the sequence znode failed, although no earlier attempt can have been applied. Only this pipeline writes that znode,
        // so it must have been deleted, usually by another instance's SequenceZnodeSweep, or ZooKeeper's data was replaced.
        batch.MarkNotApplied();
        bool isDataLost = false;
        if (result.Error is ErrorCode.NoNode or ErrorCode.BadVersion)
        {
            (_, Stat? stored) = await pipeline.Sequence.ReadAsync(client, cancellationToken);
            isDataLost = pipeline.Sequence.ProvesDataLoss(stored?.Version);
        }

        ReplaceSequenceZnode(pipeline, batch, isDataLost);
        return false;
    }

    /// <summary>Reports that the sequence znode is not as the pipeline left it, and continues with a new one.</summary>
    private void ReplaceSequenceZnode(PipelineState pipeline, Batch batch, bool isDataLost)
    {
        if (isDataLost)
        {
            Log.DataLost(logger, pipeline.Sequence.Path, pipeline.Sequence.Version);
            pipeline.Metrics.RecordDataLoss();
        }
        else if (batch.IsOpen)
        {
            Log.OutcomeLost(logger);
        }
        else
        {
            Log.SequenceZnodeLost(logger);
        }

        pipeline.Sequence.Replace();
    }

    /// <summary>
    /// Whether the server may close the connection because of the batch's size: it is large and the limit was never measured, or the
    /// connection was already lost twice while it was in flight.
    /// </summary>
    private bool MayBeTooLarge(Batch batch)
    {
        if (batch.OpenAttempts >= 2)
        {
            return batch.Bytes > ServerProbes.MinRequestLimit / 2;
        }

        return !limit.WasMeasured && batch.Bytes > RequestSizeLimit.SafeBytes;
    }

    /// <summary>Sends the attempt. If no result arrives, records in the batch whether the attempt may have been applied.</summary>
    private static async Task<TransactionResult> CommitAttemptAsync(
        ZooKeeperClient client,
        Batch batch,
        BatchAttempt attempt,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await client.CommitAsync(attempt.Transaction, cancellationToken);
        }
        catch (Exception e)
            when (e
                    is ZooKeeperException { Outcome: RequestOutcome.Unknown }
                        or RequestAbandonedException { Outcome: RequestOutcome.Unknown }
            )
        {
            batch.MarkOutcomeUnknown(attempt);
            throw;
        }
        catch (ZooKeeperException)
        {
            batch.MarkNotApplied();
            throw;
        }
    }

    /// <summary>
    /// Reads from the sequence znode which earlier attempt was applied, and completes the batch with that attempt's outcome (step 5 in the
    /// class remarks).
    /// </summary>
    private async Task CompleteAppliedAttemptAsync(
        ZooKeeperClient client,
        PipelineState pipeline,
        Batch batch,
        CancellationToken cancellationToken
    )
    {
        (long? number, Stat? stored) = await pipeline.Sequence.ReadAsync(client, cancellationToken);
        if (number is null || batch.FindOpen(number.Value) is not { } attempt)
        {
            ReplaceSequenceZnode(pipeline, batch, pipeline.Sequence.ProvesDataLoss(stored?.Version));
            batch.Fail(new OutcomeUnknownException("The store's reply was lost, and the outcome can no longer be determined."));
            return;
        }

        pipeline.Sequence.Advance(batch.FirstSentAt!.Value);
        batch.CompleteApplied(attempt, stored!.Value);
        Log.Settled(logger, attempt.Writes.Length);
    }

    /// <summary>Deletes the sequence znode of a pipeline that has stopped. Gives up after a second.</summary>
    internal async Task DeleteSequenceZnodeAsync(PipelineState pipeline)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1), clock);
        try
        {
            await pipeline.Sequence.DeleteAsync(sessions.Current, timeout.Token);
        }
        catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
        {
            Log.SequenceZnodeLeft(logger, e.Message);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(30, LogLevel.Information, "Resending a batch of writes to ZooKeeper: {Reason}")]
        internal static partial void Retried(ILogger logger, string reason);

        [LoggerMessage(31, LogLevel.Information, "The store's reply to a batch of {Writes} writes was lost, but the batch was applied")]
        internal static partial void Settled(ILogger logger, int writes);

        [LoggerMessage(
            32,
            LogLevel.Warning,
            "The commit pipeline's sequence znode was lost. Another instance deletes it after an outage of several minutes, "
                + "but ZooKeeper may also have lost data. The pipeline continues with a new znode"
        )]
        internal static partial void SequenceZnodeLost(ILogger logger);

        [LoggerMessage(
            33,
            LogLevel.Warning,
            "The commit pipeline's sequence znode was lost. Another instance deletes it after an outage of several minutes, "
                + "but ZooKeeper may also have lost data. The pipeline continues with a new znode. "
                + "The outcome of the writes that were in flight is unknown"
        )]
        internal static partial void OutcomeLost(ILogger logger);

        [LoggerMessage(
            39,
            LogLevel.Error,
            "ZooKeeper has lost acknowledged writes: {Path} had version {Version}, and is now older or missing. "
                + "Locks may have two holders, and counters may have gone back. "
                + "See docs/operations/troubleshooting.md#zookeeperlostwrites"
        )]
        internal static partial void DataLost(ILogger logger, string path, int version);

        [LoggerMessage(35, LogLevel.Error, "A batch could not be settled")]
        internal static partial void Broken(ILogger logger, Exception exception);

        [LoggerMessage(
            34,
            LogLevel.Information,
            "The commit pipeline's sequence znode could not be deleted; the periodic cleanup will delete it later: {Reason}"
        )]
        internal static partial void SequenceZnodeLeft(ILogger logger, string reason);
    }
}

/// <summary>What a commit pipeline carries from one batch to the next.</summary>
/// <param name="Sequence">The sequence znode. No other pipeline, on any instance, may ever use the same one.</param>
/// <param name="CacheLimiter">The sizes of the recent transactions.</param>
/// <param name="Metrics">The pipeline's counts and durations.</param>
internal sealed record PipelineState(SequenceZnode Sequence, CommitLogCacheLimiter CacheLimiter, PipelineMetrics Metrics)
{
    /// <summary>The number of attempts so far, which is also the number of the latest attempt.</summary>
    internal long Attempts { get; set; }

    internal bool LastHadConflict { get; set; }
}
