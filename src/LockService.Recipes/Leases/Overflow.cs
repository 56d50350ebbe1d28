namespace LockService.Recipes.Leases;

/// <summary>
/// Callers of this instance for whom a queue has no room (<see cref="LeaseQueue.IsFull"/>), in the order of their arrival. Only the first one looks whether there is
/// room again, and takes those behind it along: so a hand-over costs the same, however many wait.
/// </summary>
internal sealed class Overflow
{
    /// <summary>How often the first one looks. When this instance grants leases itself, it hears of the room.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Callers that one write takes into the queue besides the first one: each may add a condition to it.</summary>
    private const int MaxFollowers = 50;

    private static readonly Comparer<WaitingCaller> s_byArrival = Comparer<WaitingCaller>.Create(
        (one, other) => one.Number.CompareTo(other.Number)
    );

    private readonly Lock _gate = new();
    private readonly Dictionary<string, SortedSet<WaitingCaller>> _lines = [];

    /// <summary>Whether somebody waits for room who came before this caller.</summary>
    internal bool IsBehind(string path, WaitingCaller caller)
    {
        lock (_gate)
        {
            return _lines.TryGetValue(path, out SortedSet<WaitingCaller>? line) && line.Min!.Number < caller.Number;
        }
    }

    /// <summary>Waits for room, or until the caller hears something, for some time at most.</summary>
    /// <param name="path">The resource.</param>
    /// <param name="caller">Who waits.</param>
    /// <param name="news">What the caller hears (<see cref="WaitingCaller.Changed"/>), from before it was found that there is no room.</param>
    /// <param name="most">How long.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="stop">Ends the wait.</param>
    internal async Task WaitAsync(string path, WaitingCaller caller, Task news, TimeSpan most, TimeProvider clock, CancellationToken stop)
    {
        if (caller.Overflow != path)
        {
            Remove(caller);
        }

        bool isFirst;
        lock (_gate)
        {
            if (!_lines.TryGetValue(path, out SortedSet<WaitingCaller>? line))
            {
                _lines.Add(path, line = new SortedSet<WaitingCaller>(s_byArrival));
            }

            line.Add(caller);
            caller.Overflow = path;
            isFirst = line.Min == caller;
        }

        TimeSpan pause = isFirst && s_pause < most ? s_pause : most;
        await news.WaitAsync(pause > TimeSpan.Zero ? pause : TimeSpan.Zero, clock, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Has those behind the first caller step into the queue with it, as many as there is room for.</summary>
    /// <returns>The queue with them, and who they are; nobody if the caller is not the first one.</returns>
    internal (LeaseQueue Queue, IReadOnlyList<WaitingCaller> Followers) Follow(WaitingCaller first, LeaseQueue queue, string place)
    {
        WaitingCaller[] behind;
        lock (_gate)
        {
            behind =
                first.Overflow is { } path && _lines[path] is var line && line.Min == first ? [.. line.Skip(1).Take(MaxFollowers)] : [];
        }

        var followers = new List<WaitingCaller>();
        foreach (
            LeaseRequest request in behind
                .Select(one => one.Request)
                .TakeWhile(one => one.Resources.Count == 1 && one.Options.Permits <= (queue.Limit?.Permits ?? 0))
        )
        {
            if (queue.IsFull)
            {
                break;
            }

            // It may be there, if nobody has heard what became of an earlier write.
            queue =
                queue.Waiters.Any(one => one.Node == request.Node) || queue.HolderOf(request.Node) is not null
                    ? queue
                    : queue.Enter(behind[followers.Count].EnterAt(0, place));
            followers.Add(behind[followers.Count]);
        }

        // The first one may be passed over: then it is the turn of one of these.
        return (followers.Count > 0 ? queue.Advance() : queue, followers);
    }

    /// <summary>Tells callers that they stand in the queue.</summary>
    internal void Admit(IReadOnlyList<WaitingCaller> followers)
    {
        foreach (WaitingCaller caller in followers)
        {
            caller.IsQueued = true;
            Remove(caller);
            caller.Signal();
        }
    }

    /// <summary>A caller waits for room no more, if it did. If it was the first one, the next one looks.</summary>
    internal void Remove(WaitingCaller caller)
    {
        lock (_gate)
        {
            if (caller.Overflow is not { } path)
            {
                return;
            }

            SortedSet<WaitingCaller> line = _lines[path];
            bool wasFirst = line.Min == caller;
            line.Remove(caller);
            caller.Overflow = null;
            if (line.Count == 0)
            {
                _lines.Remove(path);
            }
            else if (wasFirst)
            {
                line.Min!.Signal();
            }
        }
    }

    /// <summary>A queue has changed: the first caller looks once there is room for many.</summary>
    internal void Wake(string path, LeaseQueue queue)
    {
        lock (_gate)
        {
            if (_lines.TryGetValue(path, out SortedSet<WaitingCaller>? line) && queue.Filling <= 0.5)
            {
                line.Min!.Signal();
            }
        }
    }
}
