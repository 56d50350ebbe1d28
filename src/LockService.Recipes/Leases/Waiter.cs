using System.Text.Json.Serialization;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Leases;

/// <summary>A caller that waits for a lease.</summary>
internal sealed record Waiter
{
    /// <summary>The node that the lease will have, unless it has one already; never used twice.</summary>
    public required string Node { get; init; }

    /// <summary>Where it waits: an ephemeral node of its instance (<see cref="Store.Presence"/>). Without that it is gone.</summary>
    public required string Place { get; init; }

    /// <summary>The data of the lease's node.</summary>
    public required LeaseRecord Lease { get; init; }

    /// <summary>The record that comes with the lease, if the request has a key.</summary>
    public RecordMark? Key { get; init; }

    /// <summary>0 to 9, the highest first (<see cref="PriorityOrder"/>). Who waits for several resources has none, so that all of these stand in the same order everywhere.</summary>
    public int Priority { get; init; }

    /// <summary>Whether it takes the lease itself once it is called: it waits for other resources, too, or has to write a node that is there.</summary>
    public bool IsJoint { get; init; }

    /// <summary>Whether its turn has come here, if it takes the lease itself.</summary>
    public bool IsCalled { get; init; }

    /// <summary>Whether a holder that left named it as the next one.</summary>
    public bool IsNamed { get; init; }

    /// <summary>Whether nobody knows if the caller is still there: it is granted nothing, and keeps its place.</summary>
    public bool IsPaused { get; init; }

    /// <summary>The caller's own lease, which is to be exclusive; null for a new one.</summary>
    public string? Converts { get; init; }

    /// <summary>A moment before the lease was granted, as a timestamp of the instance that does it.</summary>
    [JsonIgnore]
    internal long SentAt { get; init; }

    /// <summary>Whether both are the same request.</summary>
    internal bool IsTwinOf(Waiter other) => Key is not null && Key.Name == other.Key?.Name;

    /// <summary>
    /// Whether it may take the place of another one. A key that was used again for other locks may not: it would stand before some caller at one lock and behind that
    /// caller at the next, and each would wait for the other.
    /// </summary>
    internal bool MayReplace(Waiter other) => IsTwinOf(other) && (!IsJoint || Key == other.Key);

    /// <summary>About what it takes in the node.</summary>
    [JsonIgnore]
    internal int Bytes => 200 + (Lease.Value?.Length ?? 0) + (Lease.Metadata?.Sum(one => one.Key.Length + one.Value.Length) ?? 0);
}
