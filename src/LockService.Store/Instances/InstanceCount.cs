namespace LockService.Store.Instances;

/// <summary>The number of live service instances, as last read by the <see cref="InstanceRegistry"/>.</summary>
internal sealed class InstanceCount
{
    private volatile int _count;
    private volatile bool _isAlone;

    /// <summary>
    /// Whether the count comes from an <see cref="InstanceRegistry"/>. False for an instance that runs without its background tasks, which
    /// include the registry.
    /// </summary>
    internal bool IsKnown => _count > 0;

    /// <summary>The number of instances including this one. Without a registry, one other instance is assumed.</summary>
    internal int Total => IsKnown ? _count : 2;

    /// <summary>The number of instances besides this one.</summary>
    internal int Others => Total - 1;

    /// <summary>Whether a read of the registry has found no other instance. Unlike <see cref="Others"/>, it assumes nothing at start-up.</summary>
    internal bool IsAlone => _isAlone;

    /// <summary>Records the number of registered instances. This instance counts even if it is not registered yet.</summary>
    internal void Update(int registered)
    {
        _count = Math.Max(1, registered);
        _isAlone = registered == 1;
    }
}
