using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Store;
using LockService.Store.Idempotency;

namespace LockService.Recipes.Leases.Model;

/// <summary>An entry in <see cref="LeaseDocument.Waiters"/>. It contains everything that another instance needs to grant the lease.</summary>
internal sealed record Waiter : StoredRecord
{
    /// <summary>How long the position of a disconnected client is kept for a retry with the same idempotency key.</summary>
    internal static readonly TimeSpan RetryWindow = TimeSpan.FromSeconds(10);

    /// <summary>The waiter's unique id, which becomes the name of its lease's znode.</summary>
    public required string Node { get; init; }

    /// <summary>
    /// The name of the ephemeral znode in <c>sessions/</c> that belongs to the instance serving this waiter. Once that znode is gone, the
    /// instance is considered dead and the waiter is removed, or paused for <see cref="RetryWindow"/> if it has an idempotency key.
    /// </summary>
    public required string Session { get; init; }

    /// <summary>The content of the future lease's znode.</summary>
    public required LeaseRecord Lease
    {
        get;
        init => (field, Bytes) = (value, SizeOf(value ?? throw new JsonException("A waiter must have a lease.")));
    }

    /// <summary>The idempotency record to create with the grant; null if the request has no key.</summary>
    public DeferredRecord? Key { get; init; }

    /// <summary>Whether the client is disconnected or unresponsive. A paused waiter is skipped, but keeps its position.</summary>
    public bool IsPaused { get; init; }

    /// <summary>
    /// The granting instance's monotonic timestamp from just before it sends the granting write: a lower bound for the start of the lease.
    /// </summary>
    [JsonIgnore]
    internal long SentAt { get; init; }

    /// <summary>Whether both waiters have the same idempotency key.</summary>
    internal bool HasSameKeyAs(Waiter other) => Key is not null && Key.Name == other.Key?.Name;

    /// <summary>The approximate stored size: the encoded size of all text that the client chose, and 200 bytes.</summary>
    [JsonIgnore]
    internal int Bytes { get; private init; }

    private static int SizeOf(LeaseRecord lease) =>
        200
        + StoredJson.SizeOf(lease.Owner)
        + StoredJson.SizeOf(lease.Principal)
        + StoredJson.SizeOf(lease.Value)
        + (lease.Metadata?.Sum(entry => StoredJson.SizeOf(entry.Key) + StoredJson.SizeOf(entry.Value) + 6) ?? 0);
}
