using System.Text.Json.Serialization;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Leases.Model;

/// <summary>An entry in <see cref="LeaseQueue.Waiters"/>. It contains everything that another instance needs to grant the lease.</summary>
internal sealed record Waiter
{
    /// <summary>The waiter's unique id, which becomes the name of its lease's znode.</summary>
    public required string Node { get; init; }

    /// <summary>The name of the ephemeral znode of the waiter's instance. The waiter is dead once that znode is gone.</summary>
    public required string Place { get; init; }

    /// <summary>The content of the future lease's znode.</summary>
    public required LeaseRecord Lease { get; init; }

    /// <summary>The idempotency record to create with the grant; null if the request has no key.</summary>
    public DeferredRecord? Key { get; init; }

    /// <summary>0 to 9, highest first. Multi-lock requests always have 0, which keeps them in the same order in every queue.</summary>
    public int Priority { get; init; }

    /// <summary>
    /// True for a multi-lock request or a conversion. Only the waiter's own instance can grant these, so other instances just set
    /// <see cref="IsCalled"/>.
    /// </summary>
    public bool IsJoint { get; init; }

    /// <summary>
    /// Whether the waiter's turn has come in this queue, and its own instance must now take the lease. Until then it blocks later waiters
    /// like a holder.
    /// </summary>
    public bool IsCalled { get; init; }

    /// <summary>Whether a resigning leader has named this candidate as its successor.</summary>
    public bool IsNamed { get; init; }

    /// <summary>Whether the client is disconnected or unresponsive. A paused waiter is skipped, but keeps its position.</summary>
    public bool IsPaused { get; init; }

    /// <summary>The znode name of the lease that this waiter wants to convert; null for a new lease.</summary>
    public string? Converts { get; init; }

    /// <summary>A timestamp that the granting instance takes before it sends the grant.</summary>
    [JsonIgnore]
    internal long SentAt { get; init; }

    /// <summary>Whether both waiters have the same idempotency key.</summary>
    internal bool HasSameKeyAs(Waiter other) => Key is not null && Key.Name == other.Key?.Name;

    /// <summary>
    /// Whether this waiter is a retry of the other waiter and may inherit its queue position. That requires the same idempotency key. A
    /// multi-lock request must also be identical: with a different set of locks it would inherit positions in only some queues, and the
    /// inconsistent order could deadlock.
    /// </summary>
    internal bool MayReplace(Waiter other) => HasSameKeyAs(other) && (!IsJoint || Key!.Fingerprint == other.Key!.Fingerprint);

    /// <summary>The approximate size in the queue's znode.</summary>
    [JsonIgnore]
    internal int Bytes => 200 + (Lease.Value?.Length ?? 0) + (Lease.Metadata?.Sum(one => one.Key.Length + one.Value.Length) ?? 0);
}
