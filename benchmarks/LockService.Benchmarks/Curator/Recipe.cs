namespace LockService.Benchmarks.Curator;

/// <summary>What a client acquires. Each system has one semaphore, one election and one read-write lock.</summary>
/// <remarks><c>CuratorRecipes.java</c> matches these names.</remarks>
internal enum Recipe
{
    /// <summary>One permit of the semaphore.</summary>
    Permit,

    /// <summary>The leadership of the election.</summary>
    Leadership,

    /// <summary>The lock, shared with other readers.</summary>
    ReadLock,

    /// <summary>The same lock, exclusively.</summary>
    WriteLock,
}
