using System.Diagnostics;
using LockService.Store.Background;
using LockService.Store.Telemetry;

namespace LockService.Store.Batching;

/// <summary>
/// Serves requests in batches, in arrival order. Requests that arrive while a batch is running accumulate for the next batch. A request
/// that finds the queue idle is served at once, so batching adds no latency.
/// </summary>
/// <remarks>
/// Thread-safe. At most one batch or one holder of <see cref="RequestExclusiveAccess"/> is active at a time, so <see cref="CurrentBatch"/>
/// and the state of a derived class need no further locking.
/// </remarks>
/// <param name="capacity">The limit on the total <see cref="SizeOf"/> of all waiting requests.</param>
internal abstract class BatchingQueue<T>(BackgroundWork background, long capacity)
{
    private const string WorkName = "serving a batch of requests";

    private readonly Lock _gate = new();
    private readonly Queue<T> _waiting = [];
    private readonly Queue<(long Behind, ExclusiveAccess Access)> _exclusiveRequests = [];

    /// <summary>The trace activities of sampled requests, with their queue positions.</summary>
    private readonly Queue<(long Position, Activity Caller)> _recorded = [];
    private readonly List<Activity> _callers = [];
    private long _added;
    private long _taken;
    private long _size;
    private bool _running;
    private TaskCompletionSource? _collecting;

    /// <summary>Whether no request is waiting or being served.</summary>
    public bool IsIdle => !Volatile.Read(ref _running);

    /// <summary>Adds a request.</summary>
    /// <exception cref="StoreUnavailableException">The queue is full.</exception>
    internal void Add(T request)
    {
        Activity? caller = Tracing.Enqueue();
        lock (_gate)
        {
            if (_size + SizeOf(request) > capacity)
            {
                throw new StoreUnavailableException("Too many requests for this resource are already pending on this instance.");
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
                if (EndsCollecting(request))
                {
                    _collecting?.TrySetResult();
                }

                return;
            }

            _running = true;
        }

        background.Start(WorkName, RunAsync);
    }

    /// <summary>
    /// Queues a request for exclusive access, so that a transaction can write the resource directly instead of through a batch. No batch
    /// runs while the access is held; new requests accumulate.
    /// </summary>
    /// <returns>The access, which must be disposed whether or not it was granted.</returns>
    internal ExclusiveAccess RequestExclusiveAccess()
    {
        var access = new ExclusiveAccess();
        lock (_gate)
        {
            _exclusiveRequests.Enqueue((_added, access));
            _collecting?.TrySetResult();
            if (_running)
            {
                return access;
            }

            _running = true;
        }

        background.Start(WorkName, RunAsync);
        return access;
    }

    /// <summary>The requests of the running batch.</summary>
    protected List<T> CurrentBatch { get; } = [];

    /// <summary>The size that a request counts towards the capacity. It must not change while the request waits.</summary>
    protected virtual int SizeOf(T request) => 1;

    /// <summary>How many of the given requests, from the first, fit into one batch. Called with the queue's lock held.</summary>
    protected abstract int CountFitting(IEnumerable<T> waiting);

    /// <summary>Whether a request ends the wait of <see cref="CollectAsync"/>. Called with the queue's lock held.</summary>
    protected virtual bool EndsCollecting(T request) => true;

    /// <summary>Waits for a request that <see cref="EndsCollecting"/> or for the timeout, and then extends the current batch.</summary>
    protected async Task CollectAsync(TimeSpan timeout, TimeProvider clock)
    {
        var collecting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _collecting = collecting;
            if (_exclusiveRequests.Count > 0 || _waiting.Any(EndsCollecting))
            {
                collecting.TrySetResult();
            }
        }

        await collecting.Task.WaitAsync(timeout, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _collecting = null;
            TakeWaiting();
        }
    }

    /// <summary>Ends the wait of <see cref="CollectAsync"/>, if there is one. Thread-safe.</summary>
    protected void StopCollecting()
    {
        lock (_gate)
        {
            _collecting?.TrySetResult();
        }
    }

    /// <summary>Adds the requests that have arrived since the current batch was taken, as far as they fit into it.</summary>
    protected void ExtendBatch()
    {
        lock (_gate)
        {
            TakeWaiting();
        }
    }

    /// <summary>Serves the requests in <see cref="CurrentBatch"/>.</summary>
    protected abstract Task ProcessBatchAsync();

    /// <summary>Fails the uncompleted requests of the batch after <see cref="ProcessBatchAsync"/> has thrown.</summary>
    protected abstract void Fail(Exception failure);

    private async Task RunAsync()
    {
        while (TakeBatch(out ExclusiveAccess? access))
        {
            if (access is not null)
            {
                await access.RunAsync();
                continue;
            }

            using Activity? activity = Tracing.StartShared("round", _callers);
            try
            {
                await ProcessBatchAsync();
            }
            catch (Exception e)
            {
                background.ReportIfBug(WorkName, e);
                Fail(e);
            }
        }
    }

    /// <summary>Takes the next batch or, if a request for exclusive access is first in the queue, that request.</summary>
    /// <returns>False if there is nothing to do.</returns>
    private bool TakeBatch(out ExclusiveAccess? access)
    {
        access = null;
        CurrentBatch.Clear();
        _callers.Clear();
        lock (_gate)
        {
            TakeWaiting();
            if (CurrentBatch.Count == 0 && _exclusiveRequests.Count > 0)
            {
                access = _exclusiveRequests.Dequeue().Access;
            }

            _running = access is not null || CurrentBatch.Count > 0;
            return _running;
        }
    }

    /// <summary>Moves as many requests as fit into the batch, but none that arrived after a pending request for exclusive access.</summary>
    private void TakeWaiting()
    {
        int count = _waiting.Count == 0 ? 0 : Math.Max(1, CountFitting(CurrentBatch.Concat(_waiting))) - CurrentBatch.Count;
        if (_exclusiveRequests.TryPeek(out (long Behind, ExclusiveAccess Access) next))
        {
            count = (int)Math.Min(count, next.Behind - _taken);
        }

        for (; count > 0; count--)
        {
            CurrentBatch.Add(_waiting.Dequeue());
            _taken++;
            _size -= SizeOf(CurrentBatch[^1]);
        }

        while (_recorded.TryPeek(out (long Position, Activity Caller) first) && first.Position < _taken)
        {
            _recorded.Dequeue();
            Activity caller = Tracing.Dequeue(first.Caller);
            _callers.Add(caller);
        }
    }
}
