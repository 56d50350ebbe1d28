using LockService.Recipes.Engine;
using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes;

/// <summary>
/// Has a value computed by one caller while all others who want it wait for it. It guards a cache against the moment in which a value has gone and
/// everybody computes it at once.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/once/&lt;key&gt;      a lock (<see cref="Locks"/>): its holder is the loader
/// &lt;root&gt;/values/&lt;key&gt;    persistent; data = when the value came, how long it is good, and the value
/// </code>
/// 1. There is a value that is still good: it is the answer.
/// 2. Otherwise acquire the lock. Who gets it is the loader, unless a value has come meanwhile.
/// 3. While another one loads, wait for the value and for the lock, whichever comes first: a loader that dies or gives up is followed by the next in the queue.
/// 4. The loader publishes the value in the transaction that ends its lease. If that had ended before, nothing is published.
/// <para>Times are those of the <see cref="SharedClock"/>. It does not promise that a value is computed once only: a loader whose lease has ended may go on,
/// but what it computes is refused.</para>
/// </remarks>
public sealed class Once
{
    /// <summary>The most bytes of a value as JSON in UTF-8.</summary>
    public const int MaxValueBytes = 256 * 1024;

    /// <summary>The longest time that a value is good.</summary>
    public static readonly TimeSpan LongestTtl = TimeSpan.FromDays(1);

    private readonly LeaseServices _services;
    private readonly HeldLeases _leases;
    private readonly DocumentDirectory<ComputedValue?, CounterOutcome> _values;
    private readonly OpenFeeds<DocumentEvent> _feeds;

    internal Once(LeaseServices services, OpenFeeds<DocumentEvent> feeds)
    {
        _services = services;
        _leases = new HeldLeases(services, LeaseKind.Once);
        _values = new(ValueKind.Instance, services);
        _feeds = feeds;
        services.Lanes.Budget.WhenShort(_values.Path, _values.RemoveOverAsync);
        services.Sweeps.Add("the values", _values.SweepAsync);
    }

    /// <summary>Gets a value, or the task to compute it.</summary>
    /// <param name="key">The value; see <see cref="ResourceName"/>.</param>
    /// <param name="options">
    /// Of the lease that the loader gets, and how long to wait: <see cref="AcquireOptions.Ttl"/>, <see cref="AcquireOptions.Wait"/>, owner and metadata.
    /// </param>
    /// <param name="cancellation">Gives up; a lease that came at the same moment is given back.</param>
    /// <inheritdoc cref="Locks.AcquireAsync" path="/exception"/>
    public async Task<OnceResult> GetAsync(string key, AcquireOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        await _services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        DocumentNode<ComputedValue?> present = await _values.GetAsync(key, cancellation).ConfigureAwait(false);
        if (ReaderOf(present.Content) is { } known)
        {
            return known;
        }

        AcquireResult result = await _leases
            .AcquireAsync(key, LockMode.Exclusive, options with { Wait = TimeSpan.Zero }, cancellation)
            .ConfigureAwait(false);
        return result is AcquireResult.Held && options.Wait > TimeSpan.Zero
            ? await WaitAsync(key, options, present.Zxid ?? 0, cancellation).ConfigureAwait(false)
            : await ConcludeAsync(key, options, result, cancellation).ConfigureAwait(false);
    }

