using LockService.Recipes.Engine;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>
/// Counters of 64 bits that any number of callers, on any instance, may change at once. Every increment that returns happened once, and
/// no two of them saw the same previous value.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/counters          persistent; data = "counters"
/// &lt;root&gt;/counters/&lt;name&gt;   persistent; data = the value as decimal text, as kazoo's Counter writes it; no data = no counter
/// </code>
/// They are documents (<see cref="DocumentDirectory{T, TOutcome}"/>), with the same promises. Not promised: values without gaps when callers
/// give up their increments.
/// </remarks>
public sealed class Counters
{
    /// <summary>The most counters of one page of a list.</summary>
    public const int MaxPage = ListPage.MaxLimit;

    private readonly DocumentDirectory<long?, CounterOutcome> _documents;

    private readonly OpenFeeds<DocumentEvent> _feeds;
    private readonly RecipeServices _services;

    internal Counters(RecipeServices services, OpenFeeds<DocumentEvent> feeds)
    {
        (_services, _documents, _feeds) = (services, new(CounterKind.Counters, services), feeds);
        services.Sweeps.Add("the counters", _documents.SweepAsync);
    }

    /// <summary>
    /// Adds to a counter, creating it if it does not exist. Happens exactly once or, if an exception other than
    /// <see cref="EffectUnknownException"/> and the cancellation is thrown, not at all.
    /// </summary>
    /// <exception cref="StoreUnavailableException">Nothing was done.</exception>
    /// <exception cref="EffectUnknownException">It may have happened.</exception>
    /// <exception cref="WrongKindException">The node is no counter. Nothing was done.</exception>
    /// <exception cref="DrainingException">This instance is shutting down. Nothing was done.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request. Nothing was done.</exception>
    /// <exception cref="IdempotencyInProgressException">The same request is being served. Nothing was done for this one.</exception>
    public Task<IncrementResult> IncrementAsync(string name, IncrementOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        return _documents.ChangeAsync(
            name,
            options.ApplyTo,
            endsWrite: false,
            answer => new IncrementResult(answer.Outcome.Value!.Value, answer.Outcome.Previous!.Value, answer.IsEffective),
            options.Key,
            cancellation
        );
    }

    /// <summary>Sets a counter to a value, creating it if it does not exist, on a condition. Happens once or not at all, like an increment.</summary>
    /// <param name="name">The counter.</param>
    /// <param name="value">The value.</param>
    /// <param name="condition">What must hold for it.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>The counter after it; null if the condition did not hold and nothing was changed.</returns>
    /// <inheritdoc cref="IncrementAsync" path="/exception"/>
    public Task<CounterState?> SetAsync(
        string name,
        long value,
        StateCondition condition,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        ArgumentNullException.ThrowIfNull(condition);
        return _documents.ChangeAsync(
            name,
            counter => new(condition.HoldsFor(counter), value, new CounterOutcome(value, null)),
            endsWrite: true,
            answer => answer.IsEffective ? StateOf(name, answer.Outcome.Value!.Value, answer.Zxid, answer.WrittenAtMs) : null,
            key,
            cancellation
        );
    }

    /// <summary>Removes a counter, on a condition. Happens once or not at all, like an increment.</summary>
    /// <param name="name">The counter.</param>
    /// <param name="condition">What must hold for it.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <inheritdoc cref="IncrementAsync" path="/exception"/>
    public Task<RemoveResult> RemoveAsync(string name, StateCondition condition, KeyedRequest? key, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return _documents.ChangeAsync(
            name,
            counter => new(counter.Content is not null && condition.HoldsFor(counter), null, new CounterOutcome(null, counter.Content)),
            endsWrite: true,
            answer =>
                answer.IsEffective ? RemoveResult.Removed
                : answer.Outcome.Previous is null ? RemoveResult.NotFound
                : RemoveResult.ConditionFailed,
            key?.Ending(),
            cancellation
        );
    }

    /// <summary>Reads a counter. Linearizable.</summary>
    /// <returns>Null if it does not exist.</returns>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    /// <exception cref="WrongKindException">The node is no counter.</exception>
    public async Task<CounterState?> GetAsync(string name, CancellationToken cancellation)
    {
        DocumentNode<long?> counter = await _documents.GetAsync(name, cancellation).ConfigureAwait(false);
        return counter.Content is null ? null : StateOf(name, counter);
    }

