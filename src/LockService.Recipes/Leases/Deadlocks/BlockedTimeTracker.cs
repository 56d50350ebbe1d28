using System.Text.Json.Serialization;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Reads;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Deadlocks;

/// <summary>
/// Measures for how long each holder has kept other clients out: from the first request that waited for it or was rejected, to the latest.
/// Elections are left out, because a hot standby is meant to wait. Thread-safe.
/// </summary>
/// <remarks>
/// <code>&lt;root&gt;/blocking   persistent; data: a JSON array of <see cref="BlockedPeriod"/></code>
/// A client that gives up leaves no trace in the store, and the next client may reach another instance. So each instance notes such
/// requests in memory, and merges them into this znode once a minute. The times are wall-clock times, and only for monitoring.
/// </remarks>
internal sealed class BlockedTimeTracker(
    LeaseStore leaseStore,
    WaiterMailboxes mailboxes,
    LeaseMetrics metrics,
    ZnodeStore store,
    CoordinationOptions options,
    TimeProvider clock
)
{
    private const int MaxUnsaved = 10_000;
    private const int MaxStored = 100;
    private const long RankStepMs = 10 * 60_000;

    /// <summary>A holder that has kept no client out for this long is forgotten. A daily job returns sooner.</summary>
    private const long MemoryMs = 26 * 3_600_000;

    private readonly string _path = $"{options.Root}/blocking";
    private readonly Lock _gate = new();
    private Dictionary<string, BlockedPeriod> _unsaved = [];

    private long NowMs => clock.GetUtcNow().ToUnixTimeMilliseconds();

    internal void AddTo(SweepRunner sweeps) => sweeps.AddLocal("the blocked requests", TimeSpan.FromMinutes(1), SweepAsync);

    /// <summary>Notes that a request has not got its lease, after waiting for the given time.</summary>
    internal void RecordBlocked(LeaseResource resource, TimeSpan waited)
    {
        lock (_gate)
        {
            BlockedPeriod? earlier = _unsaved.GetValueOrDefault(resource.Path);
            if (resource.Kind != LeaseKind.Election && (earlier is not null || _unsaved.Count < MaxUnsaved))
            {
                var period = new BlockedPeriod(resource.Kind.Folder, resource.Name, NowMs - (long)waited.TotalMilliseconds, NowMs);
                _unsaved[resource.Path] = earlier?.Including(period) ?? period;
            }
        }
    }

    /// <summary>Reads the holders that have kept clients out and still have their leases, the longest first.</summary>
    internal async Task<IReadOnlyList<BlockingHolder>> ReadAsync(CancellationToken cancellationToken)
    {
        NodeData? stored = (await store.GetDataAsync([_path], Freshness.Session, cancellationToken))[0];
        Finding[] found = await MergeAsync(Parse(stored), cancellationToken);
        return [.. found.Select(Describe).OrderByDescending(holder => holder.Blocking)];
    }

    private async Task SweepAsync(CancellationToken cancellationToken)
    {
        foreach (WaiterMailbox mailbox in mailboxes.All)
        {
            if (mailbox is { Grant: null, IsPaused: false, Queued: { } queued })
            {
                RecordBlocked(mailbox.Request.Resource, clock.GetUtcNow() - queued.Lease.Since);
            }
        }

        Dictionary<string, BlockedPeriod> noted;
        lock (_gate)
        {
            (noted, _unsaved) = (_unsaved, []);
        }

        Finding[] saved = [];
        try
        {
            saved = await SaveAsync(noted.Values, cancellationToken);
        }
        finally
        {
            // An instance that is cut off from ZooKeeper must not keep reporting a holder that has gone.
            metrics.Blocking = [.. saved.Select(Describe)];
        }
    }

    private async Task<Finding[]> SaveAsync(IEnumerable<BlockedPeriod> noted, CancellationToken cancellationToken)
    {
        NodeData? stored = (await store.GetDataAsync([_path], Freshness.Session, cancellationToken))[0];
        BlockedPeriod[] before = Parse(stored);
        Finding[] found = await MergeAsync([.. before, .. noted], cancellationToken);
        BlockedPeriod[] after = [.. found.Select(finding => finding.Period)];
        if (after.SequenceEqual(before))
        {
            return found;
        }

        try
        {
            byte[] data = StoredJson.Serialize(after, BlockedPeriodJson.Default.BlockedPeriodArray);
            await store.SaveUnmeteredAsync(_path, data, stored, cancellationToken);
            return found;
        }
        catch (RequestRejectedException e) when (e.Code is ErrorCode.BadVersion or ErrorCode.NodeExists)
        {
            // Another instance has written the znode in the meantime.
            return await SaveAsync(noted, cancellationToken);
        }
    }

    /// <summary>Reads the resources, and merges the periods of each. If there are too many, the highest ranks are kept.</summary>
    private async Task<Finding[]> MergeAsync(BlockedPeriod[] periods, CancellationToken cancellationToken)
    {
        List<Finding> found = [];
        foreach (LeaseKind kind in LeaseKind.WithWaiters)
        {
            ILookup<string, BlockedPeriod> byName = periods
                .Where(period => period.Kind == kind.Folder && NowMs - period.LastMs < MemoryMs)
                .ToLookup(period => period.Name);
            IEnumerable<string> names = byName.Select(resource => resource.Key);
            await foreach (var batch in leaseStore.Of(kind).Documents.ReadAllAsync(names, (_, _) => { }, cancellationToken))
            {
                found.AddRange(batch.Select(read => Merge(read.Document.Content!, byName[read.Name])).OfType<Finding>());
            }
        }

        return [.. found.OrderByDescending(finding => finding.Rank).Take(MaxStored)];
    }

    /// <summary>Merges the periods that a current holder has caused; null if there are none.</summary>
    private static Finding? Merge(LeaseDocument document, IEnumerable<BlockedPeriod> periods)
    {
        // A shared lock is blocked for as long as its oldest holder stays. A semaphore makes progress with every grant, so its newest
        // holder counts. If it has permits to spare, the clients were kept out by a holder that has left since.
        Holder? holder = document.Limit is null ? document.Holders.FirstOrDefault() : document.Holders.LastOrDefault();
        bool hasSparePermits = document.HeldPermits < document.Limit?.Permits && document.Waiters.Length == 0;

        // A lock delay ends within ten minutes. The delay after a revocation can last a day, so it is reported like its former holder.
        if (holder is null or { IsDelay: true, CoversLease: false })
        {
            return null;
        }

        BlockedPeriod? merged = periods
            .Where(IsCausedByHolder)
            .Aggregate((BlockedPeriod?)null, (earlier, period) => earlier?.Including(period) ?? period);
        return merged is null
            ? null
            : new(merged with { Token = holder.Token, FirstMs = Math.Max(merged.FirstMs, holder.SinceMs) }, holder);

        bool IsCausedByHolder(BlockedPeriod period)
        {
            if (period.Token != 0)
            {
                return period.Token == holder.Token;
            }

            return period.LastMs >= holder.SinceMs && !hasSparePermits;
        }
    }

    private static BlockedPeriod[] Parse(NodeData? stored) =>
        stored is null ? [] : StoredJson.Parse(stored.Data, BlockedPeriodJson.Default.BlockedPeriodArray) ?? [];

    private static BlockingHolder Describe(Finding found) =>
        new(found.Period.Kind, found.Period.Name, found.Holder.Owner, TimeSpan.FromMilliseconds(found.BlockedMs));

    private sealed record Finding(BlockedPeriod Period, Holder Holder)
    {
        internal long BlockedMs => Period.LastMs - Period.FirstMs;

        // Long periods rank highest, and the many brief leases of a busy service lowest. Between them the latest request wins, not the
        // longest period: a new period has no length yet, and must be kept in order to grow.
        internal (long, long, long) Rank => (BlockedMs / RankStepMs, Math.Min(Period.LastMs - Holder.SinceMs, RankStepMs), Period.LastMs);
    }
}

/// <summary>The first and the last time, in Unix milliseconds, at which a client was kept out of a resource.</summary>
internal sealed record BlockedPeriod(string Kind, string Name, long FirstMs, long LastMs) : StoredRecord
{
    /// <summary>The fencing token of the holder; 0 until the period is stored.</summary>
    public long Token { get; init; }

    internal BlockedPeriod Including(BlockedPeriod other) =>
        this with
        {
            FirstMs = Math.Min(FirstMs, other.FirstMs),
            LastMs = Math.Max(LastMs, other.LastMs),
        };
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(BlockedPeriod[]))]
internal sealed partial class BlockedPeriodJson : JsonSerializerContext;