    /// <summary>Publishes the loader's value, and ends its lease.</summary>
    /// <param name="key">The value.</param>
    /// <param name="leaseId">The loader's lease.</param>
    /// <param name="value">Any JSON, <see cref="MaxValueBytes"/> at most.</param>
    /// <param name="ttl">How long it is good: 1 ms to <see cref="LongestTtl"/>.</param>
    /// <param name="request">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Gives up before anything is done.</param>
    /// <returns>False if the lease has ended, was released, or never was: nothing was published.</returns>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public async Task<bool> PublishAsync(
        string key,
        string leaseId,
        ReadOnlyMemory<byte> value,
        TimeSpan ttl,
        KeyedRequest? request,
        CancellationToken cancellation
    )
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value.Length, MaxValueBytes, nameof(value));
        ArgumentOutOfRangeException.ThrowIfLessThan(ttl, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(ttl, LongestTtl);
        Lease? lease = _leases.Find(key, leaseId);
        await _services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        return await _services
            .Keyed.RunAsync(
                request,
                async (record, deadline) =>
                    lease is not null && await PublishAsync(lease, value, ttl, record, deadline).ConfigureAwait(false),
                _ => true
            )
            .ConfigureAwait(false);
    }

    /// <summary>Renews the loader's lease.</summary>
    /// <inheritdoc cref="Locks.RenewAsync"/>
    public Task<LockGrant?> RenewAsync(string name, string leaseId, TimeSpan? ttl, KeyedRequest? key, CancellationToken cancellation) =>
        _leases.RenewAsync(_leases.Find(name, leaseId), new RenewTerms(ttl, MayShorten: true), key, cancellation);

    /// <summary>Ends the loader's lease without a value: the next who waits becomes the loader.</summary>
    /// <inheritdoc cref="Locks.ReleaseAsync"/>
    public Task<bool> ReleaseAsync(string name, string leaseId, KeyedRequest? key) =>
        _leases.ReleaseAsync(_leases.Find(name, leaseId), key);

    /// <summary>Makes the value stale, and ends the lease of a loader under way: it may have computed from what is old now.</summary>
    /// <param name="key">The value.</param>
    /// <param name="options">Who does it, and why.</param>
    /// <param name="cancellation">Gives up waiting for the answer.</param>
    /// <inheritdoc cref="Locks.ForceReleaseAsync" path="/exception"/>
    public Task RemoveAsync(string key, ForceReleaseOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        LeaseResource resource = _leases.Resource(key);
        return _services.Keyed.RunAsync(
            options.Key?.Ending(),
            async (record, deadline) =>
            {
                // The loader first: what it published until then is removed next, and it publishes nothing later.
                await new ForceRelease(_services, resource, options, record: null).RunAsync(deadline).ConfigureAwait(false);
                await _values
                    .ChangeAsync(key, present => new(present.Content is not null, null, default), false, _ => true, null, cancellation)
                    .AfterEffectAsync("There is no loader any more, but the value could not be removed.")
                    .ConfigureAwait(false);
                await RememberAsync(resource, record, deadline)
                    .AfterEffectAsync("The value was removed, but that could not be recorded.")
                    .ConfigureAwait(false);
                return true;
            },
            _ => true
        );
    }

    /// <summary>Waits for the value and for the turn to compute it.</summary>
    private async Task<OnceResult> WaitAsync(string key, AcquireOptions options, long after, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        bool isAnswered = false;
        Task<AcquireResult> turn = _leases.AcquireAsync(
            key,
            LockMode.Exclusive,
            options with
            {
                IsAnswered = () => isAnswered,
            },
            either.Token
        );
        Task<OnceResult> value = HearAsync(key, after, either.Token);
        if (await Task.WhenAny(turn, value).ConfigureAwait(false) == value && value.IsCompletedSuccessfully)
        {
            // The waiter leaves its place; a lease that came at the same moment is given back.
            isAnswered = true;
            await either.CancelAsync().ConfigureAwait(false);
            await ((Task)turn).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (turn.IsCompletedSuccessfully && await turn.ConfigureAwait(false) is AcquireResult.Granted(var grant))
            {
                GiveBack(grant);
            }

            return await value.ConfigureAwait(false);
        }

        try
        {
            return await ConcludeAsync(key, options, await turn.ConfigureAwait(false), cancellation).ConfigureAwait(false);
        }
        finally
        {
            await either.CancelAsync().ConfigureAwait(false);
            await ((Task)value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>What has become of the attempt to be the loader: a value may have come meanwhile.</summary>
    private async Task<OnceResult> ConcludeAsync(string key, AcquireOptions options, AcquireResult result, CancellationToken cancellation)
    {
        if (result is AcquireResult.Ended)
        {
            return new OnceResult.Ended();
        }

        Task<DocumentNode<ComputedValue?>> reading = _values.GetAsync(key, cancellation);
        if (result is not AcquireResult.Granted(var grant))
        {
            return ReaderOf((await reading.ConfigureAwait(false)).Content) ?? (OnceResult)new OnceResult.NotLoaded();
        }

        OnceResult? value;
        try
        {
            value = ReaderOf((await reading.ConfigureAwait(false)).Content);
        }
        catch (Exception e) when (e is CoordinationException or OperationCanceledException && options.Key is null)
        {
            GiveBack(grant);
            throw;
        }
        catch (CoordinationException e)
        {
            // A lease under a key is kept: the caller may ask again, and is told of it.
            throw new EffectUnknownException("The lease was granted, but the value could not be read.", e);
        }

        if (value is null)
        {
            return new OnceResult.Loader(grant);
        }

        GiveBack(grant);
        return value;
    }

    /// <summary>Ends a lease of which no caller is told, however long that takes.</summary>
    private void GiveBack(LockGrant grant) => _services.Calls.Run(() => _leases.ReleaseAsync(_leases.Find(grant.LeaseId), key: null));

    private async Task<OnceResult> HearAsync(string key, long after, CancellationToken cancellation) =>
        ReaderOf(
            (
                await _values
                    .HearAsync(_feeds, key, after, value => ReaderOf(value.Content) is not null, cancellation)
                    .ConfigureAwait(false)
            ).Content
        )
        // It was good a moment ago.
        ?? (OnceResult)new OnceResult.NotLoaded();

    private async Task<bool> PublishAsync(Lease lease, ReadOnlyMemory<byte> value, TimeSpan ttl, OutcomeRecord? record, Deadline deadline)
    {
        DocumentParticipant<ComputedValue?, CounterOutcome> document = _values.Borrow(lease.Resource.Name);
        DocumentParticipant<LeaseQueue?, bool> queue = _services.Of(LeaseKind.Once).Queues.Borrow(lease.Resource.Name);
        var loader = new LeasePart(_services, lease, [queue]);
        var computed = new ComputedValue(value, _services.Time.Now, (long)ttl.TotalMilliseconds);
        return await new MultiDocumentTransaction(_services, [document, queue, loader])
            .RunAsync(
                () => loader.TryRelease() && document.Apply(_ => new(true, computed, default)).IsEffective,
                unit => record?.AddTo(unit, "{}"u8),
                deadline
            )
            .ConfigureAwait(false)
            is not null;
    }

    private OnceResult.Reader? ReaderOf(ComputedValue? value)
    {
        long now = _services.Time.Now;
        return value is null || value.IsStale(now)
            ? null
            : new OnceResult.Reader(value.Json, TimeSpan.FromMilliseconds(Math.Max(0, now - value.At)));
    }

    /// <summary>What was done took several transactions, each of which may be repeated: the record of the request comes last.</summary>
    private async Task RememberAsync(LeaseResource resource, OutcomeRecord? record, Deadline deadline)
    {
        if (record is not null)
        {
            var unit = new AtomicWrite(resource.Path);
            record.AddTo(unit, "{}"u8);
            await _services.Lanes.CommitAsync(unit, deadline, CancellationToken.None).ConfigureAwait(false);
        }
    }
}

/// <summary>The answer to who wants a value: <see cref="Reader"/>, <see cref="Loader"/>, <see cref="NotLoaded"/> or <see cref="Ended"/>.</summary>
public abstract record OnceResult
{
    private OnceResult() { }

    /// <summary>There is a value.</summary>
    /// <param name="Json">The value.</param>
    /// <param name="Age">Since when.</param>
    public sealed record Reader(ReadOnlyMemory<byte> Json, TimeSpan Age) : OnceResult;

    /// <summary>The caller, and nobody else, is to compute the value.</summary>
    /// <param name="Grant">The lease under which it does.</param>
    public sealed record Loader(LockGrant Grant) : OnceResult;

    /// <summary>Another caller computes the value, and was not ready in time.</summary>
    public sealed record NotLoaded : OnceResult;

    /// <summary>The caller became the loader by an earlier request under the same key, and that lease has ended.</summary>
    public sealed record Ended : OnceResult;
}
