using LockService.Recipes;
using LockService.Simulation.Clients;
using LockService.Simulation.Workloads;
using LockService.Store.Feeds;

namespace LockService.Simulation.Streams;

/// <summary>A client that follows an event stream and keeps a view of the resource.</summary>
internal interface IStreamWatcher
{
    /// <summary>Follows the stream until <see cref="ConcludeAsync"/> has finished.</summary>
    Task RunAsync();

    /// <summary>Called after all faults have ended. Reports a violation unless the view comes to equal a fresh read.</summary>
    Task ConcludeAsync();
}

/// <summary>
/// Checks that every event of a stream fits the view that the earlier events have built, and that the view ends in the true state. The
/// watcher reconnects at random times, with and without its last event id.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="kind">The stream.</param>
internal sealed class StreamWatcher<TEvent>(Cluster cluster, StreamKind<TEvent> kind) : IStreamWatcher
    where TEvent : CoordinationEvent
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(500);

    /// <summary>Longer than any lease or session lasts after the workload, and than the sweep that removes a dead participant.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(90);

    private readonly CommandClient _client = new(cluster, "stream");
    private readonly View _view = [];
    private string? _lastEventId;
    private int _connection;
    private bool _isConcluding;
    private bool _isOver;

    public async Task RunAsync()
    {
        while (!_isOver)
        {
            int connection = ++_connection;
            TimeSpan end = _client.Now + _client.Between(1, cluster.Random.Next(4) == 0 ? 60_000 : 2_000);
            _lastEventId = cluster.Random.Next(2) == 0 ? _lastEventId : null;
            await _client.AskAsync(isKeyed: false, (service, _, aborted) => FollowAsync(service, connection, end, aborted), 2 * s_timeout);
            await _client.PauseAsync(0, 100);
        }
    }

    public async Task ConcludeAsync()
    {
        // Stay connected from now on, because a new snapshot would repair a wrong view.
        _isConcluding = true;
        TimeSpan limit = _client.Now + s_timeout;
        View read;
        do
        {
            await Task.Delay(s_poll, cluster.Outside.Clock);
            read = await _client.KnowAsync(kind.Read);
        } while (read.ToString() != _view.ToString() && _client.Now < limit);

        if (read.ToString() != _view.ToString())
        {
            cluster.Caller.Report($"The stream of {kind.Name} ends with [{_view}], but a read shows [{read}].");
        }

        _isOver = true;
    }

    private async Task<Response<bool>> FollowAsync(CoordinationInstance service, int connection, TimeSpan end, CancellationToken aborted)
    {
        using Subscription<TEvent> stream = await kind.Listen(service, _lastEventId, aborted);
        while (!_isOver && connection == _connection && (_isConcluding || _client.Now < end))
        {
            IReadOnlyList<TEvent> events = await stream.ReadAsync(s_poll, aborted);

            // The client does not receive the events of a connection that it has given up.
            foreach (TEvent next in connection == _connection ? events : [])
            {
                _lastEventId = next.Id;
                if (!kind.Apply(_view, next))
                {
                    cluster.Caller.Report(
                        $"At {_client.Now.TotalMilliseconds} ms, {next} does not fit [{_view}] in the stream of {kind.Name}."
                    );
                }
            }
        }

        return new Response<bool>(Response<bool>.Ok);
    }
}

/// <summary>How to subscribe to a stream, apply its events and read its resource.</summary>
/// <param name="Name">The resource, for messages.</param>
/// <param name="Listen">Subscribes, after the given event id if that is not null.</param>
/// <param name="Apply">Applies an event to the view. Returns false if the event is a duplicate or out of order.</param>
/// <param name="Read">Reads the resource without the stream.</param>
internal sealed record StreamKind<TEvent>(
    string Name,
    Func<CoordinationInstance, string?, CancellationToken, Task<Subscription<TEvent>>> Listen,
    Func<View, TEvent, bool> Apply,
    Func<CoordinationInstance, CancellationToken, Task<View>> Read
)
    where TEvent : CoordinationEvent;

/// <summary>The holders, members, participants or keys of a resource, each with its token or value.</summary>
internal sealed class View() : SortedDictionary<string, string>(StringComparer.Ordinal)
{
    internal static View Of(IEnumerable<(string Name, string Value)> entries)
    {
        View view = [];
        view.Reset(entries);
        return view;
    }

    /// <summary>Replaces all entries.</summary>
    /// <returns>True, because a snapshot fits any view.</returns>
    internal bool Reset(IEnumerable<(string Name, string Value)> entries)
    {
        Clear();
        foreach ((string name, string value) in entries)
        {
            this[name] = value;
        }

        return true;
    }

    /// <summary>Sets an entry, and returns whether it existed.</summary>
    internal bool Replace(string name, string value)
    {
        bool existed = ContainsKey(name);
        this[name] = value;
        return existed;
    }

    public override string ToString() => string.Join(", ", this.Select(entry => $"{entry.Key}: {entry.Value}"));
}
