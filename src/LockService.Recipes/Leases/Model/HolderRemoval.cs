namespace LockService.Recipes.Leases.Model;

/// <summary>Describes how a write ends a lease.</summary>
/// <param name="Node">The name of the lease's znode.</param>
/// <param name="Reason">Expired or revoked; null for a release by the holder.</param>
/// <param name="Version">The expected version of the lease's znode, or -1 for any.</param>
internal sealed record HolderRemoval(string Node, LeaseEventType? Reason = null, int Version = -1)
{
    internal bool IsReleaseByHolder => Reason is null;

    /// <summary>The lock delay that replaces the lease; null if the resource becomes available at once.</summary>
    internal Holder? Delay { get; init; }

    /// <summary>If a delay ends early, the milliseconds of it that must still pass as a lock delay.</summary>
    internal long KeptDelayMs { get; init; }

    /// <summary>Whether the lease expired at its maximum hold time. Only for the audit log.</summary>
    internal bool IsAtMaxHold { get; init; }

    /// <summary>Whether the lease's znode is known to have children, such as bound keys, which its deletion must include.</summary>
    internal bool HasChildren { get; init; }

    /// <summary>
    /// Set after a version conflict on the lease's znode: a renewal has won the race, so the next attempt keeps the lease.
    /// </summary>
    internal bool IsRejected { get; set; }
}
