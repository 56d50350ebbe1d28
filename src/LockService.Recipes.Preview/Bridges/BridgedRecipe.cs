namespace LockService.Recipes.Preview.Bridges;

/// <summary>
/// The lock recipes of other ZooKeeper libraries. Each recipe queues its clients as sequential znodes with its own naming scheme and
/// ignores other znodes, so clients exclude each other only if they use the same recipe.
/// </summary>
public enum BridgedRecipe
{
    /// <summary>kazoo's <c>Lock</c>, <c>WriteLock</c> and <c>ReadLock</c>.</summary>
    Kazoo,

    /// <summary>Curator's <c>InterProcessMutex</c>.</summary>
    InterProcessMutex,

    /// <summary>Curator's <c>InterProcessReadWriteLock</c>, the only Curator recipe that supports shared mode.</summary>
    InterProcessReadWriteLock,
}
