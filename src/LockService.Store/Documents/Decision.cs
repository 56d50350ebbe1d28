using LockService.Store.Commit;

namespace LockService.Store.Documents;

/// <summary>The decision of a change: the new content and the outcome for the caller.</summary>
/// <param name="IsEffective">False if the change is rejected and the document stays unchanged.</param>
/// <param name="Outcome">The outcome to return to the caller.</param>
internal readonly record struct Decision<T, TOutcome>(bool IsEffective, T Content, TOutcome Outcome)
{
    /// <summary>
    /// Adds further operations to the same transaction; null for none. They must not fail permanently, or the write is retried until its
    /// deadline.
    /// </summary>
    internal Action<AtomicWrite>? ExtraOperations { get; init; }
}
