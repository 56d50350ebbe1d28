using System.Text.Json;
using LockService.Recipes.Engine;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>
/// Rate limits over all instances. No window has more than the limit, wherever it begins, and no period of the calendar; or, with a burst, no more than the limit and
/// the burst. It counts when something was granted.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/rate-limits/&lt;name&gt;   persistent; data = what was taken or left, when, and the figures of the last request; no node = full
/// &lt;root&gt;/refilled          comes and goes when those who wait have their turns sooner
/// </code>
/// They are documents (<see cref="DocumentDirectory{T, TOutcome}"/>): all that take at the same time share a write.
/// 1. What has come since the last request is there again, by the <see cref="SharedClock"/>: a wall clock, that of ZooKeeper's leader, counts only for periods of the calendar.
/// 2. If that is not enough, and the caller may wait for the rest, it takes at once what is still to come, and is answered when that has come. So
/// callers are served in the order in which they came, on all instances, and waiting costs nothing.
/// 3. A caller that leaves while it waits gives back what it took, unless others stand behind it: they know already when it is their turn. Not so under a key,
/// since it may ask again. What an instance took that died is lost.
/// 4. A removal forgets what was granted, and not what others wait for: all of them have their turns sooner, in the same order, and whoever comes later stands
/// behind them. They hear of it by one watch for all limits, and look again. The same if somebody gives back what they did not use.
/// 5. A limit that is full again is forgotten by the sweep, and sooner when room is short.
/// <para>Exactness: instances read the shared time a few milliseconds late, after faults <see cref="SharedClock.MostApart"/> at most, and so much too early may
/// a limit refill, once in any window. What is taken from several limits counts for each from when that one had it: whoever waits for the slowest may use
/// the others later, at the same time as their next callers. Who hears late of a removal, since their instance has no connection, is served late, perhaps at the
/// same time as those behind them.</para>
/// </remarks>
public sealed class RateLimits
{
    /// <summary>The most limits of one request.</summary>
    public const int MaxAtOnce = 100;

    /// <summary>How late a caller may have its turn because the shared time went more slowly than the clock of this instance.</summary>
    private const long MostLateMs = 100;

    private readonly RecipeServices _services;
    private readonly DocumentDirectory<RateLimitLevel?, TakeOutcome> _documents;
    private readonly OpenFeeds<DocumentEvent> _feeds;
    private readonly string _refilled;

    internal RateLimits(RecipeServices services, OpenFeeds<DocumentEvent> feeds)
    {
        (_services, _documents, _feeds, _refilled) = (
            services,
            new(RateLimitKind.Instance, services),
            feeds,
            $"{services.Options.Root}/refilled"
        );
        services.Lanes.Budget.WhenShort(_documents.Path, _documents.RemoveOverAsync);
        services.Sweeps.Add("the limits", _documents.SweepAsync);
    }

    /// <summary>Takes from a limit, at once or within <see cref="TakeOptions.Wait"/>.</summary>
    /// <param name="name">The limit; see <see cref="ResourceName"/>.</param>
    /// <param name="options">What is asked for.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Waits no longer; what was taken is given back.</param>
    /// <exception cref="TooManyWaitersException">This instance serves as many waiters as it may. Nothing was done.</exception>
    /// <inheritdoc cref="Counters.IncrementAsync" path="/exception"/>
    public Task<TakeResult> TakeAsync(string name, TakeOptions options, KeyedRequest? key, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        return SeatedAsync(
            options.Wait,
            async refills =>
            {
                DocumentAnswer<TakeOutcome> taken = await _documents
                    .ChangeAsync(
                        name,
                        level => options.ApplyTo(level.Content, Now(options.Figures)),
                        endsWrite: false,
                        answer => answer,
                        key,
                        cancellation
                    )
                    .ConfigureAwait(false);
                TakeOutcome outcome = taken.IsEffective
                    ? (await WaitUntilDueAsync([(name, options)], [taken.Outcome], refills, key, cancellation).ConfigureAwait(false))[0]
                    : taken.Outcome;
                return TakeResult.Of(name, outcome, isAllowed: taken.IsEffective || options.Cost == 0, Now(options.Figures));
            },
            cancellation
        );
    }

