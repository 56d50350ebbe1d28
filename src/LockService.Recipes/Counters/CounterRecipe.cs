using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Feeds;
using LockService.Store.Instances;
using LockService.Store.Quotas;
using LockService.Store.Reads;
using LockService.Store.Requests;

namespace LockService.Recipes.Counters;

/// <summary>
/// Atomic 64-bit counters. Increments are linearizable across instances, and each successful increment is applied exactly once.
/// </summary>
/// <remarks>
/// Znode layout:
/// <code>
/// &lt;root&gt;/counters          persistent; data = "counters"
/// &lt;root&gt;/counters/&lt;name&gt;   persistent; data = the value, and its expiry if it has a TTL; no data = deleted
/// </code>
/// <list type="number">
/// <item>Take the counter's value and znode version from the cache or from ZooKeeper.</item>
/// <item>Apply all increments that are pending on this instance, in order (<see cref="DocumentRepository{T, TOutcome}"/>).</item>
/// <item>Write the result with a version check. On a conflict, re-read and repeat step 2.</item>
/// </list>
/// <para>Source: Curator's <c>DistributedAtomicLong</c>, in the data format of kazoo's <c>Counter</c>. Callers may observe gaps in the
/// values, because an increment can be applied after its caller has stopped waiting.</para>
/// <para>A TTL runs on the <see cref="SharedClock"/>, so it stands still while no instance is connected to ZooKeeper. Each instance judges
/// the expiry by its own reading of that clock (see <see cref="CounterFormat"/>).</para>
/// </remarks>
internal sealed class CounterRecipe
{
    private static readonly TimeSpan s_maxTtl = TimeSpan.FromDays(400);

    private readonly DocumentRepository<StoredCounter?, CounterOutcome> _documents;
    private readonly FeedRegistry<DocumentEvent> _feeds;
    private readonly SharedClock _sharedClock;

    public CounterRecipe(DocumentRepositories repositories, FeedRegistry<DocumentEvent> feeds, SharedClock sharedClock, StoreQuotas quotas)
    {
        _documents = repositories.GetOrAdd(CounterFormat.Create(sharedClock));
        _feeds = feeds;
        _sharedClock = sharedClock;
        quotas.RegisterCleanup(_documents.Path, ReclaimAsync);
    }

    /// <summary>
    /// Adds to a counter, creating it if it does not exist. The increment is applied at most once. After
    /// <see cref="OutcomeUnknownException"/> or a cancellation the outcome is unknown; after any other exception it was not applied.
    /// </summary>
    /// <exception cref="UnreadableDataException">The znode contains data that this version cannot read. Nothing was changed.</exception>
    public async Task<IncrementResult> IncrementAsync(string name, IncrementOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        await PrepareTtlAsync(options.Ttl, cancellationToken);
        return await _documents.ChangeAsync(
            name,
            counter => options.ApplyTo(counter, _sharedClock.Latest),
            endsWrite: false,
            static result => new IncrementResult(
                result.Outcome.Value!.Value,
                result.Outcome.Previous!.Value,
                result.IsEffective,
                result.Outcome.ExpiresIn
            ),
            options.Key,
            cancellationToken
        );
    }

    /// <summary>Sets a counter if a condition holds, creating it if it does not exist.</summary>
    /// <param name="condition">The precondition for the change.</param>
    /// <param name="ttl">The time after which the counter expires, 1 ms to 400 days; null for never. It replaces the previous TTL.</param>
    /// <param name="keepsTtl">Whether the counter keeps its expiry, if any, instead of <paramref name="ttl"/> replacing it.</param>
    /// <returns>The new state; null if the condition did not hold and nothing was changed.</returns>
    /// <inheritdoc cref="IncrementAsync" path="/exception"/>
    public async Task<CounterState?> SetAsync(
        string name,
        long value,
        StateCondition condition,
        KeyedRequest? key,
        CancellationToken cancellationToken,
        TimeSpan? ttl = null,
        bool keepsTtl = false
    )
    {
        ArgumentNullException.ThrowIfNull(condition);
        await PrepareTtlAsync(ttl, cancellationToken);
        return await _documents.ChangeAsync(
            name,
            counter =>
            {
                long now = _sharedClock.Latest;
                StoredCounter after = keepsTtl ? new(value, counter.Content?.ExpiresAt) : StoredCounter.New(value, ttl, now);
                return new(condition.HoldsFor(counter), after, new CounterOutcome(value, null, after.ExpiresIn(now)));
            },
            endsWrite: true,
            result => result.IsEffective ? StateOf(name, result) : null,
            key,
            cancellationToken
        );
    }

    /// <summary>Removes a counter if a condition holds.</summary>
    /// <param name="condition">The precondition for the change.</param>
    /// <inheritdoc cref="IncrementAsync" path="/exception"/>
    public Task<RemoveResult> RemoveAsync(string name, StateCondition condition, KeyedRequest? key, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(condition);
        if (condition.IsNone)
        {
            return _documents.RemovingUnreadableAsync(name, Remove, RemoveResult.Removed);
        }

        return Remove();

        Task<RemoveResult> Remove() =>
            _documents.ChangeAsync(
                name,
                counter =>
                    new(counter.Content is not null && condition.HoldsFor(counter), null, new CounterOutcome(null, counter.Content?.Value)),
                endsWrite: true,
                result =>
                    result switch
                    {
                        { IsEffective: true } => RemoveResult.Removed,
                        { Outcome.Previous: null } => RemoveResult.NotFound,
                        _ => RemoveResult.ConditionFailed,
                    },
                key,
                cancellationToken
            );
    }

