using LockService.Recipes.Counters;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Instances;
using LockService.Store.Quotas;
using LockService.Store.Reads;
using LockService.Store.Requests;

namespace LockService.Recipes.Preview.RateLimits;

/// <summary>
/// Rate limits that hold across all instances. No window grants more than the limit; with a burst, no window grants more
/// than the limit plus the burst.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/rate-limits/&lt;name&gt;   persistent; data = <see cref="StoredRateLimit"/> (see <see cref="RateLimitFormat"/>); absent if
/// idle
/// &lt;root&gt;/refunded             created and deleted in one transaction, to notify waiters of a refund
/// </code>
/// <list type="number">
/// <item>Expire or refill tokens up to the present (<see cref="RateMeter"/>), take the requested tokens, and write the result with a
/// version check. Concurrent takes on one instance share a write.</item>
/// <item>If too few tokens are available now, but enough will be within the caller's wait, record a reservation for that future time, the
/// due time, and respond when it is reached. Waiters are thus served in arrival order across instances, and need no znode.</item>
/// <item>A waiter that leaves cancels its reservation, unless it has an idempotency key and may retry. If an instance crashes, the tokens
/// that its waiters reserved go unused.</item>
/// <item>A refund (a client gives back unused tokens) or a reset makes all reservations due earlier. It notifies the waiters through
/// <c>refunded</c>, and they read their new due time.</item>
/// <item>The sweep deletes limits in which no token counts any more.</item>
/// </list>
/// <para>
/// Sources: see <see cref="SlidingWindow"/> and <see cref="TokenBucket"/>. An instance knows the <see cref="SharedClock"/> only to within a
/// lower and an upper bound. As in Spanner's commit wait, a take is recorded at the upper bound, and the response is delayed until the
/// lower bound has reached the due time. A caller can therefore proceed early only by the difference between synchronized instances.
/// </para>
/// <para>
/// Not guaranteed: if an instance misses the notification of a refund, its waiters wait until their original due times although their
/// reservations have moved earlier. Their work can then coincide with that of later callers, and together they exceed the limit.
/// </para>
/// </remarks>
internal sealed class RateLimitRecipe
{
    private readonly DocumentRepository<StoredRateLimit?, TakeOutcome> _documents;
    private readonly TokenWaits _waits;
    private readonly SharedClock _sharedClock;

    public RateLimitRecipe(DocumentRepositories repositories, TokenWaits waits, StoreQuotas quotas, SharedClock sharedClock)
    {
        _documents = repositories.GetOrAdd(RateLimitFormat.Instance);
        _waits = waits;
        _sharedClock = sharedClock;
        quotas.RegisterCleanup(_documents.Path, _documents.ReclaimAsync);
    }

    /// <summary>Takes tokens from a limit, waiting up to <see cref="TakeOptions.Wait"/> for them.</summary>
    /// <param name="options">The cost and the parameters of the limit.</param>
    /// <param name="cancellationToken">Stops waiting. Without an idempotency key, the reservation is cancelled if possible.</param>
    /// <exception cref="TooManyWaitersException">This instance has reached its limit of waiters. Nothing was taken.</exception>
    /// <inheritdoc cref="CounterRecipe.IncrementAsync" path="/exception"/>
    public async Task<TakeResult> TakeAsync(string name, TakeOptions options, KeyedRequest? key, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        using RefundListener refunds = await _waits.ListenForRefundsAsync(options.Wait, cancellationToken);
        await _sharedClock.EnsureSynchronizedAsync(cancellationToken);

        // If the client leaves while the write is in flight, its reservation must still be undone, which needs the write's outcome. So a
        // take that could reserve tokens is cancelled only until it is decided.
        bool mayNeedUndo = key is null && options.Wait > TimeSpan.Zero;
        DocumentResult<TakeOutcome> taken = await _documents.ChangeAsync(
            name,
            limit => cancellationToken.IsCancellationRequested ? default : options.ApplyTo(limit.Content, _sharedClock.Latest),
            endsWrite: false,
            result => result,
            key,
            mayNeedUndo ? CancellationToken.None : cancellationToken
        );
        if (!taken.IsEffective)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }

        TakeOutcome outcome = taken.Outcome;
        if (taken.IsEffective)
        {
            outcome = await _waits.WaitUntilDueAsync(name, options, taken.Outcome, refunds, key, cancellationToken);
        }

