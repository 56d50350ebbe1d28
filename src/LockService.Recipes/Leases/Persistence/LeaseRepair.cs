using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Instances;
using LockService.Store.Pages;
using LockService.Store.Reads;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>
/// Replaces the znodes that a document lists but that are missing, because an operator deleted them or ZooKeeper lost them. Writes to the
/// document check or delete those znodes, and would fail forever without them. Thread-safe.
/// </summary>
/// <remarks>
/// The holder of a lost znode may still be working, so the repair must not free the resource: the lease becomes a lock delay of a
/// full TTL (<see cref="Holder.ToReplacement"/>). The delay has a new name. Under the old name its version would restart at 0, and cached
/// versions, countdowns and saved times of the lost znode would apply to it (the ABA problem). Only a placeholder, whose version means
/// nothing, keeps its name. A repair means that something else has gone wrong, so it is logged and counted.
/// <para>
/// Other writes detect a re-created document by one of its children, but a repair may have none to check. A delayed repair could then
/// overwrite a new document with the same version, and remove its holder. A damaged document cannot be deleted before it is repaired, so
/// each repair checks and increments the version of the document's directory.
/// </para>
/// </remarks>
internal sealed partial class LeaseRepair(
    LeaseExpiryTable expiryTable,
    LeaseMetrics metrics,
    ZnodeStore store,
    PageReader pages,
    InstanceLifetime lifetime,
    CoordinationOptions options,
    ILogger<LeaseRepair> logger
)
{
    /// <summary>The maximum number of znodes that one transaction replaces.</summary>
    private const int BatchSize = 100;

    /// <summary>Repairs the resource with the given path, if necessary.</summary>
    internal async Task RepairAsync(string path, Deadline deadline)
    {
        bool isDone = false;
        while (!isDone)
        {
            StoreSession session = store.Session;
            if (await store.InSessionAsync((session, token) => FindAsync(session, path, token), deadline) is not { } damage)
            {
                return;
            }

            MissingChild[] children = [.. damage.Missing.Take(BatchSize)];
            var write = new AtomicWrite(path, account: null)
            {
                Session = session,
                IsExempt = true,
                OnCommit = written => OnRepaired(path, children, written),
            };
            write.SetData(LeaseResource.ParentOf(path), damage.Directory.Data, damage.Directory.Stat.Version);
            using (write.ChargeTo(damage.Document.Account, QuotaClass.Exempt))
            {
                LeaseDocument repaired = LeasePages.Arrange(Replace(damage, children), options.PageEntries);
                write.SetData(path, repaired.ToBytes(), damage.Stat.Version);
                LeasePages.AddChangeTo(write, path, damage.Document, repaired);
            }

            foreach (MissingChild child in children)
            {
                // Fail if the znode exists after all, and was only missing from the listing. Its holder could still renew it.
                write.Create($"{path}/{child.Node}", default, CreateMode.Persistent).Delete($"{path}/{child.Node}", -1);
                write.CreateReplaySafe($"{path}/{child.NewNode}", child.Record.ToBytes());
            }

            CommitResult result = await store.CommitAsync(write, deadline);
            if (result is { Committed: false, FailedIndex: >= 0 })
            {
                pages.OnWriteFailed(path, write.Operations[result.FailedIndex].Path);
            }

            isDone = result.Committed ? children.Length == damage.Missing.Count : result.Error != ErrorCode.BadVersion;
        }
    }

    private static LeaseDocument Replace(Damage damage, MissingChild[] children) =>
        children
            .Where(child => child.Delay is not null)
            .Aggregate(damage.Document.AsCommitted(damage.Stat.ModifiedZxid), (document, child) =>
                document.RemoveHolder(new HolderRemoval(child.Node) { Delay = child.Delay })
            );

    private MissingChild Missing(Holder holder)
    {
        Holder delay = holder.ToReplacement(holder.TtlMs, lifetime.Id);
        return new MissingChild(holder.Node, delay.Record!, delay);
    }

    /// <returns>Null if no child is missing.</returns>
    private async Task<Damage?> FindAsync(StoreSession session, string path, CancellationToken cancellationToken)
    {
        ReadBatchResult read = await session.Direct.ReadAsync(
            new ReadBatch().GetData(path).GetChildren(path).GetData(LeaseResource.ParentOf(path)),
            Freshness.Latest,
            cancellationToken
        );

        // A newer state of the document would not match the listing. If it is still damaged, the next write or read starts another repair.
        (NodeData? node, LeaseDocument? document) = await pages.LoadAsync(
            session,
            path,
            read.Data(0),
            LeaseDocument.Parse,
            cancellationToken
        );
        if (document is null || node!.Stat.ModifiedZxid != read.Data(0)!.Stat.ModifiedZxid)
        {
            return null;
        }

        HashSet<string> present = [.. read.Children(1) ?? []];
        List<MissingChild> missing = [.. document.Holders.Where(holder => !present.Contains(holder.Node)).Select(Missing)];
        if (document.Placeholder is { } placeholder && !present.Contains(placeholder))
        {
            missing.Add(new MissingChild(placeholder, PlaceholderZnode.RecordOf(placeholder, lifetime.Id)));
        }

        return missing.Count == 0 ? null : new Damage(read.Data(2)!, document, node.Stat, missing);
    }

    private void OnRepaired(string path, MissingChild[] children, CommitResult written)
    {
        Log.Repaired(logger, children.Length, path);
        metrics.RecordRepair(path, children.Length);
        foreach (MissingChild child in children)
        {
            expiryTable.Forget($"{path}/{child.Node}");
            expiryTable.Track($"{path}/{child.NewNode}", 0, new RecordWithToken(child.Record, written.Zxid), isCached: false);
        }
    }

    /// <param name="Directory">The parent of the document's znode.</param>
    /// <param name="Missing">The children that were missing at that version.</param>
    private sealed record Damage(NodeData Directory, LeaseDocument Document, Stat Stat, List<MissingChild> Missing);

    /// <param name="Node">The name of the lost znode.</param>
    /// <param name="Record">The content of the znode to create.</param>
    /// <param name="Delay">The delay that replaces the lost lease; null to create the znode under its old name.</param>
    private sealed record MissingChild(string Node, LeaseRecord Record, Holder? Delay = null)
    {
        internal string NewNode => Delay?.Node ?? Node;
    }

    private static partial class Log
    {
        [LoggerMessage(
            60,
            LogLevel.Error,
            "{Count} znodes below {Path} were missing and have been replaced. Their leases have ended, and what they held stays unavailable for one more TTL. Unless an operator deleted them, ZooKeeper has lost data: check its servers for digest mismatches"
        )]
        internal static partial void Repaired(ILogger logger, int count, string path);
    }
}
