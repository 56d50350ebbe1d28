using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using LockService.Store;

namespace LockService.Recipes.Leases.Model;

/// <summary>
/// An entry in <see cref="LeaseDocument.Holders"/>. It is either a client's lease or a <em>delay</em>: an entry that no client holds, and
/// that keeps the lock unavailable for a while after a lease has ended (<see cref="IsDelay"/>).
/// </summary>
/// <param name="Node">The name of the lease's znode.</param>
/// <param name="Owner">The holder's display name.</param>
/// <param name="Mode">Exclusive or shared.</param>
internal sealed record Holder(string Node, string Owner, LockMode Mode) : StoredRecord
{
    /// <summary>The <see cref="Token"/> that the granting write stores.</summary>
    internal const long UnassignedToken = 0;

    internal const string DelayPrefix = "delay-";

    /// <summary>The number of semaphore permits that the lease holds; 0 for other kinds.</summary>
    public int Permits { get; init; }

    /// <summary>
    /// The fencing token, which is the zxid of the grant. The granting write cannot know its own zxid and stores 0. A reader replaces the 0
    /// with the mzxid of the document's znode, and the next write to the document stores that value.
    /// </summary>
    public long Token { get; init; }

    /// <summary>
    /// The wall-clock time of the grant in Unix milliseconds; 0 for a delay. Only for the log: any instance can end the lease, and does so
    /// without reading its znode.
    /// </summary>
    public long SinceMs { get; init; }

    /// <summary>
    /// The lease's TTL, or the length of a delay, in milliseconds. It is used only if the znode is lost, or if the lease is revoked
    /// and its remaining time is unknown: the delay that replaces it must not end before the lease could have
    /// (<see cref="ToReplacement"/>).
    /// </summary>
    public long TtlMs { get; init; }

    /// <summary>A copy of <see cref="LeaseRecord.DelayMs"/>, from which the write that ends the lease builds the lock delay.</summary>
    public long DelayMs { get; init; }

    /// <summary>
    /// Whether this entry only keeps the lock unavailable, instead of being a client's lease. Such a delay follows a revoked lease, an
    /// expired lease that has a lock delay, or a lease whose znode was lost. It blocks what a lease with its <see cref="Mode"/> and
    /// <see cref="Permits"/> would block.
    /// </summary>
    public bool IsDelay { get; init; }

    /// <summary>
    /// Whether this delay includes the rest of the former holder's lease, and not only a lock delay. That holder may not know that its
    /// lease has ended, so a force-release ends such a delay only if the request names it.
    /// </summary>
    public bool CoversLease { get; init; }

    /// <summary>The quota account that pays for the delay after the lease. Null without a lock delay.</summary>
    public string? Account { get; init; }

    /// <summary>The waiter to which the pending write grants this lease; null for an existing holder.</summary>
    [JsonIgnore]
    internal Waiter? PendingGrant { get; init; }

    /// <summary>The content of the znode that the pending write creates for a lock delay.</summary>
    [JsonIgnore]
    internal LeaseRecord? Record { get; init; }

    /// <summary>Whether the pending write adds this entry, so that its commit will still change it.</summary>
    [JsonIgnore]
    internal bool IsPending => Token == UnassignedToken || PendingGrant is not null || Record is not null;

    /// <summary>The approximate size in the document's znode.</summary>
    [JsonIgnore]
    internal int Bytes => (DelayMs > 0 ? 195 : 125) + StoredJson.SizeOf(Owner);

    /// <summary>
    /// The public id of the entry with this znode: 16 hex digits. The znode's name is the lease's secret, so the id is a digest of it.
    /// </summary>
    internal static string IdOf(string node) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(node)), 0, 8);

    internal static string NewDelayNode() => DelayPrefix + RandomSource.Hex(16);

    internal static bool IsDelayNode(ReadOnlySpan<char> node) => node.StartsWith(DelayPrefix, StringComparison.Ordinal);

    internal static Holder Of(Waiter waiter) =>
        new(waiter.Node, waiter.Lease.Owner, waiter.Lease.Mode)
        {
            Permits = waiter.Lease.Permits,
            TtlMs = waiter.Lease.TtlMs,
            DelayMs = waiter.Lease.DelayMs,
            Account = waiter.Lease.DelayMs > 0 ? waiter.Lease.Account : null,
            PendingGrant = waiter,
        };

    /// <summary>
    /// Builds the delay that replaces this entry while its holder may still be working. The delay lasts for the rest of the lease and then
    /// for the lease's own lock delay. It keeps the lease's mode, so a reader's delay admits other readers.
    /// </summary>
    /// <param name="leftMs">An upper bound of the time that the lease has left; <see cref="TtlMs"/> if the last renewal is unknown.</param>
    /// <param name="instance">The id of this instance.</param>
    internal Holder ToReplacement(long leftMs, string instance)
    {
        Holder delay = ToDelay(Math.Max(leftMs + DelayMs, 1), instance);
        return delay with { Mode = Mode, CoversLease = CoversLease || !IsDelay, Record = delay.Record! with { DelayMs = DelayMs } };
    }

    /// <summary>Builds a delay that takes the place of this entry for the given time, and blocks readers too.</summary>
    internal Holder ToDelay(long ttlMs, string instance) =>
        new(NewDelayNode(), Owner, LockMode.Exclusive)
        {
            IsDelay = true,
            TtlMs = ttlMs,
            Permits = Permits,
            Account = Account,
            Record = new LeaseRecord
            {
                Owner = Owner,
                Account = Account,
                TtlMs = ttlMs,
                Instance = instance,
            },
        };
}
