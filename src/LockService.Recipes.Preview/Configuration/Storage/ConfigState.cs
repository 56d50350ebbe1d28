using LockService.Store.Feeds;

namespace LockService.Recipes.Preview.Configuration.Storage;

/// <summary>A value to write to a configuration key.</summary>
/// <param name="Body">Any bytes, <see cref="ConfigurationRecipe.MaxBodyBytes"/> at most.</param>
/// <param name="ContentType">The media type of the body.</param>
/// <param name="By">The author of the version.</param>
/// <param name="Comment">The author's comment; null for none.</param>
public sealed record NewConfig(ReadOnlyMemory<byte> Body, string ContentType, string By, string? Comment)
{
    /// <summary>
    /// A lease to bind the key to: the key is deleted when that lease ends. Default none. A write without a lease id removes an earlier
    /// binding.
    /// </summary>
    public string? LeaseId { get; init; }
}

/// <summary>A version of a configuration key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Version">The version number, which starts at 1 when the key is created.</param>
/// <param name="Tag">The entity tag: the zxid of the key's last change. It increases even across deletion and re-creation.</param>
/// <param name="Size">The size of the body in bytes.</param>
/// <param name="ContentType">The media type of the body.</param>
/// <param name="ModifiedAt">When the version was written, on an instance's wall clock. Informational only.</param>
/// <param name="ModifiedBy">The author of the version.</param>
/// <param name="Comment">The author's comment; null for none.</param>
/// <param name="BodyName">The globally unique name of the body. A rollback shares the body of the version that it restores.</param>
public sealed record ConfigState(
    string Key,
    long Version,
    long Tag,
    int Size,
    string ContentType,
    DateTimeOffset ModifiedAt,
    string ModifiedBy,
    string? Comment,
    string BodyName
);

/// <summary>A version of a configuration key, with its body.</summary>
/// <param name="State">The version.</param>
/// <param name="Body">The body; null if the caller already has it or did not request it.</param>
public sealed record ConfigValue(ConfigState State, ReadOnlyMemory<byte>? Body);

/// <summary>The result of a rollback.</summary>
public abstract record RollBackResult
{
    private RollBackResult() { }

    /// <summary>The version was restored.</summary>
    /// <param name="State">The new state of the key.</param>
    public sealed record Done(ConfigState State) : RollBackResult;

    /// <summary>There is no such key or version.</summary>
    public sealed record NotFound : RollBackResult;

    /// <summary>The condition did not hold, and nothing was changed.</summary>
    public sealed record ConditionFailed : RollBackResult;
}

/// <summary>A change to a configuration key.</summary>
/// <param name="Type">What happened.</param>
/// <param name="Key">The key; empty for <see cref="ConfigEventType.Resync"/>.</param>
public sealed record ConfigEvent(ConfigEventType Type, string Key) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => Type == ConfigEventType.Resync;

    /// <summary>The zxid of the change.</summary>
    internal long Tag { get; init; }

    /// <summary>The key as it is now; only for <see cref="ConfigEventType.Set"/>.</summary>
    public ConfigState? State { get; init; }

    /// <summary>All keys as they are now; only for <see cref="ConfigEventType.Resync"/>.</summary>
    public IReadOnlyList<ConfigState>? All { get; init; }
}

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
