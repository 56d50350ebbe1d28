using System.Globalization;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Reads;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Leases.Termination;

/// <summary>
/// Revokes all leases on a resource and ends any lock delay that is already running. A revoked lease that has a lock delay starts that
/// delay. Waiters keep their positions, and are granted leases once the resource is available.
/// </summary>
/// <remarks>
/// Only the holders found by the initial read are revoked, so a client that acquires the resource during the request is spared. More
/// than 100 leases take several transactions, of which the last writes the idempotency record.
/// </remarks>
internal sealed partial class ForceRelease(
    LeaseStore leaseStore,
    LeaseTerminator terminator,
    LeaseRepair repair,
    StoreClient store,
    BatchedReads reads,
    CommitPipelines pipelines,
    ILogger<ForceRelease> logger
)
{
    /// <summary>
    /// The maximum number of leases that one transaction revokes. This keeps the transaction well below ZooKeeper's request limit of 1 MiB.
    /// </summary>
    internal const int MaxAtOnce = 100;

    /// <summary>The maximum number of owners that one log entry lists.</summary>
    private const int MaxNamed = 20;

    /// <summary>Revokes the given leases and no others, with one transaction for every <see cref="MaxAtOnce"/> leases.</summary>
    internal async Task RevokeAsync(Targets targets, ForceReleaseOptions options, IdempotencyRecord? record, Deadline deadline)
    {
        Victim[][] all = [.. targets.Victims.Chunk(MaxAtOnce)];
        for (int i = 0; i < all.Length && record?.Collided != true; i++)
        {
            try
            {
                record?.IsProvisional = i < all.Length - 1;
                Victim[] ended = await EndAsync(targets.Resource, all[i], record, deadline);
                LogEnded(targets.Resource, options, ended);
            }
            catch (StoreUnavailableException e) when (i > 0)
            {
                throw new OutcomeUnknownException("Some leases may have been revoked, and others not. Retry the request.", e);
            }
        }

        if (record is { IsDone: false, Rejection: ErrorCode.Ok })
        {
            // There was no holder. Write the record anyway, so that a retry cannot revoke the lease of a later holder.
            var write = new AtomicWrite(targets.Resource.Path);
            record.AddTo(write, "true"u8);
            await pipelines.CommitAsync(write, deadline, CancellationToken.None);
        }
    }

    /// <summary>Reads the current holders and their leases. Discards the resource if its data is unreadable.</summary>
    internal async Task<Targets> ReadHoldersAsync(LeaseResource resource, Deadline deadline)
    {
        LeaseRepository repository = leaseStore.Of(resource.Kind);
        LeaseDocument document = await ReadOrDiscardAsync();
        Targets targets = await ReadLeasesAsync(resource, document, deadline);
        if (Array.TrueForAll(targets.Victims, victim => victim.Lease is not null))
        {
            return targets;
        }

        // A znode may have been lost. Repair the resource first, so that the delay that replaces the lease is ended too.
        await repair.RepairAsync(resource.Path, deadline);
        LeaseDocument repaired = await ReadOrDiscardAsync();
        return await ReadLeasesAsync(resource, repaired, deadline);

        Task<LeaseDocument> ReadOrDiscardAsync() =>
            repository.Documents.DiscardingUnreadableAsync(resource.Name, () =>
                repository.ReadAsync(resource.Name, CancellationToken.None)
            );
    }

    /// <summary>
    /// Returns the document with its first <see cref="MaxAtOnce"/> leases revoked, for a caller that writes the document in its own
    /// transaction. It starts no lock delays, so do not use it for locks. Call <see cref="LogEndedHolders"/> after the commit.
    /// </summary>
    internal static LeaseDocument EndHolders(LeaseDocument document) =>
        document
            .Holders.Take(MaxAtOnce)
            .Aggregate(document, (left, holder) => left.RemoveHolder(new HolderRemoval(holder.Node, LeaseEventType.Revoked)));

    /// <summary>
    /// Logs the leases that <see cref="EndHolders"/> has ended, with their principals if <see cref="ReadLeasesAsync"/> saw them.
    /// </summary>
    internal void LogEndedHolders(Targets targets, ForceReleaseOptions options, LeaseDocument before) =>
        LogEnded(
            targets.Resource,
            options,
            [
                .. before
                    .Holders.Take(MaxAtOnce)
                    .Select(holder => new Victim(holder, Array.Find(targets.Victims, victim => victim.Holder.Node == holder.Node)?.Lease)),
            ]
        );

    /// <summary>Reads each holder's lease, for the log.</summary>
    internal async Task<Targets> ReadLeasesAsync(LeaseResource resource, LeaseDocument document, Deadline deadline)
    {
        string[] paths = [.. resource.HolderPaths(document)];
        NodeData?[] nodes = await store.RunWithRetriesAsync(
            (client, token) => reads.GetDataAsync(client, paths, latest: false, token),
            deadline
        );
        return new Targets(
            resource,
            [.. document.Holders.Zip(nodes, (holder, node) => new Victim(holder, node is null ? null : LeaseRecord.Parse(node.Data)))]
        );
    }

    /// <returns>The victims that were still holders.</returns>
    private async Task<Victim[]> EndAsync(LeaseResource resource, Victim[] victims, IdempotencyRecord? withRecord, Deadline deadline)
    {
        return (await leaseStore.ChangeAndGrantAsync(resource, Decide, deadline, withRecord)).Outcome;

        (Victim[], LeaseDocument) Decide(LeaseDocument document)
        {
            Victim[] holding = Array.FindAll(victims, victim => document.HolderOf(victim.Holder.Node) is not null);
            foreach (Victim victim in holding)
            {
                document = document.RemoveHolder(
                    terminator.WithDelay(document, new HolderRemoval(victim.Holder.Node, LeaseEventType.Revoked))
                );
            }

            return (holding, document);
        }
    }

    private void LogEnded(LeaseResource resource, ForceReleaseOptions options, Victim[] ended)
    {
        if (ended.Length > 0)
        {
            string reason = options.Reason is null ? "none given" : Printable(options.Reason);
            Log.Released(logger, resource.Kind.Name, resource.Name, Printable(options.Caller), reason, Describe(ended));
        }
    }

    private static string Describe(Victim victim)
    {
        Holder holder = victim.Holder;
        string owner = $"'{Printable(holder.Owner)}'{(victim.Lease?.Principal is { } principal ? $" of {principal}" : "")}";

        // A delay's token was never given to a client, so it would only mislead.
        return holder.IsDelay
            ? $"the lock delay after {owner}"
            : string.Create(CultureInfo.InvariantCulture, $"{owner} ({holder.Mode.ToString().ToLowerInvariant()}, token {holder.Token})");
    }

    private static string Describe(Victim[] victims)
    {
        string all = string.Join(", ", victims.Take(MaxNamed).Select(Describe));
        return victims.Length <= MaxNamed
            ? all
            : string.Create(CultureInfo.InvariantCulture, $"{all} and {victims.Length - MaxNamed} more");
    }

    /// <summary>Escapes control characters, so that client-supplied text cannot forge log lines.</summary>
    private static string Printable(string text) => string.Concat(text.Select(c => char.IsControl(c) ? $"\\u{(int)c:x4}" : c.ToString()));

    /// <summary>The holders of a resource, as they were read.</summary>
    internal sealed record Targets(LeaseResource Resource, Victim[] Victims);

    /// <param name="Holder">The holder's entry in the document.</param>
    /// <param name="Lease">The lease's record; null if its znode no longer exists.</param>
    internal sealed record Victim(Holder Holder, LeaseRecord? Lease);

    private static partial class Log
    {
        [LoggerMessage(
            50,
            LogLevel.Warning,
            "The {Kind} '{Name}' was force-released by {Caller}, reason: {Reason}; it was held by {Holders}"
        )]
        internal static partial void Released(ILogger logger, string kind, string name, string caller, string reason, string holders);
    }
}
