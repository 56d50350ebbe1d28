using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Engine;
using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes;

/// <summary>
/// Leases of all kinds, many in one call: the heartbeat of a process that holds many things. Each is renewed or released as if it had come alone, by any
/// instance.
/// </summary>
/// <remarks>
/// 1. All leases are read at once. Those that have ended are lost, and cost no transaction.
/// 2. Each of the others is renewed or ended on its own condition. Those that are under way together share transactions, 200 or so each.
/// 3. Under a key the outcome is recorded behind all of them.
/// <para>Lost connection, or not all done in time: what was done stays done, and the call fails as a whole. It may be repeated, with or without a key:
/// a lease that lasts is renewed again, one that was released is lost. An instance that dies has done some of them, and recorded nothing.</para>
/// <para>It does not promise one moment for all leases. Locks that must go together are one lease (<see cref="MultiLocks"/>).</para>
/// </remarks>
public sealed class ManyLeases
{
    /// <summary>The most leases of one call.</summary>
    public const int MaxLeases = 1_000;

    private readonly LeaseServices _services;
    private readonly LeaseBatches _batches;

    private readonly OpenFeeds<BrokenLease> _broken;

    internal ManyLeases(LeaseServices services, OpenFeeds<BrokenLease> broken) =>
        (_services, _batches, _broken) = (services, new LeaseBatches(services), broken);

    /// <summary>Opens a stream of the leases that are broken, whoever has them; dispose it to stop. One is enough for all that a program holds.</summary>
    /// <param name="lastEventId">The id of the last event of an earlier stream, to go on behind it if that is still known; null for none.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many streams as it may.</exception>
    public async Task<Subscription<BrokenLease>> ListenToBrokenAsync(string? lastEventId, CancellationToken cancellation) =>
        new(
            _services,
            await _broken
                .ListenAsync(BrokenLeaseFeed.FolderOf(_services), () => new BrokenLeaseFeed(_services), cancellation)
                .ConfigureAwait(false),
            _ => Task.FromResult<BrokenLease?>(new BrokenLease(FencingToken: null)),
            lastEventId
        );

    /// <summary>Renews leases: each lasts its TTL from the moment this request was sent, at least.</summary>
    /// <param name="leaseIds">1 to <see cref="MaxLeases"/>. One that is named twice counts once.</param>
    /// <param name="ttl">A new TTL for all of them, 500 ms to 24 h; null keeps the present ones.</param>
    /// <param name="key">
    /// Under which key the request may be repeated; null for none. A repetition renews again, and makes no lease shorter that was renewed since.
    /// </param>
    /// <param name="cancellation">Gives up waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away. None was renewed.</exception>
    /// <exception cref="EffectUnknownException">Some may have been renewed.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request. Nothing was done.</exception>
    /// <exception cref="IdempotencyInProgressException">The same request is being served. Nothing was done for this one.</exception>
    public Task<RenewedLeases> RenewAsync(IReadOnlyList<string> leaseIds, TimeSpan? ttl, KeyedRequest? key, CancellationToken cancellation)
    {
        AcquireOptions.ThrowIfInvalidTtl(ttl ?? TimeSpan.FromSeconds(30));
        string[] asked = Distinct(leaseIds);
        return _services.Keyed.RunAsync(
            key,
            async (record, deadline) =>
            {
                RenewedLeases renewed = await RenewAllAsync(new RenewTerms(ttl, MayShorten: true), deadline, cancellation)
                    .ConfigureAwait(false);
                await RecordAsync(renewed.Renewed.Count > 0 ? record : null, [], deadline).ConfigureAwait(false);
                return renewed;
            },
            async (_, deadline) =>
                (await RenewAllAsync(new RenewTerms(ttl, MayShorten: false), deadline, CancellationToken.None).ConfigureAwait(false), true)
        );

        async Task<RenewedLeases> RenewAllAsync(RenewTerms terms, Deadline deadline, CancellationToken token)
        {
            LockGrant?[] grants = await _batches
                .ServeAsync(
                    asked,
                    seen => new Renewal(_services, seen.Lease, terms, record: null) { Seen = seen }.RunAsync(deadline, token),
                    deadline
                )
                .ConfigureAwait(false);
            return new RenewedLeases([.. grants.OfType<LockGrant>()], LostOf(asked, grants));
        }
    }