    /// <summary>Takes from several limits, or from none of them.</summary>
    /// <param name="limits">Two of them must not have the same name; <see cref="MaxAtOnce"/> at most.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Waits no longer; what was taken is given back.</param>
    /// <returns>In the same order. If one is refused, nothing was taken from any.</returns>
    /// <inheritdoc cref="TakeAsync" path="/exception"/>
    public Task<IReadOnlyList<TakeResult>> TakeAllAsync(
        IReadOnlyList<(string Name, TakeOptions Options)> limits,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        ArgumentNullException.ThrowIfNull(limits);
        ArgumentOutOfRangeException.ThrowIfZero(limits.Count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limits.Count, MaxAtOnce);
        foreach ((_, TakeOptions options) in limits)
        {
            options.ThrowIfInvalid();
        }

        return SeatedAsync<IReadOnlyList<TakeResult>>(
            limits.Max(one => one.Options.Wait),
            async refills =>
            {
                (bool isEffective, TakeOutcome[] outcomes) = await _services
                    .Keyed.RunAsync(
                        key,
                        (record, deadline) => TakeTogetherAsync(limits, record, deadline),
                        outcome => (true, JsonSerializer.Deserialize(outcome.Json.Span, TakeOutcomeJson.Default.TakeOutcomeArray)!)
                    )
                    .ConfigureAwait(false);
                if (isEffective)
                {
                    outcomes = await WaitUntilDueAsync(limits, outcomes, refills, key, cancellation).ConfigureAwait(false);
                }

                return
                [
                    .. limits.Zip(outcomes, (one, outcome) =>
                        TakeResult.Of(one.Name, outcome, isEffective || one.Options.Allows(outcome), Now(one.Options.Figures))
                    ),
                ];
            },
            cancellation
        );
    }

    /// <summary>Forgets what was taken from a limit: it is full then, but for what others wait for.</summary>
    /// <returns>False if it was so already.</returns>
    /// <inheritdoc cref="Counters.IncrementAsync" path="/exception"/>
    public Task<bool> RemoveAsync(string name, KeyedRequest? key, CancellationToken cancellation) =>
        ReturnAsync(name, present => present.IsWaitedFor ? present.GivenBack(long.MaxValue) : null, key, cancellation);

