using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Expiry;

/// <summary>
/// Saves the remaining times of lock delays and of leases that are no longer renewed. An instance must give a lease its full TTL when it
/// first sees it, so without this every restart would extend the lease of a dead holder.
/// </summary>
/// <remarks>
/// <code>&lt;root&gt;/lease-times   persistent; data: a JSON array of <see cref="SavedLeaseTime"/></code>
/// The instance that runs <see cref="OrphanSweep"/> tracks all leases. Once a minute, it adopts the saved times and replaces them with
/// its own. Every instance adds its times at shutdown, because it may have tracked a lease for longer than any other.
/// An entry applies to one version of a lease's znode, so a renewal invalidates it.
/// The leases of messages have a second object of this class, with a znode of its own, so that they cannot crowd out the locks.
/// </remarks>
internal sealed class RemainingTtlSaver(
    LeaseExpiryTable expiryTable,
    ZnodeStore store,
    CoordinationOptions options,
    TimeProvider clock,
    ExpiryCategory category,
    string znode
)
{
    /// <summary>The maximum number of saved entries. Those with the highest <see cref="SavedLeaseTime.Rank"/> are kept.</summary>
    private const int MaxEntries = 1_000;

    /// <summary>The limit on the encoded size of the entries, which fits a ZooKeeper whose <c>jute.maxbuffer</c> is 256 KiB.</summary>
    private const int MaxBytes = 200 * 1024;

    /// <summary>How long the final save may delay a shutdown.</summary>
    private static readonly TimeSpan s_lastLimit = TimeSpan.FromSeconds(1);

    private readonly string _path = $"{options.Root}/{znode}";

    /// <summary>
    /// Applies the saved remaining times to the tracked leases, and then saves the current times. Live holders renew every third of their
    /// TTL, so a lease that was renewed more recently than that is not saved: its next renewal would invalidate the entry.
    /// </summary>
    internal Task AdoptAndSaveAsync(CancellationToken cancellationToken) =>
        UpdateAsync(_ => expiryTable.Unrenewed(category, includesLive: false, MaxEntries), cancellationToken);

    /// <summary>Saves the remaining times of all tracked leases at shutdown.</summary>
    internal async Task SaveAtShutdownAsync()
    {
        using var limit = new CancellationTokenSource(s_lastLimit, clock);
        try
        {
            await UpdateAsync(AddOwnTimes, limit.Token);
        }
        catch (Exception e) when (e is ZooKeeperException or CoordinationException or OperationCanceledException)
        {
            // The times that the last sweep saved stay in place. They are longer than the true remaining times, so a lease can only expire
            // late, never early.
        }
    }

    /// <summary>Several instances may save at once, so each write has a version check, and starts again after a conflict.</summary>
    private async Task UpdateAsync(Func<SavedLeaseTime[], SavedLeaseTime[]> choose, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await UpdateOnceAsync(choose, cancellationToken);
                return;
            }
            catch (RequestRejectedException e) when (e.Code is ErrorCode.BadVersion or ErrorCode.NodeExists)
            {
                // Adopt the times that the other instance has saved.
            }
        }
    }

    private async Task UpdateOnceAsync(Func<SavedLeaseTime[], SavedLeaseTime[]> choose, CancellationToken cancellationToken)
    {
        NodeData?[] nodes = await store.GetDataAsync([_path], Freshness.Latest, cancellationToken);
        NodeData? written = nodes[0];
        SavedLeaseTime[] saved = SavedLeaseTime.Parse(written);
        foreach (SavedLeaseTime noted in saved)
        {
            expiryTable.Shorten(noted);
        }

        SavedLeaseTime[] known = choose(saved);
        if (known.Length > 0 || written is { Data.Length: > 2 })
        {
            await store.SaveUnmeteredAsync(_path, Serialize(known), written, cancellationToken);
        }
    }

    /// <summary>
    /// Adds this instance's times to the saved ones, which it must keep because it may not track their leases. A saved time of a lease that
    /// was renewed since is dropped. Of two entries for a lease, the later version wins, and then the shorter time.
    /// </summary>
    private SavedLeaseTime[] AddOwnTimes(SavedLeaseTime[] saved) =>
        [
            .. saved
                .Where(time => time.Version >= (expiryTable.VersionOf(time.Path) ?? 0))
                .Concat(expiryTable.Unrenewed(category, includesLive: true, MaxEntries))
                .GroupBy(time => time.Path, (_, times) => times.OrderByDescending(time => time.Version).ThenBy(time => time.LeftMs).First())
                .OrderByDescending(time => time.Rank())
                .Take(MaxEntries),
        ];

    /// <summary>Serializes as many entries from the start of the array as fit into <see cref="MaxBytes"/>.</summary>
    private static byte[] Serialize(SavedLeaseTime[] entries)
    {
        byte[] data = StoredJson.Serialize(entries, LeaseRecordJson.Default.SavedLeaseTimeArray);
        return data.Length <= MaxBytes ? data : Serialize(entries[..(int)((long)entries.Length * MaxBytes / data.Length)]);
    }
}
