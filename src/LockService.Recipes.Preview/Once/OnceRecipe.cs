using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Locks;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Requests;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Preview.Once;

/// <summary>
/// Lets one client, the loader, compute a value while all other clients wait for the result. This prevents a cache stampede when a value
/// expires.
/// </summary>
/// <remarks>
/// Znode layout:
/// <code>
/// &lt;root&gt;/once/&lt;key&gt;          a lock (see LockRecipe) whose holder is the loader
/// &lt;root&gt;/once-values/&lt;key&gt;   persistent; data = the shared-clock time of publication, the TTL, and the value
/// </code>
/// <list type="number">
/// <item>If a fresh value exists, return it.</item>
/// <item>Otherwise acquire the lock. The holder becomes the loader, unless a value was published in the meantime.</item>
/// <item>While another client is loading, wait for the value or the lock, whichever comes first. If the loader crashes or gives up, the
/// next waiter takes over.</item>
/// <item>The loader publishes the value in the transaction that releases its lease. If the lease has already ended, nothing is
/// published.</item>
/// </list>
/// <para>TTLs are measured on the <see cref="SharedClock"/>. A value may be computed more than once, because a loader that has lost its
/// lease may still be running, but its result is rejected. Source: the leases in "Scaling Memcache at Facebook" (Nishtala et al.,
/// 2013).</para>
/// </remarks>
internal sealed class OnceRecipe(
    [FromKeyedServices("once")] LeaseManager leaseManager,
    ForceRelease forceRelease,
    OnceValues values,
    IdempotentRequests idempotency,
    BackgroundCleanups cleanups,
    SharedClock sharedClock
)
{
    /// <summary>The maximum size of a value, in bytes of UTF-8 JSON.</summary>
    public const int MaxValueBytes = 256 * 1024;

    /// <summary>The maximum TTL of a value.</summary>
    public static readonly TimeSpan MaxTtl = TimeSpan.FromDays(1);

    /// <summary>Returns the value, or a lease that makes the caller its loader.</summary>
    /// <param name="key">The name of the value; see <see cref="ResourceName"/>.</param>
    /// <param name="options">The TTL, owner and metadata of the loader's lease, and how long to wait.</param>
    /// <param name="cancellationToken">
    /// Stops waiting. A lease that was granted concurrently is released, or kept for a retry if the request has an idempotency key.
    /// </param>
    /// <inheritdoc cref="LockRecipe.AcquireAsync" path="/exception"/>
    public async Task<OnceResult> GetAsync(string key, AcquireOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        await sharedClock.EnsureSynchronizedAsync(cancellationToken);
        DocumentNode<ComputedValue?> current = await values.Documents.GetAsync(key, cancellationToken);
        if (values.ReaderOf(current.Content) is { } known)
        {
            return known;
        }

        AcquireOptions withoutWait = options with { Wait = TimeSpan.Zero };
        AcquireResult result = await leaseManager.AcquireAsync(key, withoutWait, cancellationToken);
        if (result is AcquireResult.Held && options.Wait > TimeSpan.Zero)
        {
            return await WaitAsync(key, options, current.Zxid ?? 0, cancellationToken);
        }

        return await ConcludeAsync(key, options, result, cancellationToken);
    }

    /// <summary>Publishes the loader's value, and ends its lease.</summary>
    /// <param name="key">The name of the value.</param>
    /// <param name="leaseId">The loader's lease.</param>
    /// <param name="value">Any JSON of at most <see cref="MaxValueBytes"/> bytes.</param>
    /// <param name="ttl">How long the value stays fresh: 1 ms to <see cref="MaxTtl"/>.</param>
    /// <param name="cancellationToken">Cancels the request before the transaction starts.</param>
    /// <returns>False if the lease has ended or never existed, in which case nothing was published.</returns>
    public async Task<bool> PublishAsync(
        string key,
        string leaseId,
        ReadOnlyMemory<byte> value,
        TimeSpan ttl,
        KeyedRequest? request,
        CancellationToken cancellationToken
    )
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value.Length, MaxValueBytes, nameof(value));
        ArgumentOutOfRangeException.ThrowIfLessThan(ttl, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ttl, MaxTtl);
        LeaseId? parsedId = leaseManager.ParseId(key, leaseId);
        await sharedClock.EnsureSynchronizedAsync(cancellationToken);
        return await idempotency.RunAsync(
            request,
            async (record, deadline) =>
            {
                if (parsedId is null)
                {
                    return false;
                }

                return await values.PublishAsync(parsedId, value, ttl, record, deadline);
            },
            _ => true
        );
    }

    /// <summary>Renews the loader's lease.</summary>
    /// <inheritdoc cref="LockRecipe.RenewAsync"/>
    public Task<LeaseGrant?> RenewAsync(string name, string leaseId, TimeSpan? ttl, CancellationToken cancellationToken) =>
        leaseManager.RenewAsync(leaseManager.ParseId(name, leaseId), new RenewTerms(ttl), cancellationToken);

    /// <summary>Releases the loader's lease without publishing a value. The next waiter becomes the loader.</summary>
    /// <inheritdoc cref="LockRecipe.ReleaseAsync"/>
    public Task<bool> ReleaseAsync(string name, string leaseId) => leaseManager.ReleaseAsync(leaseManager.ParseId(name, leaseId));

    /// <summary>Deletes the value and revokes the lease of any current loader, whose result may be based on outdated input.</summary>
    /// <param name="key">The name of the value.</param>
    /// <param name="options">The actor and reason to log, the idempotency key, and the token that the loader must have, if any.</param>
    /// <param name="cancellationToken">Cancels the request until its first write.</param>
    /// <returns>False if the request names a lease that does not exist. Nothing was changed.</returns>
    public Task<bool> RemoveAsync(string key, ForceReleaseOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        LeaseResource resource = leaseManager.ResourceNamed(key);
        return idempotency.RunAsync(
            options.Key,
            async (record, deadline) =>
            {
                ForceRelease.Targets loaders = await forceRelease.ReadHoldersAsync(resource, options, deadline);
                if (options.IsConditional && loaders.Victims.Length == 0)
                {
                    return false;
                }

                LeaseDocument before = await values.Documents.DiscardingUnreadableAsync(key, () =>
                    values.RemoveValueAndLoaderAsync(key, options, record, deadline, cancellationToken)
                );
                forceRelease.LogEndedHolders(loaders, options, before);
                return !options.IsConditional || before.Holders.Length > 0;
            },
            _ => true
        );
    }

    /// <summary>Removes the znodes that are no longer needed.</summary>
    internal Task SweepAsync(CancellationToken cancellationToken) => values.Documents.SweepAsync(cancellationToken);

    /// <summary>
    /// Waits until a value is published, the caller becomes the loader, or the wait times out (step 3 in the class remarks).
    /// </summary>
    private async Task<OnceResult> WaitAsync(string key, AcquireOptions options, long after, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bool hasFinalResponse = false;
        Task<AcquireResult> acquiring = leaseManager.AcquireAsync(
            key,
            options with
            {
                HasFinalResponse = () => hasFinalResponse,
            },
            either.Token
        );
        Task<OnceResult> value = values.WaitForValueAsync(key, after, either.Token);
        Task first = await Task.WhenAny(acquiring, value);
        if (first == value && value.IsCompletedSuccessfully)
        {
            // The value was published first, so the caller need not load it. Leave the lock's queue, and release the lease if it was
            // granted at the same moment.
            hasFinalResponse = true;
            await either.CancelAsync();
            await ((Task)acquiring).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (acquiring.IsCompletedSuccessfully)
            {
                AcquireResult lateResult = await acquiring;
                if (lateResult is AcquireResult.Granted(var grant))
                {
                    ReleaseInBackground(grant);
                }
            }

            return await value;
        }

        try
        {
            return await ConcludeAsync(key, options, await acquiring, cancellationToken);
        }
        finally
        {
            await either.CancelAsync();
            await ((Task)value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Turns the result of the acquire into a response, after checking whether a value was published in the meantime.</summary>
    private async Task<OnceResult> ConcludeAsync(
        string key,
        AcquireOptions options,
        AcquireResult result,
        CancellationToken cancellationToken
    )
    {
        if (result is AcquireResult.Ended)
        {
            return new OnceResult.Ended();
        }

        Task<DocumentNode<ComputedValue?>> reading = values.Documents.GetAsync(key, cancellationToken);
        if (result is not AcquireResult.Granted(var grant))
        {
            OnceResult? cached = values.ReaderOf((await reading).Content);
            return cached ?? new OnceResult.NotLoaded();
        }

        OnceResult? value;
        try
        {
            value = values.ReaderOf((await reading).Content);
        }
        catch (Exception e) when (e is CoordinationException or OperationCanceledException)
        {
            // With an idempotency key the lease is kept, because a retry will receive it.
            if (options.Key is null)
            {
                ReleaseInBackground(grant);
            }

            cancellationToken.ThrowIfCancellationRequested();
            throw new OutcomeUnknownException("The lease was granted, but the value could not be read.", e);
        }

        if (value is null)
        {
            return new OnceResult.Loader(grant);
        }

        ReleaseInBackground(grant);
        return value;
    }

    /// <summary>Releases, in the background, a lease that is not returned to any client.</summary>
    private void ReleaseInBackground(LeaseGrant grant) =>
        cleanups.Run(() => leaseManager.ReleaseAsync(leaseManager.ParseId(grant.LeaseId)));
}
