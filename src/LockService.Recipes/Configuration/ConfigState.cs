namespace LockService.Recipes;

/// <summary>What a configuration key is to be.</summary>
/// <param name="Body">Any bytes, <see cref="Configuration.MaxBodyBytes"/> at most.</param>
/// <param name="ContentType">What they are.</param>
/// <param name="By">Who puts it, for people to read.</param>
/// <param name="Comment">Why; null to say nothing.</param>
public sealed record NewConfig(ReadOnlyMemory<byte> Body, string ContentType, string By, string? Comment)
{
    /// <summary>The lease with which the key goes, in the moment in which it ends. Default: none. Each change says it anew.</summary>
    public string? LeaseId { get; init; }

    /// <summary>
    /// Whether the version takes the place of the newest one, if that has the same comment, instead of standing beside it. Default: false. So what a job
    /// writes on its way leaves one version, and drives no others out of the history.
    /// </summary>
    public bool ReplacesSameComment { get; init; }

    /// <summary>The pieces of the body; null if it has room in one node. They are written anew for each attempt to put it.</summary>
    internal NewPieces? Pieces { get; set; }
}

/// <summary>A version of a configuration key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Version">Counts from 1 for the key's life.</param>
/// <param name="Tag">The transaction that last changed the key; rises with every change, also across removal and re-creation.</param>
/// <param name="Size">The body's bytes.</param>
/// <param name="ContentType">What the body is.</param>
/// <param name="ModifiedAt">When the version was put, by the wall clock of an instance; for people to read.</param>
/// <param name="ModifiedBy">Who put it.</param>
/// <param name="Comment">Why; null if nothing was said.</param>
/// <param name="BodyName">What no other body is called, of whatever key. A version that was made the newest one again has the body of the earlier one.</param>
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
/// <param name="Body">Its body; null if the caller knows it or did not ask for it, or if it has more than 512 KiB.</param>
public sealed record ConfigValue(ConfigState State, ReadOnlyMemory<byte>? Body)
{
    /// <summary>
    /// A body of more than 512 KiB, piece by piece; each is there until the next one is asked for. Null for others, and in lists. Reading fails with
    /// <see cref="StoreUnavailableException"/> if the version is removed meanwhile.
    /// </summary>
    public IAsyncEnumerable<ReadOnlyMemory<byte>>? Pieces { get; init; }
}

/// <summary>What became of a rollback.</summary>
public abstract record RollBackResult
{
    private RollBackResult() { }

    /// <summary>The version is the newest one.</summary>
    /// <param name="State">The key after it.</param>
    public sealed record Done(ConfigState State) : RollBackResult;

    /// <summary>There is no such key or version.</summary>
    public sealed record NotFound : RollBackResult;

    /// <summary>The condition did not hold, and nothing was changed.</summary>
    public sealed record ConditionFailed : RollBackResult;
}

/// <summary>Something that happened to a configuration key.</summary>
/// <param name="Type">What happened.</param>
/// <param name="Key">The key; empty for <see cref="ConfigEventType.Resync"/>.</param>
public sealed record ConfigEvent(ConfigEventType Type, string Key) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => Type == ConfigEventType.Resync;

    /// <summary>The transaction that made the state that is told.</summary>
    internal long Tag { get; init; }

    /// <summary>The key as it is now; only for <see cref="ConfigEventType.Set"/>.</summary>
    public ConfigState? State { get; init; }

    /// <summary>All keys as they are now; only for <see cref="ConfigEventType.Resync"/>.</summary>
    public IReadOnlyList<ConfigState>? All { get; init; }
}

/// <summary>What can happen to configuration keys.</summary>
public enum ConfigEventType
{
    /// <summary>What happened until now may have been missed: all keys as they are now. The first event of every new stream.</summary>
    Resync,

    /// <summary>The key has a new version.</summary>
    Set,

    /// <summary>The key is gone.</summary>
    Removed,
}
