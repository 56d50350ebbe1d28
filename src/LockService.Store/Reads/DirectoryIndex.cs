using System.Collections.Immutable;
using LockService.Store.Background;
using LockService.ZooKeeper;

namespace LockService.Store.Reads;

/// <summary>
/// The sorted resource names of one large directory, kept current by a watch. ZooKeeper can only list all children of a znode, unsorted, so
/// without an index every page of a list would cost as much as the whole directory.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>
/// The index adds a recursive watch and then lists the directory once. A change between the two is applied twice, which is harmless.
/// </item>
/// <item>Each event for a child of the directory adds or removes a name.</item>
/// <item>A reader first sends a <c>sync</c>. ZooKeeper delivers the events of all earlier transactions before the reply to it, so after
/// applying the buffered events the index is as current as a new listing: it is linearizable.</item>
/// </list>
/// <para>
/// The index closes when the connection is lost, because events may be missing, and when it has not been used for a while, because the
/// watch costs one event per write. <see cref="DirectoryIndexes"/> then replaces it. It has its own session, so that neither the listing
/// nor the events delay other requests. Thread-safe.
/// </para>
/// </remarks>
internal sealed class DirectoryIndex : IAsyncDisposable
{
    /// <summary>How long an unused index stays open.</summary>
    internal static readonly TimeSpan IdleLifetime = TimeSpan.FromMinutes(2);

    /// <summary>
    /// How often watch events are applied even if no request reads the index. The watch's buffer has no size limit, so only this keeps it
    /// from growing.
    /// </summary>
    private static readonly TimeSpan s_applyInterval = TimeSpan.FromMilliseconds(100);

    private readonly ZooKeeperClient _client;
    private readonly string _directory;
    private readonly TimeProvider _clock;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task<PersistentWatch> _loaded;
    private readonly Lock _gate = new();
    private ImmutableSortedSet<string>.Builder _names = ImmutableSortedSet.CreateBuilder(ResourceName.Order);

    /// <summary>The names that were written since the last call of <see cref="TakeChanged"/>; null until it is first called.</summary>
    private HashSet<string>? _changed;

    private volatile bool _isClosed;
    private long _usedAt;

    /// <summary>Starts to load the index.</summary>
    /// <param name="client">A new session, which the index owns.</param>
    /// <param name="directory">The parent znode of the resources.</param>
    /// <param name="background">Runs the loop that applies the watch events.</param>
    internal DirectoryIndex(ZooKeeperClient client, string directory, BackgroundWork background, TimeProvider clock)
    {
        _client = client;
        _directory = directory;
        _clock = clock;
        _usedAt = clock.GetTimestamp();
        _loaded = LoadAsync();
        Completion = background.RunAsync("indexing a large directory", FollowAsync);
    }

    /// <summary>Whether the index has stopped following the directory.</summary>
    internal bool IsClosed => _isClosed;

    /// <summary>Completes when the index has closed its session.</summary>
    internal Task Completion { get; }

    /// <summary>A snapshot of the names, in <see cref="ResourceName.Order"/>. It shares its memory with the index.</summary>
    internal ImmutableSortedSet<string> Names
    {
        get
        {
            lock (_gate)
            {
                return _names.ToImmutable();
            }
        }
    }

    /// <summary>Applies all changes that were committed before the call (step 3 in the class remarks).</summary>
    /// <returns>False if the index is closed.</returns>
    /// <exception cref="ZooKeeperException">The index could not be loaded, or the connection was lost.</exception>
    internal async Task<bool> TrySyncAsync(CancellationToken cancellationToken)
    {
        Volatile.Write(ref _usedAt, _clock.GetTimestamp());
        PersistentWatch watch = await _loaded.WaitAsync(cancellationToken);
        await _client.CatchUpAsync(Freshness.Latest, cancellationToken);
        return TryApplyEvents(watch);
    }

    /// <summary>
    /// Returns the names whose znodes were created or updated since the previous call, and all names at the first call. An index supports
    /// only one such consumer.
    /// </summary>
    internal IReadOnlyCollection<string> TakeChanged()
    {
        lock (_gate)
        {
            IReadOnlyCollection<string>? changed = _changed;
            _changed = [];
            return changed ?? _names.ToImmutable();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Completion;
        _stopping.Dispose();
    }

    /// <summary>
    /// Adds the watch and then lists the directory. Keeps running even if the request that started it times out, so that a retry finds the
    /// index loaded.
    /// </summary>
    private async Task<PersistentWatch> LoadAsync()
    {
        // Use an unbounded buffer. A bounded buffer discards its events when it overflows, and only then reports a gap. A reader that
        // checked between those two steps would find no events, and would wrongly take the index to be current.
        PersistentWatch watch = await _client.AddWatchAsync(_directory, bufferSize: int.MaxValue, _stopping.Token);
        IReadOnlyList<string> nodes = await _client.GetChildNamesAsync(_directory, _stopping.Token) ?? [];
        ImmutableSortedSet<string> names = nodes.Select(ResourceName.OfNode).ToImmutableSortedSet(ResourceName.Order);
        lock (_gate)
        {
            _names = names.ToBuilder();
        }

        return watch;
    }

    private async Task FollowAsync()
    {
        try
        {
            PersistentWatch watch = await _loaded;
            while (TryApplyEvents(watch))
            {
                if (_clock.GetElapsedTime(Volatile.Read(ref _usedAt)) >= IdleLifetime)
                {
                    return;
                }

                await Task.Delay(s_applyInterval, _clock, _stopping.Token);
            }
        }
        finally
        {
            _isClosed = true;
            await _client.DisposeAsync();
        }
    }

    /// <summary>Applies the watch events that have arrived to the set of names.</summary>
    /// <returns>False if the index is closed.</returns>
    private bool TryApplyEvents(PersistentWatch watch)
    {
        lock (_gate)
        {
            while (!_isClosed)
            {
                if (!watch.TryRead(out WatchEvent change))
                {
                    break;
                }

                if (change.Type is WatchEventType.Gap or WatchEventType.SessionEnded)
                {
                    _isClosed = true;
                }
                else if (change.Path.LastIndexOf('/') == _directory.Length)
                {
                    Apply(change.Type, ResourceName.OfNode(change.Path[(_directory.Length + 1)..]));
                }
            }

            return !_isClosed;
        }
    }

    private void Apply(WatchEventType type, string name)
    {
        if (type == WatchEventType.NodeDeleted)
        {
            _names.Remove(name);
            _changed?.Remove(name);
            return;
        }

        if (type == WatchEventType.NodeCreated)
        {
            _names.Add(name);
        }

        _changed?.Add(name);
    }
}