    /// <summary>
    /// Ends leases; the next waiters get what becomes free. Goes on after the caller has left: it wanted the leases to end. A repetition finds lost what
    /// the first request released, unless that came to its end and was made under the same key.
    /// </summary>
    /// <param name="leaseIds">1 to <see cref="MaxLeases"/>. One that is named twice counts once.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away. None was released.</exception>
    /// <exception cref="EffectUnknownException">Some may have been released.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request. Nothing was done.</exception>
    /// <exception cref="IdempotencyInProgressException">The same request is being served. Nothing was done for this one.</exception>
    public Task<ReleasedLeases> ReleaseAsync(IReadOnlyList<string> leaseIds, KeyedRequest? key)
    {
        string[] asked = Distinct(leaseIds);
        return _services.Keyed.RunAsync(
            key?.Ending(),
            async (record, deadline) =>
            {
                Lease?[] ended = await _batches
                    .ServeAsync(
                        asked,
                        async seen =>
                            await _services
                                .EndAsync(seen.Lease, seen.Held.Record, new Ending(seen.Lease.Node), deadline)
                                .ConfigureAwait(false)
                                ? seen.Lease
                                : null,
                        deadline
                    )
                    .ConfigureAwait(false);
                string[] lost = LostOf(asked, ended);
                int[] places = [.. ended.Index().Where(one => one.Item is null).Select(one => one.Index)];
                await RecordAsync(lost.Length < asked.Length ? record : null, places, deadline).ConfigureAwait(false);
                return new ReleasedLeases(asked.Length - lost.Length, lost);
            },
            outcome =>
            {
                int[] lost = JsonSerializer.Deserialize(outcome.Json.Span, ManyLeasesJson.Default.Int32Array)!;
                return new ReleasedLeases(asked.Length - lost.Length, [.. lost.Select(place => asked[place])]);
            }
        );
    }

    private static string[] Distinct(IReadOnlyList<string> leaseIds)
    {
        ArgumentNullException.ThrowIfNull(leaseIds);
        ArgumentOutOfRangeException.ThrowIfZero(leaseIds.Count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(leaseIds.Count, MaxLeases);
        return [.. leaseIds.Distinct()];
    }

    private static string[] LostOf<T>(string[] asked, T?[] served)
        where T : class => [.. asked.Where((_, i) => served[i] is null)];

    /// <summary>
    /// Remembers a request that was carried out to its end. The record cannot come with the changes, which are many transactions: it says that all are done.
    /// </summary>
    /// <param name="record">Null if there is nothing to be remembered.</param>
    /// <param name="lost">Which leases were lost, by their places in the request.</param>
    /// <param name="deadline">That of the call.</param>
    private async Task RecordAsync(OutcomeRecord? record, int[] lost, Deadline deadline)
    {
        if (record is null)
        {
            return;
        }

        var unit = new AtomicWrite(record.Path);
        record.AddTo(unit, JsonSerializer.SerializeToUtf8Bytes(lost, ManyLeasesJson.Default.Int32Array));
        await _services
            .Lanes.CommitAsync(unit, deadline, CancellationToken.None)
            .AfterEffectAsync("The leases were served, but that could not be recorded.")
            .ConfigureAwait(false);
    }
}

/// <summary>What became of leases that were to be renewed.</summary>
/// <param name="Renewed">Those that last, in the order of the request.</param>
/// <param name="Lost">The ids of those that have ended or never were, in the order of the request.</param>
public sealed record RenewedLeases(IReadOnlyList<LockGrant> Renewed, IReadOnlyList<string> Lost);

/// <summary>What became of leases that were to be released.</summary>
/// <param name="Released">How many were ended.</param>
/// <param name="Lost">The ids of those that had ended before or never were, in the order of the request.</param>
public sealed record ReleasedLeases(int Released, IReadOnlyList<string> Lost);

[JsonSerializable(typeof(int[]))]
internal sealed partial class ManyLeasesJson : JsonSerializerContext;
