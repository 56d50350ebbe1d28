using LockService.Store.Commit;

namespace LockService.Recipes.Queues.Storage;

/// <summary>The decision of one attempt to change a queue.</summary>
/// <param name="Result">The request's result. It is returned if the plan's write commits, or if the plan has nothing to write.</param>
/// <param name="AddTo">Adds the operations, including the idempotency record; null if there is nothing to write.</param>
/// <param name="OnCommitted">Updates this instance's caches and timers after the commit.</param>
internal readonly record struct QueuePlan<T>(T Result, Action<AtomicWrite>? AddTo = null, Action<CommitResult>? OnCommitted = null);
