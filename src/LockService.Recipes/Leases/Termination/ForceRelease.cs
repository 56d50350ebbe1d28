using System.Globalization;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Reads;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Leases.Termination;

/// <summary>
/// Revokes the leases on a resource and ends the lock delays that are already running: those that are named, or else all. A revoked
/// lease that has a lock delay starts that delay. Waiters keep their positions, and are granted leases once the resource is available.
/// </summary>
/// <remarks>
/// Only the holders found by the initial read are revoked, so a client that acquires the resource during the request is spared. More
/// than 100 leases take several transactions, of which the last writes the idempotency record.
/// </remarks>
internal sealed partial class ForceRelease(
    LeaseStore leaseStore,
    LeaseTerminator terminator,
    LeaseRepair repair,
    LeaseReader leaseReader,
    ZnodeStore store,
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
    /// <returns>False if the request names leases and has ended no lease. It then leaves no idempotency record.</returns>
    internal async Task<bool> RevokeAsync(Targets targets, ForceReleaseOptions options, IdempotencyRecord? record, Deadline deadline)
    {
        bool hasEndedAny = false;
        Victim[][] all = [.. targets.Victims.Chunk(MaxAtOnce)];
        for (int i = 0; i < all.Length && record?.Collided != true; i++)
        {
            try
            {
                record?.IsProvisional = i < all.Length - 1;
                Victim[] ended = await EndAsync(targets.Resource, all[i], record, deadline);
                LogEnded(targets.Resource, options, ended);
                hasEndedAny |= ended.Length > 0;
            }
            catch (StoreUnavailableException e) when (i > 0)
            {
                throw new OutcomeUnknownException("Some leases may have been revoked, and others not. Retry the request.", e);
            }
        }

        if (options.IsConditional && !hasEndedAny)
        {
            return false;
        }

        if (record is { IsDone: false, Rejection: ErrorCode.Ok })
        {
            // There was no holder. Write the record anyway, so that a retry cannot revoke the lease of a later holder.
            var write = new AtomicWrite(targets.Resource.Path);
            record.AddTo(write, "true"u8);
            await store.CommitAsync(write, deadline);
        }

        return true;
    }

    /// <summary>
    /// Reads the current holders that the request includes, and their leases. An unconditional request discards the resource if its data is
    /// unreadable.
    /// </summary>
    /// <exception cref="InUseException">See <see cref="ForceReleaseOptions.EndsOnlyIdentified"/>.</exception>
    internal async Task<Targets> ReadHoldersAsync(LeaseResource resource, ForceReleaseOptions options, Deadline deadline)
    {
        if (options is { EndsOnlyIdentified: true, IsConditional: false })
        {
            await ThrowIfHeldAsync(resource);
            return new Targets(resource, []);
        }

        LeaseRepository repository = leaseStore.Of(resource.Kind);
        Targets targets = await ReadTargetsAsync();
        if (Array.TrueForAll(targets.Victims, victim => victim.Lease is not null))
        {
            return targets;
        }

        // A znode may have been lost. Repair the resource first, so that the request can end the delay that replaces the lease.
        await repair.RepairAsync(resource.Path, deadline);
        return await ReadTargetsAsync();

        async Task<Targets> ReadTargetsAsync()
        {
            LeaseDocument document = await ReadOrDiscardAsync();
            Holder[] included = Array.FindAll(document.Holders, options.Includes);
            if (options is { EndsOnlyIdentified: true, HolderIds: null })
            {
                ThrowIfTokenIsShared(included);
            }

            return await ReadLeasesAsync(resource, included, deadline);
        }

        Task<LeaseDocument> ReadOrDiscardAsync()
        {
            if (options.IsConditional)
            {
                return ReadAsync();
            }

            return repository.Documents.DiscardingUnreadableAsync(resource.Name, ReadAsync);
        }

        Task<LeaseDocument> ReadAsync() => repository.ReadAsync(resource.Name, CancellationToken.None);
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
    internal async Task<Targets> ReadLeasesAsync(LeaseResource resource, Holder[] holders, Deadline deadline)
    {
        string[] paths = [.. holders.Select(holder => resource.ChildPath(holder.Node))];
        NodeData?[] nodes = await store.GetDataAsync(paths, Freshness.Session, deadline);
        return new Targets(
            resource,
            [.. holders.Zip(nodes, (holder, node) => new Victim(holder, node is null ? null : LeaseRecord.Parse(node.Data)))]
        );
    }

    private static void ThrowIfTokenIsShared(Holder[] holders)
    {
        foreach ((long token, int count) in holders.Where(holder => !holder.IsDelay).CountBy(holder => holder.Token))
        {
            if (count > 1)
            {
                throw new InUseException(
                    $"{count} holders share the fencing token {token}, so nothing was revoked. Send the holderId of the one that you mean, or add force=true to revoke them all."
                );
            }
        }
    }

    private async Task ThrowIfHeldAsync(LeaseResource resource)
    {
        LeaseResourceState state = await leaseReader.ReadAsync(resource, CancellationToken.None);
        if (state is { HolderCount: 0, Delays: [] })
        {
            return;
        }

        string path = $"/v1/{resource.Kind.Folder}/{{name}}";
        throw new InUseException(
            resource.Kind == LeaseKind.Election
                ? $"The election '{resource.Name}' has a leader, and was not changed. To step down, POST your leaseId to {path}/resign. To depose the leader, send its term as fencingToken, or force=true for any leader."
                : $"The lock '{resource.Name}' is held or in its lock delay, and was not changed. To release your own lease, POST its leaseId to {path}/release. To revoke another, send its holderId, or force=true for all."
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
