using LockService.Recipes.Store;

namespace LockService.Recipes.Engine;

/// <summary>
/// The feeds that have listeners in this instance. A feed stays for a while after its last listener has gone, so that a listener whose connection
/// broke can go on where it was.
/// </summary>
/// <remarks>It has <see cref="CoordinationOptions.MaxWaiters"/> listeners at most: each has a connection, and each feed has a watch at ZooKeeper.</remarks>
/// <param name="services">What all recipes share.</param>
internal sealed class OpenFeeds<TEvent>(RecipeServices services) : IAsyncDisposable
    where TEvent : CoordinationEvent
{
    private static readonly TimeSpan s_linger = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _entries = [];
    private int _listeners;

    /// <summary>Listens to a directory, whose feed is made if there is none yet; dispose the result to stop.</summary>
    /// <exception cref="TooManyWaitersException">There are as many listeners as there may be.</exception>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    internal async Task<Listener> ListenAsync(string directory, Func<Feed<TEvent>> newFeed, CancellationToken cancellation)
    {
        Listener listener = Listen(directory, newFeed);
        try
        {
            await listener.Feed.Live.WaitAsync(services.Options.StoreDeadline, services.Clock, cancellation).ConfigureAwait(false);
            return listener;
        }
        catch (Exception e)
        {
            listener.Dispose();
            cancellation.ThrowIfCancellationRequested();
            throw e is TimeoutException or OperationCanceledException
                ? new StoreUnavailableException("ZooKeeper could not be asked in time.", e)
                : e;
        }
    }

    /// <summary>
    /// Reads a state until it is as wanted, or the time is over. Whatever happens in the directory between two reads has the state read once more.
    /// </summary>
    /// <returns>The state that was read last.</returns>
    /// <exception cref="TooManyWaitersException">There are as many listeners as there may be.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    internal async Task<T> WaitUntilAsync<T>(
        string directory,
        Func<Feed<TEvent>> newFeed,
        Func<CancellationToken, Task<T>> read,
        Func<T, bool> isWanted,
        TimeSpan wait,
        CancellationToken cancellation
    )
    {
        Deadline deadline = Deadline.After(wait, services.Clock);
        T state = await read(cancellation).ConfigureAwait(false);
        if (isWanted(state) || deadline.HasPassed(services.Clock))
        {
            return state;
        }

        using Listener listener = await ListenAsync(directory, newFeed, cancellation).ConfigureAwait(false);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, services.Draining);
        while (true)
        {
            long place = listener.Feed.Log.End;
            state = await read(cancellation).ConfigureAwait(false);
            if (isWanted(state) || deadline.HasPassed(services.Clock))
            {
                return state;
            }

            (IReadOnlyList<TEvent>? events, Task grown) = listener.Feed.Log.Behind(place);
            if (events is { Count: 0 })
            {
                await grown
                    .WaitAsync(deadline.Remaining(services.Clock), services.Clock, either.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            cancellation.ThrowIfCancellationRequested();
            if (services.Draining.IsCancellationRequested)
            {
                throw new DrainingException();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        Entry[] entries;
        lock (_gate)
        {
            entries = [.. _entries.Values];
            _entries.Clear();
        }

        foreach (Entry entry in entries)
        {
            await entry.Feed.DisposeAsync().ConfigureAwait(false);
        }
    }

    private Listener Listen(string directory, Func<Feed<TEvent>> newFeed)
    {
        lock (_gate)
        {
            if (_listeners == services.Options.MaxWaiters)
            {
                throw new TooManyWaitersException(services.Options.MaxWaiters);
            }

            _listeners++;
            if (!_entries.TryGetValue(directory, out Entry? entry))
            {
                _entries.Add(directory, entry = new Entry(newFeed()));
                entry.Feed.Start();
            }

            entry.Listeners++;
            return new Listener(this, directory, entry.Feed);
        }
    }

    private void Leave(string directory)
    {
        lock (_gate)
        {
            _listeners--;
            if (_entries.TryGetValue(directory, out Entry? entry) && --entry.Listeners == 0)
            {
                _ = CloseLaterAsync(directory, entry, ++entry.Departures);
            }
        }
    }

    private async Task CloseLaterAsync(string directory, Entry entry, int departure)
    {
        await Task.Delay(s_linger, services.Clock, services.Draining).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            // The disposal closes all that are left when the instance shuts down.
            if (
                services.Draining.IsCancellationRequested
                || entry.Listeners > 0
                || entry.Departures != departure
                || !_entries.Remove(directory)
            )
            {
                return;
            }
        }

        await entry.Feed.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>A listener to one feed.</summary>
    internal sealed class Listener(OpenFeeds<TEvent> feeds, string directory, Feed<TEvent> feed) : IDisposable
    {
        private int _left;

        internal Feed<TEvent> Feed => feed;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _left, 1) == 0)
            {
                feeds.Leave(directory);
            }
        }
    }

    private sealed class Entry(Feed<TEvent> feed)
    {
        internal Feed<TEvent> Feed => feed;

        internal int Listeners { get; set; }

        internal int Departures { get; set; }
    }
}
