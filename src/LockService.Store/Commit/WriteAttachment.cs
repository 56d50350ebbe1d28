using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>
/// Operations that are attached to a recipe's write, such as the creation of an idempotency record. They commit together with the write, or
/// one of them fails and causes the write to be rejected. This object records that result, so the recipe does not have to interpret the
/// failure of operations that are not its own.
/// </summary>
internal abstract class WriteAttachment
{
    /// <summary>Whether the write has committed.</summary>
    internal bool IsDone { get; private set; }

    /// <summary>The error with which one of this attachment's operations failed; <see cref="ErrorCode.Ok"/> if none did.</summary>
    internal ErrorCode Rejection { get; private set; }

    /// <summary>The zxid of the commit; 0 if the write has not committed.</summary>
    internal long Zxid { get; private set; }

    /// <summary>Records that the write committed, or failed because of this attachment.</summary>
    internal virtual void Complete(CommitResult result) => (IsDone, Rejection, Zxid) = (result.Committed, result.Error, result.Zxid);
}
