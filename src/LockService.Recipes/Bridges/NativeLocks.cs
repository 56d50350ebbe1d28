using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Reads;

namespace LockService.Recipes.Bridges;

/// <summary>Finds the Curator or kazoo lock with which a lock is bridged.</summary>
internal sealed class NativeLocks(
    StoreReader store,
    BatchedReads reads,
    CommitPipelines pipelines,
    CoordinationOptions options,
    TimeProvider clock
)
{
    /// <returns>Null if no configured bridge covers the lock.</returns>
    internal NativeLock? Find(string lockName) =>
        options.Bridges.FirstOrDefault(one => one.Covers(lockName)) is { } bridge
            ? new NativeLock(store, reads, pipelines, clock, bridge, lockName)
            : null;
}
