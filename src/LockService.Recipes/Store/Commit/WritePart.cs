using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// Operations that are attached to a recipe's write, such as an idempotency record. They commit with the write or make it fail, and the
/// part records which happened, so the recipe need not know about them.
/// </summary>
internal abstract class WritePart
{
    /// <summary>Whether the write has committed.</summary>
    internal bool IsDone { get; private set; }

    /// <summary>The error with which one of this part's operations failed; <see cref="ErrorCode.Ok"/> if none did.</summary>
    internal ErrorCode Rejection { get; private set; }

    /// <summary>The zxid of the commit; 0 if the write has not committed.</summary>
    internal long Zxid { get; private set; }

    /// <summary>Records that the write committed, or failed because of this part.</summary>
    internal void Complete(CommitResult result) => (IsDone, Rejection, Zxid) = (result.Committed, result.Error, result.Zxid);

    /// <summary>Clears the result after the write has undone the part, so that it can be added to another write.</summary>
    internal void Reset() => (IsDone, Zxid) = (false, 0);
}
