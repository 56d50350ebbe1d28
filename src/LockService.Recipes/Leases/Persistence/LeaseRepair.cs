using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Instances;
using LockService.Recipes.Store.Reads;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>
/// Re-creates the znodes that a queue lists but that are missing, because an operator deleted them or ZooKeeper lost them. Writes to the
/// queue check or delete those znodes, and would fail forever without them. Thread-safe.
/// </summary>
/// <remarks>
/// The holder of a lost znode may still be working, so the repair must not free the resource: the replacement lasts a full TTL
/// (<see cref="Holder.ToReplacement"/>). A repair means that something else has gone wrong, so it is logged and counted.
/// <para>
/// Other writes detect a re-created queue by one of its children, but a repair may have none to check. A delayed repair could then add the
/// old lease to a new queue with the same version (the ABA problem), and that child would let other stale writes pass. A damaged queue
/// cannot be deleted before it is repaired, so each repair checks and increments the version of the queue's directory.
/// </para>
/// </remarks>
internal sealed partial class LeaseRepair(
    LeaseObserver observer,
    LeaseMetrics metrics,
    StoreReader store,
    CommitPipelines pipelines,
    InstanceLifetime lifetime,
    TimeProvider clock,
    ILogger<LeaseRepair> logger
)
{
    /// <summary>The maximum number of znodes that one transaction re-creates.</summary>
    private const int BatchSize = 100;

    /// <summary>Repairs the resource with the given path, if necessary.</summary>
    /// <exception cref="CoordinationException">ZooKeeper did not respond in time.</exception>
    internal async Task RecreateMissingChildrenAsync(string path, Deadline deadline)
    {
        bool isDone = false;
        while (!isDone)
        {
            ZooKeeperClient session = pipelines.Session;
            if (await store.ReadAsync((client, token) => FindAsync(client, path, token), deadline) is not { } damage)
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
            write.SetData(LeaseResource.PathOf(path), damage.Directory.Data, damage.Directory.Stat.Version);
            using (write.ChargeTo(damage.Document.Account, QuotaClass.Exempt))
            {
                write.SetData(path, MarkReplaced(damage, children).ToBytes(), damage.Stat.Version);
            }

            Array.ForEach(children, child => write.CreateListed(child.Path, child.Replacement.ToBytes()));
            CommitResult result = await pipelines.CommitAsync(write, deadline, CancellationToken.None);
            isDone = result.Committed ? children.Length == damage.Missing.Count : result.Error != ErrorCode.BadVersion;
        }
    }

    /// <summary>Records the replacements in the queue, so that a delayed expiry of a lost znode cannot end its replacement.</summary>
    private static LeaseDocument MarkReplaced(Damage damage, MissingChild[] children)
    {
        // The write that created a lost znode also changed the queue, so the lost znode's czxid is at most the queue's mzxid.
        long zxid = damage.Stat.ModifiedZxid;
        LeaseDocument document = damage.Document.AsCommitted(zxid);
        HashSet<string> replaced = [.. children.Select(child => LeaseResource.NameOf(child.Path))];
        return document with
        {
            Holders =
            [
                .. document.Holders.Select(holder => replaced.Contains(holder.Node) ? holder with { ReplacedAfter = zxid } : holder),
            ],
        };
    }

    /// <returns>Null if no child is missing.</returns>
    private async Task<Damage?> FindAsync(ZooKeeperClient client, string path, CancellationToken cancellationToken)
    {
        ReadBatchResult read = await StoreReader.ReadLatestAsync(
            client,
            new ReadBatch().GetData(path).GetChildren(path).GetData(LeaseResource.PathOf(path)),
            cancellationToken
        );
        if (read.Data(0) is not { } node || LeaseDocument.Parse(node.Data) is not { } document)
        {
            return null;
        }

        HashSet<string> present = [.. read.Children(1) ?? []];
        List<MissingChild> missing =
        [
            .. document
                .Holders.Where(holder => !present.Contains(holder.Node))
                .Select(holder => new MissingChild($"{path}/{holder.Node}", holder.ToReplacement(lifetime.Id, clock.GetUtcNow()))),
        ];
        if (document.Placeholder is { } placeholder && !present.Contains(placeholder))
        {
            missing.Add(new MissingChild($"{path}/{placeholder}", Placeholder.RecordOf(placeholder, lifetime.Id)));
        }

        return missing.Count == 0 ? null : new Damage(read.Data(2)!, document, node.Stat, missing);
    }

    private void OnRepaired(string path, MissingChild[] children, CommitResult written)
    {
        Log.Repaired(logger, children.Length, path);
        metrics.Repaired(path, children.Length);
        foreach ((string child, LeaseRecord replacement) in children)
        {
            observer.Forget(child);
            observer.Track(child, 0, new HeldLease(replacement, written.Zxid), written.CommittedAtMs, isCached: false);
        }
    }

    /// <param name="Directory">The parent of the queue's znode.</param>
    /// <param name="Document">The stored queue.</param>
    /// <param name="Stat">The queue's stat.</param>
    /// <param name="Missing">The children that were missing at that version.</param>
    private sealed record Damage(NodeData Directory, LeaseDocument Document, Stat Stat, List<MissingChild> Missing);

    private sealed record MissingChild(string Path, LeaseRecord Replacement);

    private static partial class Log
    {
        [LoggerMessage(
            60,
            LogLevel.Error,
            "{Count} znodes below {Path} were missing and have been re-created. Their leases last one more TTL and cannot be renewed. Unless an operator deleted them, ZooKeeper has lost data: check its servers for digest mismatches"
        )]
        internal static partial void Repaired(ILogger logger, int count, string path);
    }
}
