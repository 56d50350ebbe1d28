using System.Diagnostics;

namespace LockService.Recipes.Store;

/// <summary>
/// A line whose requests are served in rounds, in the order of their arrival. While one round is under way further requests collect, and the
/// next round takes as many of them as fit. A request that finds the line idle is served at once. A visitor who serves themselves stands in the same
/// line (<see cref="Join"/>).
/// </summary>
/// <param name="capacity">The size that all waiting requests may have together.</param>
internal abstract class BatchingQueue<T>(long capacity)
{
    private readonly Lock _gate = new();
    private readonly Queue<T> _waiting = [];
    private readonly Queue<(long Behind, ExclusiveTurn Visit)> _visits = [];

    /// <summary>The requests whose callers' traces are recorded, by their places in the line.</summary>
    private readonly Queue<(long Place, Activity Caller)> _recorded = [];
    private readonly List<Activity> _callers = [];
    private long _added;
    private long _taken;
    private long _size;
    private bool _running;
    private TaskCompletionSource? _urgent;

    /// <summary>Whether nothing waits and no round is under way.</summary>
    internal bool IsIdle => !Volatile.Read(ref _running);

    /// <summary>Adds a request.</summary>
    /// <exception cref="StoreUnavailableException">There is no room.</exception>
    internal void Add(T request)
    {
        Activity? caller = Tracing.Enqueue();
        lock (_gate)
        {
            if (_size + SizeOf(request) > capacity)
            {
                throw new StoreUnavailableException("Too many others wait for the same already.");
            }

            if (caller is not null)
            {
                _recorded.Enqueue((_added, caller));
            }

            _waiting.Enqueue(request);
            _added++;
            _size += SizeOf(request);
            if (_running)
            {
                _ = IsUrgent(request) && _urgent?.TrySetResult() == true;
                return;
            }

            _running = true;
        }

        _ = RunAsync();
    }

    /// <summary>
    /// Waits in the queue as a visitor, who does on their own what a round does. While they do, no round is under way; requests that arrive meanwhile collect.
    /// </summary>
    /// <returns>Tells when their turn has come. Dispose of it in any case: the line goes on then.</returns>
    internal ExclusiveTurn Join()
    {
        var visit = new ExclusiveTurn();
        lock (_gate)
        {
            _visits.Enqueue((_added, visit));
            _urgent?.TrySetResult();
            if (_running)
            {
                return visit;
            }

            _running = true;
        }

        _ = RunAsync();
        return visit;
    }

    /// <summary>The requests of the round that is under way.</summary>
    protected List<T> Round { get; } = [];

    /// <summary>What a request counts for; always the same.</summary>
    protected virtual int SizeOf(T request) => 1;

    /// <summary>How many requests make the next round, one at least. The line is locked meanwhile.</summary>
    protected abstract int Fitting(Queue<T> waiting);

    /// <summary>Whether a round that collects further requests (<see cref="CollectAsync"/>) goes on with this one. The line is locked meanwhile.</summary>
    protected virtual bool IsUrgent(T request) => true;

    /// <summary>Waits a while for a request that cannot wait, and takes all that have arrived into the round.</summary>
    protected async Task CollectAsync(TimeSpan most, TimeProvider clock)
    {
        var urgent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _urgent = urgent;
            _ = (_visits.Count > 0 || _waiting.Any(IsUrgent)) && urgent.TrySetResult();
        }

        await urgent.Task.WaitAsync(most, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _urgent = null;
            TakeWaiting();
        }
    }

    /// <summary>Serves the requests of the round.</summary>
    protected abstract Task ServeAsync();

    /// <summary>Serving the round has failed: answers those of its requests that have no answer yet.</summary>
    protected abstract void Fail(Exception failure);

    private async Task RunAsync()
    {
        while (TakeRound(out ExclusiveTurn? visit))
        {
            if (visit is not null)
            {
                await visit.RunAsync().ConfigureAwait(false);
                continue;
            }

            using Activity? activity = Tracing.StartShared("round", _callers);
            try
            {
                await ServeAsync().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                Fail(e);
            }
        }
    }

    /// <returns>False if there is nothing to do.</returns>
    private bool TakeRound(out ExclusiveTurn? visit)
    {
        visit = null;
        Round.Clear();
        _callers.Clear();
        lock (_gate)
        {
            TakeWaiting();
            visit = Round.Count == 0 && _visits.TryDequeue(out (long Behind, ExclusiveTurn Visit) next) ? next.Visit : null;
            return _running = visit is not null || Round.Count > 0;
        }
    }

    /// <summary>Takes as many requests into the round as fit, but none that came after a visitor.</summary>
    private void TakeWaiting()
    {
        int count = _waiting.Count == 0 ? 0 : Fitting(_waiting);
        if (_visits.TryPeek(out (long Behind, ExclusiveTurn Visit) next))
        {
            count = (int)Math.Min(count, next.Behind - _taken);
        }

        for (; count > 0; count--)
        {
            Round.Add(_waiting.Dequeue());
            _taken++;
            _size -= SizeOf(Round[^1]);
        }

        while (_recorded.TryPeek(out (long Place, Activity Caller) first) && first.Place < _taken)
        {
            _callers.Add(Tracing.Dequeue(_recorded.Dequeue().Caller));
        }
    }
}

/// <summary>A place in a line for somebody who serves themselves.</summary>
internal sealed class ExclusiveTurn : IDisposable
{
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when their turn has come.</summary>
    internal Task Begun => _begun.Task;

    /// <summary>Gives up the turn, or the place in the line.</summary>
    public void Dispose() => _ended.TrySetResult();

    internal Task RunAsync()
    {
        _begun.TrySetResult();
        return _ended.Task;
    }
}