    /// <summary>Reads a counter once it is within a range and has changed, or when the time is over. One that does not exist is waited for.</summary>
    /// <param name="name">The counter.</param>
    /// <param name="atLeast">The smallest value that is waited for.</param>
    /// <param name="atMost">The largest one.</param>
    /// <param name="known">
    /// The versions that the reader has, of which none is waited for; null for none. If they have any, a counter that does not exist is news to them.
    /// </param>
    /// <param name="wait">How long to wait for that.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>The counter, as wanted or not; null if it does not exist.</returns>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    /// <exception cref="WrongKindException">The node is no counter.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many listeners as it may.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    public Task<CounterState?> WaitAsync(
        string name,
        long atLeast,
        long atMost,
        IReadOnlyList<long>? known,
        TimeSpan wait,
        CancellationToken cancellation
    ) =>
        _feeds.WaitUntilAsync(
            _documents.PathOf(name),
            () => new DocumentFeed(_services, _documents.PathOf(name)),
            token => GetAsync(name, token),
            counter =>
                counter is null
                    ? known is { Count: > 0 }
                    : counter.Value >= atLeast && counter.Value <= atMost && known?.Contains(counter.Version) != true,
            wait,
            cancellation
        );

    /// <summary>
    /// Lists counters by name, in ordinal order. It contains every change acknowledged before the call; a page of counters is read in one
    /// request.
    /// </summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="MaxPage"/> counters at most.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public async Task<Page<CounterState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellation)
    {
        (var items, string? next) = await _documents.ListAsync(new ListPage(prefix, after, limit), cancellation).ConfigureAwait(false);
        return new Page<CounterState>([.. items.Select(item => StateOf(item.Name, item.Document))], next);
    }

    /// <summary>A counter as a part of a change of several resources.</summary>
    internal DocumentParticipant<long?, CounterOutcome> Borrow(string name) => _documents.Borrow(name);

    private static CounterState StateOf(string name, DocumentNode<long?> counter) =>
        StateOf(name, counter.Content!.Value, counter.Zxid!.Value, counter.ModifiedAtMs);

    private static CounterState StateOf(string name, long value, long zxid, long modifiedAtMs) =>
        new(name, value, zxid, DateTimeOffset.FromUnixTimeMilliseconds(modifiedAtMs));
}

/// <summary>What an increment asks for.</summary>
public sealed record IncrementOptions
{
    /// <summary>What to add; may be negative or zero. Default 1, range all of 64 bits.</summary>
    public long By { get; init; } = 1;

    /// <summary>The smallest value the counter may get. Default and range: 64 bits, not above <see cref="Max"/>.</summary>
    public long Min { get; init; } = long.MinValue;

    /// <summary>The largest value the counter may get. Default and range: 64 bits, not below <see cref="Min"/>.</summary>
    public long Max { get; init; } = long.MaxValue;

    /// <summary>The value before the first increment of a counter that does not exist. Default 0, range all of 64 bits.</summary>
    public long Initial { get; init; }

    /// <summary>Under which key the request may be repeated. Default none.</summary>
    public KeyedRequest? Key { get; init; }

    internal Applied<long?, CounterOutcome> ApplyTo(DocumentNode<long?> counter)
    {
        long previous = counter.Content ?? Initial;
        Int128 sum = (Int128)previous + By;
        bool inRange = sum >= Min && sum <= Max;
        long value = inRange ? (long)sum : previous;
        return new(inRange, value, new CounterOutcome(value, previous));
    }
}

/// <summary>The answer to an increment.</summary>
/// <param name="Value">The value after it, or the present value if it was refused.</param>
/// <param name="Previous">The value before it; the same as <paramref name="Value"/> if it was refused.</param>
/// <param name="InRange">False if the result would have been outside the bounds or 64 bits; nothing was changed then.</param>
public readonly record struct IncrementResult(long Value, long Previous, bool InRange);

/// <summary>A counter.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Value">Its value.</param>
/// <param name="Version">The transaction that last changed it; rises with every change, also across deletion and re-creation.</param>
/// <param name="ModifiedAt">When it was last changed, by a server's wall clock; for people to read.</param>
public sealed record CounterState(string Name, long Value, long Version, DateTimeOffset ModifiedAt);
