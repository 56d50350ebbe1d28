using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Reads;
using LockService.Store.Sessions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Expiry;

/// <summary>
/// Saves the remaining times of lock delays and of leases that are no longer renewed. An instance must give a lease its full TTL when it
/// first sees it, so without this every restart would extend the lease of a dead holder.
/// </summary>
/// <remarks>
/// <code>&lt;root&gt;/lease-times   persistent; data: a JSON array of <see cref="SavedLeaseTime"/></code>
/// The instance that runs <see cref="OrphanSweep"/> tracks all leases. Once a minute and at shutdown, it adopts the saved times and saves
/// its own. An entry applies to one version of a lease's znode, so a renewal invalidates it.
/// The leases of messages have a second object of this class, with a znode of its own, so that they cannot crowd out the locks.
/// </remarks>
internal sealed class RemainingTtlSaver(
    LeaseExpiryTable expiryTable,
    SessionManager sessions,
    StoreClient store,
    BatchedReads reads,
    CoordinationOptions options,
    TimeProvider clock,
    ExpiryCategory category,
    string znode
)
{
    /// <summary>
    /// The maximum number of saved entries. Those with the most elapsed time are kept, so that a saved lease stays saved until it expires.
    /// </summary>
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
    internal Task AdoptAndSaveAsync(CancellationToken cancellationToken) => AdoptAndSaveAsync(1.0 / 3, cancellationToken);

    /// <summary>Saves the remaining times of all leases at shutdown.</summary>
    internal async Task SaveAtShutdownAsync()
    {
        using var limit = new CancellationTokenSource(s_lastLimit, clock);
        try
        {
            await AdoptAndSaveAsync(0, limit.Token);
        }
        catch (Exception e) when (e is ZooKeeperException or CoordinationException or OperationCanceledException)
        {
            // The times that the last sweep saved stay in place. They are longer than the true remaining times, so a lease can only expire
            // late, never early.
        }
    }

    private async Task AdoptAndSaveAsync(double part, CancellationToken cancellationToken)
    {
        NodeData?[] nodes = await store.RunWithRetriesAsync(
            (client, token) => reads.GetDataAsync(client, [_path], latest: true, token),
            cancellationToken
        );
        NodeData? written = nodes[0];
        foreach (SavedLeaseTime noted in SavedLeaseTime.Parse(written))
        {
            expiryTable.Shorten(noted);
        }

        SavedLeaseTime[] known = expiryTable.Unrenewed(category, part, MaxEntries);
        if (known.Length > 0 || written is { Data.Length: > 2 })
        {
            byte[] data = Serialize(known);
            ZooKeeperClient client = await sessions.WaitForClientAsync(cancellationToken);
            if (written is null)
            {
                await client.CreateAsync(_path, data, CreateMode.Persistent, cancellationToken: cancellationToken);
            }
            else
            {
                await client.SetDataAsync(_path, data, -1, cancellationToken);
            }
        }
    }

    /// <summary>Serializes as many entries from the start of the array as fit into <see cref="MaxBytes"/>.</summary>
    private static byte[] Serialize(SavedLeaseTime[] entries)
    {
        byte[] data = StoredJson.Serialize(entries, LeaseRecordJson.Default.SavedLeaseTimeArray);
        return data.Length <= MaxBytes ? data : Serialize(entries[..(int)((long)entries.Length * MaxBytes / data.Length)]);
    }
}
