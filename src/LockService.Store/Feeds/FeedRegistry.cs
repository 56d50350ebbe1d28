using LockService.Store.Background;
using LockService.Store.Instances;
using LockService.Store.Requests;

namespace LockService.Store.Feeds;

/// <summary>
/// Shares one <see cref="Feed{TEvent}"/> (a ZooKeeper watch with a log of recent events) per directory among the listeners on this
/// instance. A feed stays open for a minute after its last listener has left, so that a client that reconnects can resume its stream.
/// </summary>
/// <remarks>
/// The number of listeners is limited to <see cref="CoordinationOptions.MaxWaiters"/>, because each holds a connection and may cause a
/// ZooKeeper watch. Thread-safe.
/// </remarks>
internal sealed class FeedRegistry<TEvent>(
    ZnodeStore store,
    InstanceLifetime lifetime,
    CoordinationOptions options,
    TimeProvider clock,
    BackgroundWork background
) : IAsyncDisposable
    where TEvent : CoordinationEvent
{
    private static readonly TimeSpan s_linger = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _entries = [];
    private int _listeners;

    private bool IsDraining => lifetime.Draining.IsCancellationRequested;

    /// <summary>Adds a listener to a directory's feed, starting the feed if necessary. Dispose the result to stop listening.</summary>
    internal async Task<Listener> ListenAsync(string directory, Func<Feed<TEvent>> newFeed, CancellationToken cancellationToken)
    {
        if (IsDraining && !lifetime.Stopping.IsCancellationRequested)
        {
            // The feed may still be open from before the outage. A stream that starts with 200 and ends at once would look like a success to
            // a proxy, which would send the client here again. During a shutdown, a request that turns out not to wait is still served.
            throw new DrainingException();
        }

        Listener listener = Listen(directory, newFeed);
        try
        {
            await listener.Feed.Live.WaitAsync(options.StoreDeadline, clock, cancellationToken);
            return listener;
        }
        catch (Exception e)
        {
            listener.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            throw e is TimeoutException or OperationCanceledException
                ? new StoreUnavailableException("The store did not respond in time.", e)
                : e;
        }
    }

    /// <summary>
    /// Reads a state, and reads it again after every event in the directory, until it satisfies a predicate or the timeout elapses.
    /// If <paramref name="changesIn"/> returns a time after which the state changes without an event, it is also read again then.
    /// </summary>
    /// <returns>The state that was read last.</returns>
    internal async Task<T> WaitUntilAsync<T>(
        string directory,
        Func<Feed<TEvent>> newFeed,
        Func<CancellationToken, Task<T>> read,
        Func<T, bool> isWanted,
        TimeSpan wait,
        CancellationToken cancellationToken,
        Func<T, TimeSpan?>? changesIn = null
    )
    {
        Deadline deadline = Deadline.After(wait, clock);
        T state = await read(cancellationToken);
        if (isWanted(state) || deadline.HasPassed(clock))
        {
            return state;
        }

        using Listener listener = await ListenAsync(directory, newFeed, cancellationToken);

        while (true)
        {
            long position = listener.Feed.Log.End;
            state = await read(cancellationToken);
            if (isWanted(state) || deadline.HasPassed(clock))
            {
                return state;
            }

            (IReadOnlyList<TEvent>? events, Task grown) = listener.Feed.Log.ReadAfter(position);
            if (events is { Count: 0 })
            {
                TimeSpan remaining = deadline.Remaining(clock);
                TimeSpan? untilChange = changesIn?.Invoke(state);
                await WaitAsync(grown, untilChange < remaining ? untilChange.Value : remaining, cancellationToken);
            }

            cancellationToken.ThrowIfCancellationRequested();
            if (IsDraining)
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
            await entry.Feed.DisposeAsync();
        }
    }

    private async Task WaitAsync(Task task, TimeSpan timeout, CancellationToken cancellationToken)
    {
        RequestContext.Current.ReleaseWorkSlot();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lifetime.Draining);
        await task.WaitAsync(timeout, clock, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Listener Listen(string directory, Func<Feed<TEvent>> newFeed)
    {
        lock (_gate)
        {
            if (_listeners == options.MaxWaiters)
            {
                throw new TooManyWaitersException(options.MaxWaiters, AdmissionLimit.Streams);
            }

            _listeners++;
            if (!_entries.TryGetValue(directory, out Entry? entry))
            {
                entry = new Entry(newFeed());
                _entries.Add(directory, entry);
                entry.Feed.Start(store, options.StoreDeadline, background);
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
            if (!_entries.TryGetValue(directory, out Entry? entry))
            {
                return;
            }

            entry.Listeners--;
            if (entry.Listeners == 0)
            {
                entry.Departures++;
                int departure = entry.Departures;
                background.Start("closing an unused event feed", () => CloseLaterAsync(directory, entry, departure));
            }
        }
    }

    private async Task CloseLaterAsync(string directory, Entry entry, int departure)
    {
        await Task.Delay(s_linger, clock, lifetime.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            // During shutdown, DisposeAsync closes the remaining feeds.
            if (lifetime.Stopping.IsCancellationRequested || entry.Listeners > 0 || entry.Departures != departure)
            {
                return;
            }

            if (!_entries.Remove(directory))
            {
                return;
            }
        }

        await entry.Feed.DisposeAsync();
    }

    /// <summary>A listener to one feed.</summary>
    internal sealed class Listener(FeedRegistry<TEvent> feeds, string directory, Feed<TEvent> feed) : IDisposable
    {
        private int _left;

        internal Feed<TEvent> Feed => feed;

        internal bool IsDraining => feeds.IsDraining;

        /// <summary>
        /// Waits for a task, but no longer than the timeout, the cancellation or the start of a drain. Never throws.
        /// </summary>
        internal Task WaitAsync(Task task, TimeSpan timeout, CancellationToken cancellationToken) =>
            feeds.WaitAsync(task, timeout, cancellationToken);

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