    /// <summary>Gives back what was taken and not used. More than still counts does no harm.</summary>
    /// <returns>False if nothing of what was taken counts any more.</returns>
    /// <inheritdoc cref="Counters.IncrementAsync" path="/exception"/>
    public Task<bool> GiveBackAsync(string name, long cost, KeyedRequest? key, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(cost, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(cost, TakeOptions.MaxLimit);
        return ReturnAsync(name, present => present.GivenBack(cost), key, cancellation);
    }

    /// <summary>Reads a limit, under the figures of the last request. Linearizable.</summary>
    /// <returns>Null if nothing was taken lately.</returns>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    /// <exception cref="WrongKindException">The node is no limit.</exception>
    public async Task<RateLimitState?> GetAsync(string name, CancellationToken cancellation)
    {
        await _services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        return (await _documents.GetAsync(name, cancellation).ConfigureAwait(false)).Content is { } level ? StateOf(name, level) : null;
    }

    /// <summary>Lists limits of which something was taken lately, by name, in ordinal order.</summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="Counters.MaxPage"/> limits at most.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public async Task<Page<RateLimitState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellation)
    {
        await _services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        (var items, string? next) = await _documents.ListAsync(new ListPage(prefix, after, limit), cancellation).ConfigureAwait(false);
        return new Page<RateLimitState>([.. items.Select(item => StateOf(item.Name, item.Document.Content!))], next);
    }

    private long Now(RateLimitFigures figures) => figures.IsCalendar ? _services.Time.WallMs : _services.Time.Now;

    private async Task<bool> ReturnAsync(
        string name,
        Func<RateLimitLevel, RateLimitLevel?> change,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        await _services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        return await _documents
            .ChangeAsync(
                name,
                level =>
                {
                    RateLimitLevel? present = level.Content is { } taken ? taken.Later(Now(taken.Figures), taken.Figures) : null;
                    RateLimitLevel? after = present is null ? null : change(present);
                    return new(present is not null, after, default)
                    {
                        Besides =
                            after is null || after.SkippedMs == present!.SkippedMs
                                ? null
                                : unit => unit.Create(_refilled, default, CreateMode.Persistent).Delete(_refilled, -1),
                    };
                },
                endsWrite: false,
                answer => answer.IsEffective,
                key?.Ending(),
                cancellation
            )
            .ConfigureAwait(false);
    }

    private async Task<(bool IsEffective, TakeOutcome[] Outcomes)> TakeTogetherAsync(
        IReadOnlyList<(string Name, TakeOptions Options)> limits,
        OutcomeRecord? record,
        Deadline deadline
    )
    {
        DocumentParticipant<RateLimitLevel?, TakeOutcome>[] levels = [.. limits.Select(one => _documents.Borrow(one.Name))];
        TakeOutcome[] outcomes = [];
        CommitResult? written = await new MultiDocumentTransaction(_services, levels)
            .RunAsync(
                () =>
                {
                    bool isTaken = levels.Zip(limits).All(one => HasEnough(one.First, one.Second.Options));
                    // If one has not enough, nothing is taken from the others either, and they are only looked at.
                    outcomes =
                    [
                        .. levels.Zip(limits, (level, one) =>
                            level
                                .Apply(present =>
                                    (isTaken || !HasEnough(level, one.Options) ? one.Options : one.Options with { Cost = 0 }).ApplyTo(
                                        present.Content,
                                        Now(one.Options.Figures)
                                    )
                                )
                                .Outcome
                        ),
                    ];
                    return isTaken && limits.Any(one => one.Options.Cost > 0);

                    bool HasEnough(DocumentParticipant<RateLimitLevel?, TakeOutcome> level, TakeOptions options) =>
                        options.Allows(options.ApplyTo(level.Look().Content, Now(options.Figures)).Outcome);
                },
                unit => record?.AddTo(unit, JsonSerializer.SerializeToUtf8Bytes(outcomes, TakeOutcomeJson.Default.TakeOutcomeArray)),
                deadline
            )
            .ConfigureAwait(false);
        return (written is not null, outcomes);
    }

    /// <param name="wait">How long the caller may wait.</param>
    /// <param name="take">Takes for them, and is told of refills from before that on.</param>
    /// <param name="cancellation">Gives up.</param>
    private async Task<T> SeatedAsync<T>(TimeSpan wait, Func<Refills, Task<T>> take, CancellationToken cancellation)
    {
        await _services.Time.KnownAsync(cancellation).ConfigureAwait(false);
        if (wait == TimeSpan.Zero)
        {
            return await take(new Refills(null)).ConfigureAwait(false);
        }

        using OpenFeeds<DocumentEvent>.Listener seat = await _feeds
            .ListenAsync(_refilled, () => new DocumentFeed(_services, _refilled), cancellation)
            .ConfigureAwait(false);
        return await take(new Refills(seat.Feed.Log)).ConfigureAwait(false);
    }

    /// <summary>Waits until all that was taken has come. Where the time of this instance is behind that of another one, that may take a moment for everybody.</summary>
    /// <returns>The outcomes as they are then.</returns>
    private async Task<TakeOutcome[]> WaitUntilDueAsync(
        IReadOnlyList<(string Name, TakeOptions Options)> taken,
        TakeOutcome[] outcomes,
        Refills refills,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _services.Draining);
        // Between a request and its repetition nobody has listened for it.
        bool isOld = key is { Replayed: true };
        while (taken.Zip(outcomes).Max(one => one.Second.DueAt - Now(one.First.Options.Figures)) is > 0 and var left)
        {
            long asked = _services.Time.Now;
            bool hasChanged =
                isOld || await refills.HearAsync(TimeSpan.FromMilliseconds(left), _services.Clock, either.Token).ConfigureAwait(false);
            if (hasChanged)
            {
                isOld = false;
                outcomes = await LookAgainAsync(taken, outcomes, either.Token).ConfigureAwait(false);
            }

            if (either.IsCancellationRequested)
            {
                await (key is null ? UndoAsync(taken, outcomes) : Task.CompletedTask).ConfigureAwait(false);
                cancellation.ThrowIfCancellationRequested();
                throw new DrainingException();
            }

            if (!hasChanged && _services.Time.Now - asked < left - Math.Min(left / 2, MostLateMs))
            {
                // The shared time stood still meanwhile, as it does while ZooKeeper is away. Whoever has waited for as long as they were to wait goes on all the same.
                break;
            }
        }

        return outcomes;
    }

