using System.Collections.Concurrent;
using LockService.Recipes.Store;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Queueing;

/// <summary>
/// Times the delays of messages. Other than a lease, a delay cannot be renewed, so that neither an outage nor a new observer makes it longer. An
/// instance that takes over from another one learns from the <see cref="SharedClock"/> what is left of a delay.
/// </summary>
/// <remarks>
/// Nobody tells it of messages that are removed before their time, perhaps through another instance. So whenever the number of delays has doubled, it reads
/// their nodes and drops the delays of those that are gone or changed. That is two reads for each delay at most.
/// </remarks>
internal sealed class Delays : IAsyncDisposable
{
    /// <summary>The shortest time from one look at what is due to the next.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(25);

    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(500);

    /// <summary>Ends at one look, 2,000 in a second, so that many at once do not crowd out everything else.</summary>
    private const int EndsAtOnce = 50;

    /// <summary>Fewer delays are not worth pruning.</summary>
    private const int LeastPruned = 1_000;

    /// <summary>Nodes read with one request.</summary>
    private const int ReadAtOnce = 200;

    private readonly RecipeServices _services;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private readonly PriorityQueue<(string Path, int Version), long> _due = new();
    private readonly ConcurrentDictionary<string, int> _timed = new();
    private readonly Alarm _alarm;

    /// <summary>At so many delays they are pruned next; out of reach while that is under way.</summary>
    private int _pruneAt = LeastPruned;

    internal Delays(RecipeServices services)
    {
        _services = services;
        _logger = services.Logs.CreateLogger<Delays>();
        _alarm = new Alarm(services.Clock, s_pause, EndDue, Tell);
    }

    /// <summary>Ends a delay, on condition that the delivery's node still has the version.</summary>
    internal Func<string, int, CancellationToken, Task> End { get; set; } = (_, _, _) => Task.CompletedTask;

    /// <summary>How many nodes have a delay that is being timed.</summary>
    internal int Count => _timed.Count;

    /// <summary>Starts to time what is left of a delay; nothing if it is timed already. Another version of the node has another delay, or none.</summary>
    internal void Add(string path, int version, TimeSpan left)
    {
        lock (_gate)
        {
            if (!_timed.TryGetValue(path, out int known) || known != version)
            {
                _timed[path] = version;
                Enqueue(path, version, left);
            }

            if (_due.Count < _pruneAt)
            {
                return;
            }

            _pruneAt = int.MaxValue;
        }

        _ = PruneAsync();
    }

    /// <summary>Whether a delay of the node is being timed, of whatever version.</summary>
    internal bool Contains(string path) => _timed.ContainsKey(path);

    public ValueTask DisposeAsync() => _alarm.DisposeAsync();

    /// <returns>When the next one ends; null if there is none.</returns>
    private long? EndDue(long now)
    {
        for (int i = 0; i < EndsAtOnce && TakeDue(now) is { } due; i++)
        {
            _ = EndAsync(due.Path, due.Version);
        }

        lock (_gate)
        {
            return _due.TryPeek(out _, out long next) ? next : null;
        }
    }

    private (string Path, int Version)? TakeDue(long now)
    {
        lock (_gate)
        {
            return _due.TryPeek(out _, out long at) && at <= now ? _due.Dequeue() : null;
        }
    }

    private async Task EndAsync(string path, int version)
    {
        try
        {
            await End(path, version, _alarm.Stopping).ConfigureAwait(false);
            lock (_gate)
            {
                _timed.TryRemove(new(path, version));
            }
        }
        catch (CoordinationException e)
        {
            Tell(e.Message);
            lock (_gate)
            {
                Enqueue(path, version, s_retryPause);
            }
        }
        catch (OperationCanceledException)
        {
            // Disposed.
        }
    }

    private async Task PruneAsync()
    {
        (string Path, int Version)[] delays;
        lock (_gate)
        {
            delays = [.. _due.UnorderedItems.Select(item => item.Element)];
        }

        HashSet<(string Path, int Version)> over = [];
        foreach ((string Path, int Version)[] some in delays.Chunk(ReadAtOnce).TakeWhile(_ => !_alarm.Stopping.IsCancellationRequested))
        {
            try
            {
                // The latest: a server that lags behind may not have a new node yet.
                NodeData?[] nodes = await _services
                    .Store.ReadAsync(
                        (client, token) =>
                            _services.Reads.GetDataAsync(client, Array.ConvertAll(some, delay => delay.Path), latest: true, token),
                        _alarm.Stopping
                    )
                    .ConfigureAwait(false);
                over.UnionWith(some.Where((delay, i) => nodes[i]?.Stat.Version != delay.Version));
            }
            catch (Exception e) when (e is CoordinationException or ZooKeeperException or OperationCanceledException)
            {
                BackgroundFailure.Tell(_logger, LogLevel.Debug, "Some delays could not be looked at, and are kept", e.Message);
            }
        }

        Drop(over, delays.Length - over.Count);
    }

    private void Drop(HashSet<(string Path, int Version)> over, int kept)
    {
        lock (_gate)
        {
            ((string, int), long)[] left = [.. _due.UnorderedItems.Where(item => !over.Contains(item.Element))];
            _due.Clear();
            _due.EnqueueRange(left);
            foreach ((string path, int version) in over)
            {
                _timed.TryRemove(new(path, version));
            }

            _pruneAt = Math.Max(LeastPruned, 2 * kept);
        }
    }

    private void Enqueue(string path, int version, TimeSpan left)
    {
        long end = Deadline.After(left, _services.Clock).Timestamp;
        _due.Enqueue((path, version), end);
        _alarm.SetFor(end);
    }

    private void Tell(string reason) =>
        BackgroundFailure.Tell(_logger, LogLevel.Warning, "A delay that is over could not be ended yet", reason);
}
