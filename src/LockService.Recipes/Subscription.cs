using LockService.Recipes.Engine;

namespace LockService.Recipes;

/// <summary>
/// What happens, as it happens. Events come in order, each once, as long as the stream says nothing else: where some may be missing it has an event
/// with the state as it is now (<see cref="CoordinationEvent.IsResync"/>). Dispose it to stop.
/// </summary>
/// <remarks>
/// The events are for people and programs that want to know; they come a moment after what they tell. Nothing safe can be built on not having
/// heard of something.
/// </remarks>
public sealed class Subscription<TEvent> : IDisposable
    where TEvent : CoordinationEvent
{
    private readonly RecipeServices _services;
    private readonly OpenFeeds<TEvent>.Listener _listener;
    private readonly Func<CancellationToken, Task<TEvent?>> _present;
    private long _place;
    private bool _isBehind;

    /// <param name="services">The recipe's.</param>
    /// <param name="listener">Where the events come from; disposed of with this.</param>
    /// <param name="present">Reads what a reader is told that may have missed something; null for nothing.</param>
    /// <param name="lastEventId">
    /// Where an earlier stream ended, to go on there if that is still known; null if there was none. The stream begins with the present state otherwise.
    /// </param>
    internal Subscription(
        RecipeServices services,
        OpenFeeds<TEvent>.Listener listener,
        Func<CancellationToken, Task<TEvent?>> present,
        string? lastEventId = null
    )
    {
        (_services, _listener, _present) = (services, listener, present);
        long? place = Log.PlaceBehind(lastEventId);
        (_place, _isBehind) = (place ?? Log.End, place is null);
    }

    /// <summary>Whether nothing more will come.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Which events are wanted. A resync that is not wanted says that something else was missed. Default: all.</summary>
    internal Func<TEvent, bool> IsWanted { get; init; } = _ => true;

    /// <summary>Behind which of them nothing more comes. Default: none.</summary>
    internal Func<TEvent, bool> IsLast { get; init; } = _ => false;

    /// <summary>
    /// Whether a reader who has heard no more than the present state is told it anew when they come back, since the log may go on with what was before
    /// it. Default: no.
    /// </summary>
    internal bool EndsAtPresent { get; init; }

    private EventLog<TEvent> Log => _listener.Feed.Log;

    /// <summary>Waits for the next events.</summary>
    /// <param name="most">How long; more than zero.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>In order; none if nothing happened.</returns>
    /// <exception cref="StoreUnavailableException">What was missed could not be found out; the call may be repeated.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    public async Task<IReadOnlyList<TEvent>> ReadAsync(TimeSpan most, CancellationToken cancellation)
    {
        (IReadOnlyList<TEvent>? events, Task grown) = Log.Behind(_place);
        if (!_isBehind && events is { Count: 0 })
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _services.Draining);
            await grown.WaitAsync(most, _services.Clock, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            (events, _) = Log.Behind(_place);
        }

        if (_services.Draining.IsCancellationRequested)
        {
            throw new DrainingException();
        }

        if (_isBehind || events is null || (events.Count > 0 && IsGap(events[0])))
        {
            return await CatchUpAsync(cancellation).ConfigureAwait(false);
        }

        TEvent[] next = [.. events.TakeWhile(one => !IsGap(one))];
        _place += next.Length;
        _isBehind = next.Length < events.Count;
        next = [.. next.Where(IsWanted)];
        IsOver |= Array.Exists(next, one => IsLast(one));
        return next;
    }

    /// <inheritdoc/>
    public void Dispose() => _listener.Dispose();

    /// <summary>Whether something is missing at this place that the reader wants to know.</summary>
    private bool IsGap(TEvent one) => one.IsResync && IsWanted(one);

    /// <summary>Some events may be missing: reads what they would have told.</summary>
    private async Task<IReadOnlyList<TEvent>> CatchUpAsync(CancellationToken cancellation)
    {
        long place = Log.End;
        TEvent? present = await _present(cancellation).ConfigureAwait(false);
        (_place, _isBehind) = (place, false);
        if (present is null)
        {
            return [];
        }

        present.Id = EndsAtPresent ? Log.IdOfNoPlace : Log.IdOf(place);
        IsOver = IsLast(present);
        return [present];
    }
}
