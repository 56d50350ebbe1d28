using System.Collections.Concurrent;

namespace LockService.Store.Background;

/// <summary>Holds an instance's in-memory state for each resource name, and evicts the state of idle resources. Thread-safe.</summary>
/// <remarks>
/// A request may have just obtained a state that is being evicted, so a resource can briefly have two. That is safe: version checks protect
/// their writes from each other, as they do for writes from different instances.
/// </remarks>
internal sealed class IdleCache<T> : IAsyncDisposable
    where T : class, IEvictable
{
    /// <summary>When this many states have been added since the last such eviction, all idle ones are evicted.</summary>
    private const int Capacity = 10_000;

    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(5);

    /// <summary>Held while a state is created or evicted, so that those two never overlap for one name.</summary>
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, Entry> _entries = new();
    private readonly Func<string, T> _create;
    private readonly TimeProvider _clock;
    private readonly Alarm _alarm;
    private int _count;
    private int _fullAt = Capacity;

    internal IdleCache(BackgroundWork background, Func<string, T> create)
    {
        _create = create;
        _clock = background.Clock;
        _alarm = new Alarm(background, "evicting idle resources", s_checkInterval, EvictExpired);
    }

    private long NextCheck => Deadline.After(s_checkInterval, _clock).Timestamp;

    /// <summary>Returns the resource's state if there is one. This does not count as a use.</summary>
    internal T? Find(string name) => _entries.GetValueOrDefault(name)?.State;

    internal T GetOrAdd(string name)
    {
        if (!_entries.TryGetValue(name, out Entry? entry))
        {
            entry = Add(name);
        }

        entry.IdleChecks = 0;
        return entry.State;
    }

    public ValueTask DisposeAsync() => _alarm.DisposeAsync();

    private Entry Add(string name)
    {
        lock (_gate)
        {
            if (_entries.TryGetValue(name, out Entry? known))
            {
                return known;
            }

            if (_count >= _fullAt)
            {
                Evict(entry => entry.State.IsIdle);
                _fullAt = _count + Capacity;
            }

            var added = new Entry(_create(name));
            _entries[name] = added;
            _count++;
            if (_count == 1)
            {
                _alarm.SetFor(NextCheck);
            }

            return added;
        }
    }

    /// <returns>The time of the next check; null if the cache is empty.</returns>
    private long? EvictExpired(long now)
    {
        lock (_gate)
        {
            Evict(entry =>
            {
                entry.IdleChecks = entry.State.IsIdle ? entry.IdleChecks + 1 : 0;
                return (entry.IdleChecks - 1) * s_checkInterval > entry.State.Retention;
            });
            return _count > 0 ? NextCheck : null;
        }
    }

    private void Evict(Func<Entry, bool> selects)
    {
        foreach ((string name, Entry entry) in _entries)
        {
            if (selects(entry))
            {
                _entries.TryRemove(name, out _);
                _count--;
                entry.State.OnEvicted();
            }
        }
    }

    private sealed class Entry(T state)
    {
        internal T State => state;

        /// <summary>The number of consecutive checks that have found the state idle since its last use.</summary>
        internal int IdleChecks { get; set; }
    }
}

/// <summary>The in-memory state of one resource in an <see cref="IdleCache{T}"/>. Any thread may call its members.</summary>
internal interface IEvictable
{
    /// <summary>How long the state of an idle resource is normally kept.</summary>
    static readonly TimeSpan UsualRetention = TimeSpan.FromMinutes(10);

    /// <summary>Whether no request is waiting or being served.</summary>
    bool IsIdle { get; }

    /// <summary>How long the state is kept while it is idle, unless the cache is full.</summary>
    TimeSpan Retention => UsualRetention;

    /// <summary>Frees what the garbage collector cannot, such as a watch.</summary>
    void OnEvicted() { }
}
