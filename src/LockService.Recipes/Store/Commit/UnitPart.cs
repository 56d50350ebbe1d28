using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// Operations of a unit that travel along with the effect of a recipe, such as the record of a request under a key. They happen together with that
/// effect or prevent it, and the part is told which. The recipe need not know what travels along.
/// </summary>
internal abstract class UnitPart
{
    /// <summary>Whether it happened, and with it the whole unit.</summary>
    internal bool IsDone { get; private set; }

    /// <summary>Why one of its operations was refused, and with it the whole unit; <see cref="ErrorCode.Ok"/> if none was.</summary>
    internal ErrorCode Refusal { get; private set; }

    /// <summary>The transaction in which it happened; 0 if it did not.</summary>
    internal long Zxid { get; private set; }

    /// <summary>The unit was committed, or refused because of this part.</summary>
    internal void Settle(CommitResult result) => (IsDone, Refusal, Zxid) = (result.Committed, result.Error, result.Zxid);

    /// <summary>Its unit has undone it, and it is to be part of another one.</summary>
    internal void Reset() => (IsDone, Zxid) = (false, 0);
}
