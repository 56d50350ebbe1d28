namespace LockService.Store.Documents;

/// <summary>The result of a change to a document.</summary>
/// <param name="IsEffective">False if the change was rejected.</param>
/// <param name="Outcome">The outcome from the change's decision.</param>
/// <param name="Zxid">The zxid of the write that included the change.</param>
/// <param name="WrittenAtMs">The commit time in Unix milliseconds, on the wall clock of ZooKeeper's leader. Informational only.</param>
internal readonly record struct DocumentResult<TOutcome>(bool IsEffective, TOutcome Outcome, long Zxid, long WrittenAtMs);
