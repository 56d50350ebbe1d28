namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>The types of <see cref="ConfigEvent"/>.</summary>
public enum ConfigEventType
{
    /// <summary>A snapshot of all keys, which replaces events that may have been missed. Every new stream starts with one.</summary>
    Resync,

    /// <summary>The key has a new version.</summary>
    Set,

    /// <summary>The key was deleted.</summary>
    Removed,
}