    private async Task<TakeOutcome[]> LookAgainAsync(
        IReadOnlyList<(string Name, TakeOptions Options)> taken,
        TakeOutcome[] outcomes,
        CancellationToken cancellation
    )
    {
        try
        {
            DocumentNode<RateLimitLevel?>[] levels = await Task.WhenAll(taken.Select(one => _documents.GetAsync(one.Name, cancellation)))
                .ConfigureAwait(false);
            return [.. outcomes.Zip(levels, taken).Select(one => one.First.In(one.Second.Content, Now(one.Third.Options.Figures)))];
        }
        catch (Exception e) when (e is StoreUnavailableException or OperationCanceledException)
        {
            // What was taken comes when it was to come before.
            return outcomes;
        }
    }

    private Task UndoAsync(IReadOnlyList<(string Name, TakeOptions Options)> taken, TakeOutcome[] outcomes) =>
        Task.WhenAll(
            taken.Zip(outcomes, (one, outcome) => _documents.MakeUpAsync(one.Name, level => one.Options.Undo(level.Content, outcome)))
        );

    private RateLimitState StateOf(string name, RateLimitLevel level)
    {
        RateLimitLevel now = level.Later(Now(level.Figures), level.Figures);
        return new RateLimitState(
            name,
            level.Figures.Limit,
            TimeSpan.FromMilliseconds(level.Figures.WindowMs),
            level.Figures.Most,
            now.Remaining,
            TimeSpan.FromMilliseconds(now.ResetMs),
            level.Figures.Period
        );
    }

    /// <summary>Tells a caller who waits that a limit was refilled since they took or looked last.</summary>
    /// <param name="log">Where that is told; null for a caller who does not want to wait.</param>
    private sealed class Refills(EventLog<DocumentEvent>? log)
    {
        private static readonly Task s_never = new TaskCompletionSource().Task;

        private Task _next = NextIn(log);

        /// <returns>False if the time is over, or nobody waits any more.</returns>
        internal async Task<bool> HearAsync(TimeSpan wait, TimeProvider clock, CancellationToken cancellation)
        {
            await _next.WaitAsync(wait, clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!_next.IsCompleted)
            {
                return false;
            }

            _next = NextIn(log);
            return true;
        }

        private static Task NextIn(EventLog<DocumentEvent>? log) => log?.Behind(log.End).Grown ?? s_never;
    }
}

/// <summary>What became of a request to take.</summary>
/// <param name="Name">The limit.</param>
/// <param name="IsAllowed">False if there was not enough in time; nothing was taken then.</param>
/// <param name="Remaining">What can be taken at once now.</param>
/// <param name="RetryAfter">When there is enough; zero if it was allowed.</param>
/// <param name="Reset">When the limit is full again if nobody takes from it.</param>
public sealed record TakeResult(string Name, bool IsAllowed, long Remaining, TimeSpan RetryAfter, TimeSpan Reset)
{
    internal static TakeResult Of(string name, TakeOutcome outcome, bool isAllowed, long now) =>
        new(
            name,
            isAllowed,
            outcome.Remaining,
            TimeSpan.FromMilliseconds(isAllowed ? 0 : outcome.WaitMs),
            TimeSpan.FromMilliseconds(outcome.ResetMsFrom(now))
        );
}

/// <summary>A limit as the last request left it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Limit">How much comes in each window.</param>
/// <param name="Window">The window; zero for a period of the calendar.</param>
/// <param name="Burst">The most that can be taken at once: what was asked for, or the limit.</param>
/// <param name="Remaining">What can be taken at once.</param>
/// <param name="Reset">When it is full again.</param>
/// <param name="Period">The period of the calendar; null for none.</param>
public sealed record RateLimitState(
    string Name,
    long Limit,
    TimeSpan Window,
    long Burst,
    long Remaining,
    TimeSpan Reset,
    CalendarPeriod? Period
);
