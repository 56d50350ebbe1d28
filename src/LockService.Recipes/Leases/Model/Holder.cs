using System.Text.Json.Serialization;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases.Model;

/// <summary>An entry in <see cref="LeaseQueue.Holders"/>: a lease, or a lock delay that blocks the resource.</summary>
/// <param name="Node">The name of the lease's znode.</param>
/// <param name="Owner">The holder's display name.</param>
/// <param name="Mode">Exclusive or shared.</param>
internal sealed record Holder(string Node, string Owner, LockMode Mode)
{
    private const string DelayPrefix = "delay-";

    /// <summary>The number of semaphore permits that the lease holds; 0 for other kinds.</summary>
    public int Permits { get; init; }

    /// <summary>The pool members that the lease holds; null unless the semaphore is a pool.</summary>
    public IReadOnlyList<string>? Members { get; init; }

    /// <summary>
    /// The fencing token, which is the zxid of the grant. The granting write cannot know its own zxid and stores 0; readers replace that
    /// with the znode's mzxid.
    /// </summary>
    public long Token { get; init; }

    /// <summary>Whether this entry is a lock delay, or the rest of a minimum hold, instead of a client's lease.</summary>
    public bool IsDelay { get; init; }

    /// <summary>The minimum hold time in milliseconds. It is copied to the delay that follows an early release.</summary>
    public long MinHoldMs { get; init; }

    /// <summary>
    /// The time of the grant on the shared clock; 0 without a minimum hold, or if the granting instance did not know the shared time.
    /// </summary>
    public long HeldFrom { get; init; }

    /// <summary>The quota account that is charged for the delay znode that follows an early release; null without a minimum hold.</summary>
    public string? Account { get; init; }

    /// <summary>The waiter to which the pending write grants this lease; null for an existing holder.</summary>
    [JsonIgnore]
    internal Waiter? Grant { get; init; }

    /// <summary>The content of the znode that the pending write creates for a lock delay.</summary>
    [JsonIgnore]
    internal LeaseRecord? Record { get; init; }

    /// <summary>Set if the pending write converts this lease to another mode.</summary>
    [JsonIgnore]
    internal Rewrite? Rewrite { get; init; }

    internal static string NewDelayNode() => DelayPrefix + RandomSource.Hex(16);

    internal static bool IsDelayNode(ReadOnlySpan<char> node) => node.StartsWith(DelayPrefix, StringComparison.Ordinal);

    internal static Holder Of(Waiter waiter, IReadOnlyList<string>? members) =>
        new(waiter.Node, waiter.Lease.Owner, waiter.Lease.Mode)
        {
            Permits = waiter.Lease.Permits,
            Members = members,
            MinHoldMs = waiter.Lease.MinHoldMs,
            Account = waiter.Lease.MinHoldMs > 0 ? waiter.Lease.Account : null,
            Grant = waiter,
        };
}

/// <summary>A conditional update of a lease's znode.</summary>
/// <param name="Version">The expected version.</param>
/// <param name="Record">The new content.</param>
internal sealed record Rewrite(int Version, LeaseRecord Record);

/// <summary>Describes how a write ends a lease.</summary>
/// <param name="Node">The name of the lease's znode.</param>
/// <param name="Reason">Expired or revoked; null for a release by the holder.</param>
/// <param name="Version">The expected version of the lease's znode, or -1 for any.</param>
internal sealed record Ending(string Node, LockEventType? Reason = null, int Version = -1)
{
    /// <summary>The lock delay that replaces the lease; null if the resource becomes available at once.</summary>
    internal Holder? Delay { get; init; }

    /// <summary>Whether a release ignores the rest of the minimum hold time.</summary>
    internal bool Reopens { get; init; }

    /// <summary>Whether this is a secondary znode of a multi-lock lease. Metrics count only the primary znode.</summary>
    internal bool IsSecondary { get; init; }

    /// <summary>
    /// Set after a version conflict on the lease's znode: a renewal has won the race, so the next attempt keeps the lease.
    /// </summary>
    internal bool IsRejected { get; set; }
}
