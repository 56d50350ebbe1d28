using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Termination;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Feeds;
using LockService.Store.Idempotency;
using LockService.Store.Requests;

namespace LockService.Recipes.Locks;

/// <summary>
/// Renews or releases many leases of any kind in one call, for example all leases of a process. Each lease is treated as in a
/// separate request.
/// </summary>
/// <remarks>
/// The steps of a call:
/// <list type="number">
/// <item>Read all leases in one batch. Leases that have ended are reported as lost and need no write.</item>
/// <item>Renew or release each remaining lease with its own version check. The commit pipelines batch these writes.</item>
/// <item>If the request has an idempotency key, write its record after all leases are done.</item>
/// </list>
/// <para>The call is not atomic. After a timeout or a crash, some
/// leases may be done while the call as a whole fails. A retry is safe with or without a key: it renews live leases again, and reports
/// leases that were already released as lost.</para>
/// </remarks>
internal sealed class ManyLeases(
    Renewer renewer,
    Func<LeaseKind, ILeaseTerminator> terminatorOf,
    IdempotentRequests idempotency,
    CommitPipelines pipelines,
    CoordinationOptions options,
    LeaseBatches batches,
    FeedRegistry<RevokedLease> revoked
)
{
    /// <summary>The maximum number of leases in one call.</summary>
    public const int MaxLeases = 1_000;

    /// <summary>
    /// Subscribes to the revocations of all leases, so that a client needs only one stream for everything it holds. Dispose the
    /// subscription to stop.
    /// </summary>
    /// <param name="lastEventId">
    /// The id of the last event received, to resume after it if it is still buffered; null to start with a resync event, which has no
    /// fencing token.
    /// </param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper is unavailable.</exception>
    /// <exception cref="TooManyWaitersException">This instance has reached its limit of event streams.</exception>
    public async Task<Subscription<RevokedLease>> ListenToRevokedAsync(string? lastEventId, CancellationToken cancellationToken) =>
        new(
            await revoked.ListenAsync(RevocationNotice.FolderOf(options.Root), () => new RevokedLeaseFeed(options.Root), cancellationToken),
            _ => Task.FromResult<RevokedLease?>(new RevokedLease(FencingToken: null)),
            lastEventId
        );

    /// <summary>Renews each lease for at least its TTL, counted from when this request was sent.</summary>
    /// <param name="leaseIds">1 to <see cref="MaxLeases"/> lease ids. Duplicates are ignored.</param>
    /// <param name="ttl">A longer TTL for all of them, 500 ms to 24 h; null or a shorter time keeps a lease's current TTL.</param>
    /// <param name="key">The idempotency key; null for none. A retry renews again.</param>
    /// <param name="cancellationToken">Stops waiting for the result.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper is unavailable. No lease was renewed.</exception>
    /// <exception cref="OutcomeUnknownException">Some of the leases may have been renewed.</exception>
    /// <exception cref="IdempotencyMismatchException">
    /// The idempotency key was used for a different request. Nothing was changed.
    /// </exception>
    /// <exception cref="IdempotencyInProgressException">An earlier request with the same idempotency key is still in flight.</exception>
    public Task<RenewedLeases> RenewAsync(
        IReadOnlyList<string> leaseIds,
        TimeSpan? ttl,
        KeyedRequest? key,
        CancellationToken cancellationToken
    )
    {
        AcquireOptions.ThrowIfInvalidTtl(ttl ?? TimeSpan.FromSeconds(30));
        string[] asked = Distinct(leaseIds);
        return idempotency.RunAsync(
            key,
            async (record, deadline) =>
            {
                RenewedLeases renewed = await RenewAllAsync(deadline, cancellationToken);
                await RecordAsync(renewed.Renewed.Count > 0 ? record : null, [], deadline);
                return renewed;
            },
            async (_, deadline) => (await RenewAllAsync(deadline, CancellationToken.None), true)
        );

        async Task<RenewedLeases> RenewAllAsync(Deadline deadline, CancellationToken token)
        {
            LockGrant?[] grants = await batches.ServeAsync(
                asked,
                seen => renewer.RenewSeenAsync(seen, new RenewTerms(ttl), deadline, token),
                deadline
            );
            return new RenewedLeases([.. grants.OfType<LockGrant>()], LostOf(asked, grants));
        }
    }

    /// <summary>
    /// Releases leases and grants the next waiters. Cannot be cancelled. A retry reports the released leases as lost, unless the first
    /// attempt completed and had the same idempotency key.
    /// </summary>
    /// <param name="leaseIds">1 to <see cref="MaxLeases"/> lease ids. Duplicates are ignored.</param>
    /// <param name="key">The idempotency key; null for none.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper is unavailable. No lease was released.</exception>
    /// <exception cref="OutcomeUnknownException">Some of the leases may have been released.</exception>
    /// <exception cref="IdempotencyMismatchException">
    /// The idempotency key was used for a different request. Nothing was changed.
    /// </exception>
    /// <exception cref="IdempotencyInProgressException">An earlier request with the same idempotency key is still in flight.</exception>
    public Task<ReleasedLeases> ReleaseAsync(IReadOnlyList<string> leaseIds, KeyedRequest? key)
    {
        string[] asked = Distinct(leaseIds);
        return idempotency.RunAsync(
            key,
            async (record, deadline) =>
            {
                Lease?[] ended = await batches.ServeAsync(
                    asked,
                    async seen =>
                        await terminatorOf(seen.Lease.Resource.Kind).EndAsync(seen.Lease, new LeaseEnd(seen.Lease.Node), deadline)
                            ? seen.Lease
                            : null,
                    deadline
                );
                string[] lost = LostOf(asked, ended);
                int[] lostIndexes = [.. ended.Index().Where(entry => entry.Item is null).Select(entry => entry.Index)];
                await RecordAsync(lost.Length < asked.Length ? record : null, lostIndexes, deadline);
                return new ReleasedLeases(asked.Length - lost.Length, lost);
            },
            outcome =>
            {
                int[] lost = JsonSerializer.Deserialize(outcome.Json.Span, ManyLeasesJson.Default.Int32Array)!;
                return new ReleasedLeases(asked.Length - lost.Length, [.. lost.Select(index => asked[index])]);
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
    /// Writes the idempotency record of a completed call. The call spans many transactions, so the record is written separately after all
    /// of them.
    /// </summary>
    /// <param name="record">The record; null to write nothing.</param>
    /// <param name="lost">The indexes of the lost leases in the request.</param>
    /// <param name="deadline">The request's deadline.</param>
    private async Task RecordAsync(IdempotencyRecord? record, int[] lost, Deadline deadline)
    {
        if (record is null)
        {
            return;
        }

        var write = new AtomicWrite(record.Path);
        record.AddTo(write, JsonSerializer.SerializeToUtf8Bytes(lost, ManyLeasesJson.Default.Int32Array));
        try
        {
            await pipelines.CommitAsync(write, deadline, CancellationToken.None);
        }
        catch (CoordinationException e) when (e is not OutcomeUnknownException)
        {
            // The leases have already been renewed or released. The original exception would tell the client that nothing was applied.
            throw new OutcomeUnknownException("The leases were processed, but the idempotency record could not be written.", e);
        }
    }
}

/// <summary>The result of a batch renewal.</summary>
/// <param name="Renewed">The renewed leases, in the order of the request.</param>
/// <param name="Lost">The ids of the leases that had already ended or never existed, in the order of the request.</param>
public sealed record RenewedLeases(IReadOnlyList<LockGrant> Renewed, IReadOnlyList<string> Lost);

/// <summary>The result of a batch release.</summary>
/// <param name="Released">The number of leases that were released.</param>
/// <param name="Lost">The ids of the leases that had already ended or never existed, in the order of the request.</param>
public sealed record ReleasedLeases(int Released, IReadOnlyList<string> Lost);

[JsonSerializable(typeof(int[]))]
internal sealed partial class ManyLeasesJson : JsonSerializerContext;
