namespace LockService.Recipes.Leases;

/// <summary>The wait-for graph of all locks.</summary>
/// <param name="Waits">The edges, ordered by lock name and then by the waiter's position.</param>
/// <param name="Deadlocks">
/// Cycles of owner names, each ending with its first owner again. Of several cycles that share an owner, only one is listed.
/// </param>
/// <param name="IsTruncated">Whether reading stopped after about 10,000 edges, in which case deadlocks may be missing.</param>
public sealed record WaitGraph(IReadOnlyList<LockWait> Waits, IReadOnlyList<IReadOnlyList<string>> Deadlocks, bool IsTruncated);

/// <summary>An edge of the wait-for graph.</summary>
/// <param name="Lock">The lock's name.</param>
/// <param name="Waiter">The owner that waits.</param>
/// <param name="Blocker">The owner that holds the lock or is an earlier waiter.</param>
/// <param name="Holds">True if the blocker is a holder, false if it is a waiter.</param>
/// <param name="Waiting">The approximate time for which the waiter has waited.</param>
public sealed record LockWait(string Lock, string Waiter, string Blocker, bool Holds, TimeSpan Waiting);

/// <summary>A holder that has kept other clients out.</summary>
/// <param name="Kind"><c>locks</c>, <c>semaphores</c> or <c>once</c>.</param>
/// <param name="Name">The resource's name.</param>
/// <param name="Owner">The holder's display name.</param>
/// <param name="Blocking">The time from the first request that waited for this holder or was rejected, to the latest.</param>
public sealed record BlockingHolder(string Kind, string Name, string Owner, TimeSpan Blocking);
