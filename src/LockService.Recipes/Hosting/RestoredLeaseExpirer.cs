using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Expiry;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Reads;
using LockService.Store.Sessions;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Hosting;

/// <summary>
/// Expires the leases that a restore has brought back. Any of them may have ended after the backup, so its holder must not be able to renew
/// it, and its fencing token must not pass a check.
/// </summary>
/// <remarks>
/// The restore only marks the root (<see cref="StoreLayout"/>), because it knows neither the service's chroot nor its credentials. An
/// instance that finds the mark serves nothing until a private second instance has sent every lease through the ordinary expiry. Several
/// instances may do that at once, and one may already serve again, so only znodes that are older than the mark are touched.
/// </remarks>
internal sealed partial class RestoredLeaseExpirer(CoordinationInstance instance, long restoredAtZxid, ILogger<RestoredLeaseExpirer> logger)
{
    /// <summary>How many siblings are handled concurrently, so that their writes are batched.</summary>
    private const int Concurrency = 32;

    private readonly ZnodeStore _store = instance.Get<ZnodeStore>();

    /// <exception cref="CoordinationException">ZooKeeper is unavailable. Another call continues with the remaining leases.</exception>
    internal static async Task ExpireAsync(
        CoordinationOptions options,
        long restoredAtZxid,
        TimeProvider clock,
        ILoggerFactory logs,
        CancellationToken cancellationToken
    )
    {
        await using var instance = new CoordinationInstance(options with { IgnoresRestore = true }, clock, logs);
        await instance.Get<ZnodeStore>().WaitForSessionAsync(cancellationToken);
        await new RestoredLeaseExpirer(instance, restoredAtZxid, logs.CreateLogger<RestoredLeaseExpirer>()).ExpireAllAsync(
            options.Root,
            cancellationToken
        );
    }

    private async Task ExpireAllAsync(string root, CancellationToken cancellationToken)
    {
        Log.Started(logger);
        foreach (LeaseKind kind in LeaseKind.All)
        {
            await ExpireBelowAsync($"{root}/{kind.Folder}", depth: 2, instance.Get<ResourceExpiryHandler>(), cancellationToken);
        }

        string backlogs = QueueTree.Backlogs(root);
        foreach (string queue in await _store.ScanNamesAsync(backlogs, cancellationToken))
        {
            await ExpireBelowAsync($"{backlogs}/{queue}/deliveries", depth: 2, instance.Get<DeliveryExpiryHandler>(), cancellationToken);
        }
    }

    /// <summary>Expires the leases among the znodes that are <paramref name="depth"/> levels below a path.</summary>
    private async Task ExpireBelowAsync(string path, int depth, IExpiryHandler handler, CancellationToken cancellationToken)
    {
        try
        {
            if (depth == 0)
            {
                await ExpireIfLeaseAsync(path, handler, cancellationToken);
                return;
            }

            foreach (string[] names in (await _store.ScanNamesAsync(path, cancellationToken)).Chunk(Concurrency))
            {
                await Task.WhenAll(names.Select(name => ExpireBelowAsync($"{path}/{name}", depth - 1, handler, cancellationToken)));
            }
        }
        catch (Exception e)
            when (SweepErrors.IsPermanent(e) || e is CoordinationException and not (StoreUnavailableException or OutcomeUnknownException))
        {
            // One damaged resource must not keep the service from starting. The name of a lease's znode is not logged.
            Log.Skipped(logger, depth == 0 ? LeaseResource.ParentOf(path) : path, e.Message);
        }
    }

    private async Task ExpireIfLeaseAsync(string path, IExpiryHandler handler, CancellationToken cancellationToken)
    {
        (StoreSession session, NodeData? node) = await _store.InSessionAsync(
            async (session, token) => (session, await session.Direct.GetDataAsync(path, Freshness.Session, token)),
            cancellationToken
        );
        string name = LeaseResource.NameOf(path);
        if (node is null || node.Stat.ModifiedZxid >= restoredAtZxid)
        {
            return;
        }

        if (Holder.IsDelayNode(name))
        {
            // A lock delay continues. A longer delay covers the rest of a revoked lease, which ends with all other leases.
            if (handler.ReadTtl(node) > AcquireOptions.MaxLockDelay)
            {
                await instance.Get<ResourceExpiryHandler>().EndCoveredLeaseAsync(path, node);
            }

            return;
        }

        // A newer version would serve an unreadable lease again, so the operator must know about it.
        bool isUnreadable =
            handler.Category == ExpiryCategory.Message
                ? DeliveryRecord.Parse(node.Data) is null
                : LeaseId.IsNodeName(name) && LeaseRecord.Parse(node.Data) is null;
        if (isUnreadable)
        {
            throw LeaseRecord.Unreadable();
        }

        if (handler.ReadTtl(node) is not null)
        {
            await handler.ExpireAsync(session, path, node, cancellationToken);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(17, LogLevel.Warning, "The store was restored from a backup. Its leases are ended before any request is served")]
        internal static partial void Started(ILogger logger);

        [LoggerMessage(18, LogLevel.Error, "A restored lease of {Path} could not be ended: {Reason}")]
        internal static partial void Skipped(ILogger logger, string path, string reason);
    }
}
