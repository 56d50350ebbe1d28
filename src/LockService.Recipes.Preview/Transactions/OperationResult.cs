using System.Text.Json.Serialization;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Queues;

namespace LockService.Recipes.Preview.Transactions;

/// <summary>The result of one operation. Properties that do not apply to the operation are null.</summary>
public sealed record OperationResult
{
    /// <summary>Why the operation was rejected, if it was.</summary>
    public OperationRejection Rejection { get; init; }

    /// <summary>The value of a counter.</summary>
    public long? Value { get; init; }

    /// <summary>The value of a counter before an increment.</summary>
    public long? Previous { get; init; }

    /// <summary>The time until a counter expires.</summary>
    public TimeSpan? ExpiresIn { get; init; }

    /// <summary>The result for each message of an enqueue.</summary>
    public IReadOnlyList<EnqueueResult>? Enqueued { get; init; }

    /// <summary>The state of the configuration key that was read or written; null if the key does not exist.</summary>
    public ConfigState? Config { get; init; }

    /// <summary>The body of the configuration key, if it was read.</summary>
    public ReadOnlyMemory<byte>? Body { get; init; }

    /// <summary>The state of the lock that was read.</summary>
    [JsonIgnore]
    public LeaseResourceState? Lock { get; init; }

    /// <summary>The version of a counter.</summary>
    public long Version { get; init; }

    /// <summary>The time of a counter's last change. Informational only.</summary>
    public DateTimeOffset ModifiedAt { get; init; }

    /// <summary>
    /// Whether this result took several reads and the resource changed between them, so that the transaction must read again. For example,
    /// a configuration key was read, but its body was deleted before it could be fetched.
    /// </summary>
    [JsonIgnore]
    internal bool IsOutdated { get; init; }

    /// <summary>
    /// Fills in the transaction's zxid and commit time. A resource that the transaction itself changed gets that zxid as its version or
    /// tag, but the zxid is unknown until the commit, so the result holds 0 until then.
    /// </summary>
    internal OperationResult At(long zxid, long atMs) =>
        this with
        {
            Version = Version == 0 ? zxid : Version,
            ModifiedAt = Version == 0 ? DateTimeOffset.FromUnixTimeMilliseconds(atMs) : ModifiedAt,
            Config = Config is { Tag: 0 } ? Config with { Tag = zxid } : Config,
        };
}
