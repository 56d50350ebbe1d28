namespace LockService.Recipes.Leases;

/// <summary>The wait-for graph of all locks.</summary>
/// <param name="Waits">The edges, ordered by lock name and then by the waiter's position.</param>
/// <param name="Deadlocks">
/// Cycles of owner names, each ending with its first owner again. Of several cycles that share an owner, only one is listed.
/// </param>
/// <param name="IsTruncated">Whether reading stopped after about 10,000 edges, in which case deadlocks may be missing.</param>
public sealed record WaitGraph(IReadOnlyList<LockWait> Waits, IReadOnlyList<IReadOnlyList<string>> Deadlocks, bool IsTruncated);
