namespace LockService.Testing.Histories;

/// <summary>The operations on a configuration key.</summary>
public enum ConfigCall
{
    /// <summary>Reads the latest version.</summary>
    Read,

    /// <summary>Writes a new version unconditionally.</summary>
    Put,

    /// <summary>Writes the first version, if the key does not exist.</summary>
    Create,

    /// <summary>Writes a new version, if the key has not changed since the client read it.</summary>
    Replace,

    /// <summary>Writes an earlier version's body as a new version.</summary>
    RollBack,

    /// <summary>Deletes the key.</summary>
    Remove,
}

/// <summary>One request about a configuration key. Times are on one monotonic clock.</summary>
public sealed record ConfigOperation
{
    /// <summary>The key.</summary>
    public required string Key { get; init; }

    /// <summary>The type of operation.</summary>
    public required ConfigCall Call { get; init; }

    /// <summary>When the first attempt was sent.</summary>
    public required TimeSpan Invoked { get; init; }

    /// <summary>When the last response arrived, or the client gave up.</summary>
    public required TimeSpan Completed { get; init; }

    /// <summary>The outcome. A rejection means that the precondition failed, or that the key or version did not exist.</summary>
    public required CallOutcome Outcome { get; init; }

    /// <summary>The body that was written or read, or empty. Every write uses a unique body.</summary>
    public string Body { get; init; } = "";

    /// <summary>The version in the response, or 0 if the key did not exist.</summary>
    public long Version { get; init; }

    /// <summary>The entity tag in the response, or 0 if there was none.</summary>
    public long Tag { get; init; }

    /// <summary>The version that a Replace expects, or that a RollBack restores.</summary>
    public long KnownVersion { get; init; }

    /// <summary>The body that a Replace expects.</summary>
    public string KnownBody { get; init; } = "";

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Call} of {Key} from {Invoked.TotalMilliseconds:F1} to {Completed.TotalMilliseconds:F1} ms: {Outcome}, version {Version} '{Body}', tag {Tag}"
        + (KnownVersion > 0 ? $", on version {KnownVersion} '{KnownBody}'" : "");
}

/// <summary>A state of a key that a watcher received.</summary>
/// <param name="Watcher">The watcher's name. Each watcher's sightings must be listed in the order received.</param>
/// <param name="Key">The key.</param>
/// <param name="Tag">The entity tag, or 0 if the key was deleted.</param>
public sealed record ConfigSighting(string Watcher, string Key, long Tag);
