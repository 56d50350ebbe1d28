using System.Text.Json.Serialization;
using LockService.Store;
using LockService.Store.Pages;
using LockService.Store.Requests;

namespace LockService.Recipes.Leases.Model;

/// <summary>
/// The content of a lease's znode. A renewal normally rewrites only this znode, so it does not conflict with changes to the document.
/// </summary>
internal sealed record LeaseRecord : StoredRecord
{
    /// <summary>The holder's display name.</summary>
    public required string Owner { get; init; }

    /// <summary>The authenticated principal; null without authentication.</summary>
    public string? Principal { get; init; }

    /// <summary>
    /// The <see cref="RequestContext.AccountId"/> whose quota is charged for the lease and for the lock delay after it, or null.
    /// </summary>
    public string? Account { get; init; }

    /// <summary>
    /// The TTL in milliseconds; 0 for a znode that does not expire by itself, such as the placeholder of an idle semaphore. It never
    /// decreases.
    /// </summary>
    public long TtlMs { get; init; }

    /// <summary>
    /// The milliseconds by which the maximum hold time ends this version of the znode before a full TTL. The next renewal computes the
    /// value again.
    /// </summary>
    public long CutMs { get; init; }

    /// <summary>The maximum hold time in milliseconds since the grant; 0 for no limit.</summary>
    public long MaxHoldMs { get; init; }

    /// <summary>
    /// How long the lease had been held when this version of the znode was written: a lower bound, in milliseconds. 0 unless the lease has
    /// a maximum hold time.
    /// </summary>
    public long HeldMs { get; init; }

    /// <summary>
    /// The time of the grant, in milliseconds on the shared clock. 0 unless the lease has a maximum hold time. Also 0 if the granting
    /// instance did not know the shared time; the next renewal then fills it in.
    /// </summary>
    public long HeldFrom { get; init; }

    /// <summary>
    /// The lock delay in milliseconds: how long the lock stays unavailable after this lease expires or is revoked. For a delay that
    /// covers the rest of a lease (<see cref="Holder.CoversLease"/>), the part of <see cref="TtlMs"/> that is that lease's lock delay.
    /// </summary>
    public long DelayMs { get; init; }

    /// <summary>Exclusive or shared. Ignored for semaphores.</summary>
    public LockMode Mode { get; init; }

    /// <summary>The number of semaphore permits; 0 for other kinds.</summary>
    public int Permits { get; init; }

    /// <summary>The client's metadata, or null.</summary>
    public IReadOnlyDictionary<string, string>? Metadata { get; init; }

    /// <summary>The initial value of a leader or group member as JSON, or null. <see cref="LeaseDocument.Value"/> overrides it.</summary>
    public string? Value { get; init; }

    /// <summary>For a group member, the sibling znode that reserves the member's name; otherwise null.</summary>
    public string? MemberNode { get; init; }

    /// <summary>The wall-clock time of the grant, or of a waiter's arrival. For display only.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>The id of the instance that received the acquire request.</summary>
    public required string Instance { get; init; }

    /// <summary>How long the lease lasts after this version was written.</summary>
    [JsonIgnore]
    internal TimeSpan Duration => TimeSpan.FromMilliseconds(TtlMs - CutMs);

    [JsonIgnore]
    internal TimeSpan Age => TimeSpan.FromMilliseconds(HeldMs);

    /// <summary>Whether this version lasts until the maximum hold time.</summary>
    [JsonIgnore]
    internal bool EndsAtMaxHold => MaxHoldMs > 0 && Age + Duration >= TimeSpan.FromMilliseconds(MaxHoldMs);

    internal byte[] ToBytes() => StoredJson.Serialize(this, LeaseRecordJson.Default.LeaseRecord);

    /// <summary>Parses a znode's data. Returns null if it is not a lease record.</summary>
    internal static LeaseRecord? Parse(ReadOnlyMemory<byte> data) => StoredJson.Parse(data, LeaseRecordJson.Default.LeaseRecord);

    /// <summary>Parses a znode's data for a request that depends on the lease.</summary>
    /// <exception cref="UnreadableDataException">The data is not a lease record.</exception>
    internal static LeaseRecord ParseOrThrow(ReadOnlyMemory<byte> data) => Parse(data) ?? throw Unreadable();

    internal static UnreadableDataException Unreadable() => UnreadableDataException.UnreadableRecord("a lease");

    /// <summary>The paths of all znodes of the lease, starting with its own. They are created and deleted atomically.</summary>
    internal IReadOnlyList<string> NodesOf(string path) =>
        MemberNode is null ? [path] : [path, $"{LeaseResource.ParentOf(path)}/{MemberNode}"];
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(LeaseRecord))]
[JsonSerializable(typeof(LeaseDocument))]
[JsonSerializable(typeof(StoredPage<Holder>))]
[JsonSerializable(typeof(StoredPage<Waiter>))]
[JsonSerializable(typeof(SavedLeaseTime[]))]
[JsonSerializable(typeof(bool))]
[JsonSerializable(typeof(string))]
internal sealed partial class LeaseRecordJson : JsonSerializerContext;
