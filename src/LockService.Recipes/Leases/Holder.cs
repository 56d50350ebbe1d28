using System.Text.Json.Serialization;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>Who holds a lease, or keeps others from getting one.</summary>
/// <param name="Node">The lease's node.</param>
/// <param name="Owner">The name of the holder, for people to read.</param>
/// <param name="Mode">Exclusive or shared.</param>
internal sealed record Holder(string Node, string Owner, LockMode Mode)
{
    private const string DelayPrefix = "delay-";

    /// <summary>Of a semaphore, how many permits it has.</summary>
    public int Permits { get; init; }

    /// <summary>Of a pool, which members it has.</summary>
    public IReadOnlyList<string>? Members { get; init; }

    /// <summary>The fencing token: the transaction of the grant; 0 for the one that wrote this.</summary>
    public long Token { get; init; }

    /// <summary>Whether it is no holder, but the lock delay behind one that has gone.</summary>
    public bool IsDelay { get; init; }

    /// <summary>How long after its grant the lock opens, in milliseconds, if its holder releases it before. The lock delay that follows then has it, too.</summary>
    public long MinHoldMs { get; init; }

    /// <summary>If there is such a time, that of the grant (<see cref="Store.SharedClock"/>); 0 if the instance that granted it did not know it.</summary>
    public long HeldFrom { get; init; }

    /// <summary>The waiter that is granted the lease with this write.</summary>
    [JsonIgnore]
    internal Waiter? Grant { get; init; }

    /// <summary>The data of a node that comes with this write and belongs to no caller.</summary>
    [JsonIgnore]
    internal LeaseRecord? Record { get; init; }

    /// <summary>What becomes of the lease's node if it is there already, and the lock gets another mode with this write.</summary>
    [JsonIgnore]
    internal Rewrite? Rewrite { get; init; }

    /// <summary>A name for the node of a lock delay.</summary>
    internal static string NewDelayNode() => DelayPrefix + Chance.Hex(16);

    internal static bool IsDelayNode(ReadOnlySpan<char> node) => node.StartsWith(DelayPrefix, StringComparison.Ordinal);

    internal static Holder Of(Waiter waiter, IReadOnlyList<string>? members) =>
        new(waiter.Node, waiter.Lease.Owner, waiter.Lease.Mode)
        {
            Permits = waiter.Lease.Permits,
            Members = members,
            MinHoldMs = waiter.Lease.MinHoldMs,
            Grant = waiter,
        };
}

/// <summary>A lease's node is written anew.</summary>
/// <param name="Version">The version that it must have.</param>
/// <param name="Record">What it gets.</param>
internal sealed record Rewrite(int Version, LeaseRecord Record);

/// <summary>The end of a lease.</summary>
/// <param name="Node">Its node.</param>
/// <param name="Reason">Why; null if its holder ends it.</param>
/// <param name="Version">The version that the node must have; -1 for any.</param>
internal sealed record Ending(string Node, LockEventType? Reason = null, int Version = -1)
{
    /// <summary>What follows it; null if the next one can have the lock at once.</summary>
    internal Holder? Delay { get; init; }

    /// <summary>Whether a release opens the lock although its minimum hold is not over.</summary>
    internal bool Reopens { get; init; }

    /// <summary>Whether it is one of several nodes of its lease, and another one stands for all.</summary>
    internal bool IsSecondary { get; init; }

    /// <summary>Whether the node was found to have another version: the lease was renewed, and does not end.</summary>
    internal bool IsRefused { get; set; }
}
