using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>The result of an <see cref="AtomicWrite"/>, which was either committed or rejected as a whole.</summary>
/// <param name="Error">The error of the operation that failed; <see cref="ErrorCode.Ok"/> if committed.</param>
/// <param name="FailedIndex">The index of the operation that failed; -1 if no operation failed.</param>
/// <param name="Zxid">The zxid of the transaction; 0 if the write was rejected.</param>
internal sealed record CommitResult(ErrorCode Error, int FailedIndex, long Zxid)
{
    /// <summary>The write was not applied, because its <see cref="AtomicWrite.Session"/> has ended. The writer must read again.</summary>
    internal static readonly CommitResult SessionEnded = new(ErrorCode.SessionExpired, -1, 0);

    /// <summary>
    /// The write has failed, possibly on the effect of an earlier write in the same <c>multi</c>. That effect was rolled back and may never
    /// be applied, so the error proves nothing about the store. <see cref="CommitPipelines"/> submits the write again instead of returning
    /// this result.
    /// </summary>
    internal static readonly CommitResult Inconclusive = new(ErrorCode.RuntimeInconsistency, -1, 0);

    /// <summary>
    /// Set if the pipeline removed the write from its batch without sending it. <see cref="PipelineGroup.CommitAsync"/> throws this
    /// instead of returning the result.
    /// </summary>
    internal StoreUnavailableException? Failure { get; init; }

    /// <summary>The commit time in Unix milliseconds, on the wall clock of ZooKeeper's leader; 0 if the write was rejected.</summary>
    internal long CommittedAtMs { get; init; }

    /// <summary>
    /// The <see cref="WriteAttachment"/>, such as an idempotency record, whose operation failed; null if no such operation failed.
    /// </summary>
    internal WriteAttachment? Attachment { get; init; }

    /// <summary>
    /// The later attachments of the write that would have failed like <see cref="Attachment"/>, because their znodes exist too.
    /// </summary>
    internal IReadOnlyList<WriteAttachment> OtherFailedAttachments { get; init; } = [];

    /// <summary>
    /// The znodes of <see cref="AtomicWrite.Reread"/> after a rejection, null for a missing one; null if they were not read.
    /// </summary>
    internal IReadOnlyList<NodeData?>? Reread { get; init; }

    internal bool Committed => Error == ErrorCode.Ok;

    internal static CommitResult Rejected(AtomicWrite write, ErrorCode error, int failedIndex) =>
        new(error, failedIndex, 0) { Attachment = write.AttachmentAt(failedIndex) };
}
