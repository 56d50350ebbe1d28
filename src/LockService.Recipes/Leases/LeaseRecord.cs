using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>The data of a lease's node. A renewal writes it anew, and nothing else.</summary>
internal sealed record LeaseRecord
{
    /// <summary>The name of the holder, for people to read.</summary>
    public required string Owner { get; init; }

    /// <summary>Who the owner has proved to be; null where nobody had to.</summary>
    public string? Principal { get; init; }

    /// <summary>The lease in milliseconds; 0 if it has none of its own, but that of <see cref="Primary"/>.</summary>
    public long TtlMs { get; init; }

    /// <summary>
    /// How much longer the lease lasts, in milliseconds, because its holder was told of it again and counts from then, or, if negative, how
    /// much shorter, because it may not be held any longer. The next renewal ends that.
    /// </summary>
    public long GraceMs { get; init; }

    /// <summary>How long the lease may be renewed to last, in milliseconds since it was granted; 0 for any time.</summary>
    public long MaxHoldMs { get; init; }

    /// <summary>How much of that had passed when this was written, in milliseconds, as far as its writer knew.</summary>
    public long HeldMs { get; init; }

    /// <summary>The lock delay: how long nobody gets the lock, in milliseconds, if the lease is not ended by its holder.</summary>
    public long DelayMs { get; init; }

    /// <summary>How long after the grant nobody else gets the lock, in milliseconds, if its holder releases it before.</summary>
    public long MinHoldMs { get; init; }

    /// <summary>Of the lock delay that is the rest of a minimum hold, when it is over by the <see cref="Store.SharedClock"/>; 0 if that is not known, and for all others.</summary>
    public long OpensAt { get; init; }

    /// <summary>Exclusive or shared; means nothing where there are permits.</summary>
    public LockMode Mode { get; init; }

    /// <summary>Of a semaphore, how many permits; 0 for all others.</summary>
    public int Permits { get; init; }

    /// <summary>Of a pool, which members; null for all others.</summary>
    public IReadOnlyList<string>? PoolMembers { get; init; }

    /// <summary>What the owner wants others to see; null for nothing.</summary>
    public IReadOnlyDictionary<string, string>? Metadata { get; init; }

    /// <summary>The holder's value as JSON, for kinds whose holders have one; null for none. It may have another one since (<see cref="LeaseQueue.Value"/>).</summary>
    public string? Value { get; init; }

    /// <summary>All locks of a lease on several, in the order of their names. The lease has a node of the same name in each of them. Null for any other lease.</summary>
    public IReadOnlyList<LockMember>? Locks { get; init; }

    /// <summary>The lock whose node has the lease, if this one only says that it is on this lock, too; null otherwise.</summary>
    public string? Primary { get; init; }

    /// <summary>The node beside this one that bears the name of a group's member; null for all others.</summary>
    public string? MemberNode { get; init; }

    /// <summary>Whether the lock was converted to another mode: then only its queue knows the fencing token.</summary>
    public bool IsConverted { get; init; }

    /// <summary>The wall clock of the instance at the grant, or at the arrival of a waiter; for people to read.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>The instance that serves its holder.</summary>
    public required string Instance { get; init; }

    /// <summary>How long it lasts, counted from the moment at which this was written.</summary>
    [JsonIgnore]
    internal TimeSpan Lease => TimeSpan.FromMilliseconds(TtlMs + GraceMs);

    /// <summary>How long ago it was granted when this was written, at least.</summary>
    [JsonIgnore]
    internal TimeSpan Age => TimeSpan.FromMilliseconds(HeldMs);

    internal byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, LeaseRecordJson.Default.LeaseRecord);

    /// <summary>Parses a node's data; null if a client wrote something else there, past the service.</summary>
    internal static LeaseRecord? Parse(ReadOnlyMemory<byte> data) => StoredJson.Parse(data, LeaseRecordJson.Default.LeaseRecord);

    /// <summary>All nodes of a lease, first the one that has it: they come into being in one transaction, and go in one.</summary>
    internal IReadOnlyList<string> NodesOf(string path)
    {
        string node = LeaseResource.NameOf(path);
        string resource = LeaseResource.PathOf(path);
        return Locks is not null ? [.. Locks.Select(one => $"{LeaseResource.PathOf(resource)}/{ResourceName.ToNode(one.Name)}/{node}")]
            : MemberNode is not null ? [path, $"{resource}/{MemberNode}"]
            : [path];
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(LeaseRecord))]
[JsonSerializable(typeof(LeaseQueue))]
[JsonSerializable(typeof(NotedLease[]))]
[JsonSerializable(typeof(bool))]
internal sealed partial class LeaseRecordJson : JsonSerializerContext;