    /// <summary>Reads a counter. Linearizable.</summary>
    /// <returns>Null if it does not exist or has expired.</returns>
    /// <exception cref="UnreadableDataException">The znode does not contain a counter.</exception>
    public async Task<CounterState?> GetAsync(string name, CancellationToken cancellationToken)
    {
        while (true)
        {
            DocumentNode<StoredCounter?> counter = await _documents.GetAsync(name, cancellationToken);
            if (counter.Content?.IsExpired(_sharedClock.Now) != true)
            {
                return counter.Content is null ? null : StateOf(name, counter);
            }

            if (await ConfirmExpiryAsync(name, cancellationToken))
            {
                return null;
            }
        }
    }

    /// <summary>
    /// Waits until a counter exists, is within a range and has a version that the caller does not know, or until the timeout.
    /// </summary>
    /// <param name="atLeast">The lower bound of the range, inclusive.</param>
    /// <param name="atMost">The upper bound of the range, inclusive.</param>
    /// <param name="known">
    /// The versions that the caller already has; null for none. If there are any, the caller has seen the counter exist, so its deletion
    /// or expiry counts as a change and ends the wait too.
    /// </param>
    /// <param name="wait">The timeout.</param>
    /// <returns>The current state, even on timeout; null if the counter does not exist.</returns>
    /// <exception cref="UnreadableDataException">The znode does not contain a counter.</exception>
    public Task<CounterState?> WaitAsync(
        string name,
        long atLeast,
        long atMost,
        IReadOnlyList<long>? known,
        TimeSpan wait,
        CancellationToken cancellationToken
    ) =>
        _feeds.WaitUntilAsync(
            _documents.PathOf(name),
            () => new DocumentFeed(_documents.PathOf(name)),
            token => GetAsync(name, token),
            counter =>
            {
                if (counter is null)
                {
                    return known is { Count: > 0 };
                }

                return counter.Value >= atLeast && counter.Value <= atMost && known?.Contains(counter.Version) != true;
            },
            wait,
            cancellationToken,
            changesIn: static counter => counter?.ExpiresIn
        );

    /// <summary>Lists counters sorted by name. The page reflects every change that was acknowledged before the call.</summary>
    /// <param name="prefix">The prefix that names must have; empty for all.</param>
    /// <param name="after">The name after which the page starts; empty for the first page.</param>
    /// <param name="limit">The page size, 1 to <see cref="PageRequest.MaxLimit"/>.</param>
    public async Task<Page<CounterState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        return (await _documents.ListAsync(new PageRequest(prefix, after, limit), cancellationToken)).Select(item =>
            StateOf(item.Name, item.Document)
        );
    }

    /// <summary>Creates the participant through which a multi-resource transaction reads and changes this resource.</summary>
    internal DocumentParticipant<StoredCounter?, CounterOutcome> Enlist(string name) => _documents.Enlist(name);

    /// <summary>Removes the znodes that are no longer needed.</summary>
    internal Task SweepAsync(CancellationToken cancellationToken) => _documents.SweepAsync(cancellationToken);

    /// <summary>Removes the znodes of all deleted and expired counters at once. The quotas call this when names are short.</summary>
    internal Task ReclaimAsync(CancellationToken cancellationToken) => _documents.ReclaimAsync(cancellationToken);

    /// <summary>
    /// Submits a change that does nothing, so that the document's writer stores the expiry with a version check. Otherwise a read could
    /// report a counter as absent that was given a new TTL while the read's reply was delayed.
    /// </summary>
    /// <returns>False if the counter exists after all.</returns>
    private async Task<bool> ConfirmExpiryAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return await _documents.ChangeAsync(
                name,
                static counter => new(false, counter.Content, new CounterOutcome(counter.Content?.Value, null)),
                endsWrite: false,
                static result => result.Outcome.Value is null,
                key: null,
                cancellationToken
            );
        }
        catch (OutcomeUnknownException e)
        {
            throw new StoreUnavailableException("The counter's expiry could not be confirmed in time.", e);
        }
    }

    /// <summary>Validates a TTL, and waits until this instance can start one. A counter without a TTL never depends on the clock.</summary>
    private Task PrepareTtlAsync(TimeSpan? ttl, CancellationToken cancellationToken)
    {
        if (ttl is not { } time)
        {
            return Task.CompletedTask;
        }

        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.FromMilliseconds(1), nameof(ttl));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(time, s_maxTtl, nameof(ttl));
        return _sharedClock.EnsureSynchronizedAsync(cancellationToken);
    }

    private CounterState StateOf(string name, DocumentNode<StoredCounter?> counter) =>
        new(
            name,
            counter.Content!.Value,
            counter.Zxid!.Value,
            DateTimeOffset.FromUnixTimeMilliseconds(counter.ModifiedAtMs),
            counter.Content.ExpiresIn(_sharedClock.Now)
        );

    private static CounterState StateOf(string name, DocumentResult<CounterOutcome> set) =>
        new(name, set.Outcome.Value!.Value, set.Zxid, DateTimeOffset.FromUnixTimeMilliseconds(set.WrittenAtMs), set.Outcome.ExpiresIn);
}
