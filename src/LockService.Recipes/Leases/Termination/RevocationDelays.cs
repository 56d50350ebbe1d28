using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Termination;

/// <summary>
/// Builds the delay that follows a revoked lease. A holder that cannot reach the service does not learn of its revocation, and keeps
/// working until its lease's deadline. Granting the resource sooner would break mutual exclusion. Thread-safe.
/// </summary>
/// <remarks>
/// The delay lasts as long as this instance would still wait before it expired the lease. That countdown belongs to one version of the
/// lease's znode, and a renewal at any instance can outdate it. So the revoking write checks that version, as an expiry does. If a renewal
/// commits first, the next attempt takes a whole TTL from the document and checks no version, so a busy holder cannot starve the
/// revocation.
/// </remarks>
internal sealed class RevocationDelays(LeaseExpiryTable expiryTable, ZnodeStore store, InstanceLifetime lifetime)
{
    /// <summary>
    /// Brings this instance's countdowns of the leases up to date, and adopts the shorter times that were saved for them.
    /// </summary>
    internal async Task RefreshAsync(LeaseResource resource, IEnumerable<Holder> leases, Deadline deadline)
    {
        string[] paths = [.. leases.Select(holder => resource.ChildPath(holder.Node))];
        if (paths.Length == 0)
        {
            return;
        }

        string savedTimes = $"{resource.Root}/{SavedLeaseTime.ResourceZnode}";
        NodeData?[] nodes = await store.GetDataAsync([.. paths, savedTimes], Freshness.Session, deadline);
        foreach ((string path, NodeData? node) in paths.Zip(nodes))
        {
            if (node is not null && LeaseRecord.Parse(node.Data) is { } record)
            {
                expiryTable.Track(path, node, record);
            }
        }

        foreach (SavedLeaseTime saved in SavedLeaseTime.Parse(nodes[^1]).Where(saved => paths.Contains(saved.Path)))
        {
            expiryTable.Shorten(saved);
        }
    }

    /// <summary>Describes the write that revokes a lease and starts its delay.</summary>
    /// <param name="holder">The lease's entry in the current document.</param>
    /// <param name="lease">The lease's record; null if it could not be read.</param>
    /// <param name="earlier">The result for the previous attempt at the write; null for the first.</param>
    internal HolderRemoval Revoke(LeaseResource resource, Holder holder, LeaseRecord? lease, HolderRemoval? earlier)
    {
        // The entry names its account only if the lease has a lock delay.
        Holder charged = holder with { Account = lease?.Account ?? holder.Account };
        bool mayUseCountdown = earlier is null or { IsRejected: false, Version: >= 0 };
        if (mayUseCountdown && expiryTable.CountdownOf(resource.ChildPath(holder.Node)) is var (version, remaining))
        {
            return Replace(version, (long)Math.Ceiling(remaining.TotalMilliseconds));
        }

        return Replace(version: -1, Math.Max(holder.TtlMs, lease?.TtlMs ?? 0));

        HolderRemoval Replace(int version, long leftMs) =>
            new(holder.Node, LeaseEventType.Revoked, version) { Delay = charged.ToReplacement(leftMs, lifetime.Id) };
    }
}