        return TakeResult.Of(name, outcome, isAllowed: taken.IsEffective || options.Cost == 0, _sharedClock.Now);
    }

    /// <summary>Resets a limit if a condition holds: granted tokens are forgotten, and waiters are served earlier in the same order.</summary>
    /// <inheritdoc cref="CounterRecipe.IncrementAsync" path="/exception"/>
    public Task<RemoveResult> RemoveAsync(string name, StateCondition condition, KeyedRequest? key, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(condition);
        if (condition.IsNone)
        {
            return _documents.RemovingUnreadableAsync(name, ResetAsync, RemoveResult.Removed);
        }

        return ResetAsync();

        Task<RemoveResult> ResetAsync() => RefundAsync(name, condition, limit => limit.Reset(_sharedClock.Latest), key, cancellationToken);
    }

    /// <summary>Gives back tokens that were taken but not used. At most the tokens that still count are returned.</summary>
    /// <returns>False if the limit had no stored state.</returns>
    /// <inheritdoc cref="CounterRecipe.IncrementAsync" path="/exception"/>
    public async Task<bool> GiveBackAsync(string name, long cost, KeyedRequest? key, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(cost, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(cost, TakeOptions.MaxLimit);
        RemoveResult result = await RefundAsync(
            name,
            StateCondition.None,
            limit => limit.Refund(cost, _sharedClock.Latest),
            key,
            cancellationToken
        );
        return result == RemoveResult.Removed;
    }

    /// <summary>Reads a limit under the parameters of the last successful take. The read is linearizable.</summary>
    /// <returns>Null if nothing was taken recently.</returns>
    /// <exception cref="UnreadableDataException">The znode does not contain a rate limit.</exception>
    public async Task<RateLimitState?> GetAsync(string name, CancellationToken cancellationToken)
    {
        await _sharedClock.EnsureSynchronizedAsync(cancellationToken);
        DocumentNode<StoredRateLimit?> limit = await _documents.GetAsync(name, cancellationToken);
        return limit.Content is null ? null : ToState(name, limit);
    }

    /// <summary>Lists the limits from which tokens were taken recently, sorted by name.</summary>
    /// <param name="prefix">The prefix that names must have; empty for all.</param>
    /// <param name="after">The name after which the page starts; empty for the first page.</param>
    /// <param name="limit">The page size, 1 to <see cref="PageRequest.MaxLimit"/>.</param>
    public async Task<Page<RateLimitState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        await _sharedClock.EnsureSynchronizedAsync(cancellationToken);
        return (await _documents.ListAsync(new PageRequest(prefix, after, limit), cancellationToken)).Select(item =>
            ToState(item.Name, item.Document)
        );
    }

    /// <summary>Removes the znodes that are no longer needed.</summary>
    internal Task SweepAsync(CancellationToken cancellationToken) => _documents.SweepAsync(cancellationToken);

    /// <summary>
    /// Applies a refund or reset to a limit, and notifies the waiters if their reservations are now due earlier (step 4 in the class
    /// remarks).
    /// </summary>
    private async Task<RemoveResult> RefundAsync(
        string name,
        StateCondition condition,
        Func<StoredRateLimit, StoredRateLimit?> refund,
        KeyedRequest? key,
        CancellationToken cancellationToken
    )
    {
        await _sharedClock.EnsureSynchronizedAsync(cancellationToken);
        RemoveResult rejection = RemoveResult.NotFound;
        bool isApplied = await _documents.ChangeAsync(name, Apply, endsWrite: false, result => result.IsEffective, key, cancellationToken);
        return isApplied ? RemoveResult.Removed : rejection;

        Decision<StoredRateLimit?, TakeOutcome> Apply(DocumentNode<StoredRateLimit?> document)
        {
            rejection = condition.HoldsFor(document) ? RemoveResult.NotFound : RemoveResult.ConditionFailed;
            if (rejection == RemoveResult.ConditionFailed || document.Content is not { } before)
            {
                return default;
            }

            StoredRateLimit? after = refund(before);
            return new(true, after, default) { ExtraOperations = after?.HasShiftedSince(before) == true ? _waits.AddRefundNotice : null };
        }
    }

    private RateLimitState ToState(string name, DocumentNode<StoredRateLimit?> document)
    {
        StoredRateLimit limit = document.Content!;
        RateLimitPolicy policy = limit.Meters[0].Policy;
        RateMeter meter = StoredRateLimit.MeterFor(limit, policy, _sharedClock.Now);
        return new RateLimitState(
            name,
            policy.Limit,
            TimeSpan.FromMilliseconds(policy.WindowMs),
            policy.Capacity,
            meter.Remaining,
            TimeSpan.FromMilliseconds(meter.ResetMs),
            document.Zxid!.Value
        );
    }
}
