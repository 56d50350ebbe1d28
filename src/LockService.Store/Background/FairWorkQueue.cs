namespace LockService.Store.Background;

/// <summary>
/// Runs background work with bounded concurrency, round-robin across groups and in FIFO order within a group.
/// </summary>
/// <remarks>
/// Bounding the concurrency, rather than the rate, drains a backlog as fast as ZooKeeper allows, while a client's write never queues behind
/// more than <paramref name="maxConcurrency"/> background writes. The round-robin keeps a group with a large backlog from delaying the
/// others. Thread-safe.
/// </remarks>
/// <param name="name">What the items do; see <see cref="BackgroundWork.Start"/>.</param>
/// <param name="maxConcurrency">How many items run at the same time.</param>
/// <param name="run">Processes one item. An item that throws is not retried.</param>
internal sealed class FairWorkQueue<T>(BackgroundWork background, string name, int maxConcurrency, Func<T, Task> run)
    where T : class
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Queue<T>> _groups = [];

    /// <summary>Contains each key of <see cref="_groups"/> exactly once.</summary>
    private readonly Queue<string> _rotation = new();
    private int _workers;

    internal void Enqueue(string group, T item)
    {
        lock (_gate)
        {
            if (!_groups.TryGetValue(group, out Queue<T>? items))
            {
                items = new Queue<T>();
                _groups.Add(group, items);
                _rotation.Enqueue(group);
            }

            items.Enqueue(item);
            if (_workers == maxConcurrency)
            {
                return;
            }

            _workers++;
        }

        // The caller may hold a lock, so the worker must not start on its thread.
        ThreadPool.UnsafeQueueUserWorkItem(static queue => queue.StartWorker(), this, preferLocal: false);
    }

    private void StartWorker() => background.Start(name, WorkAsync);

    private async Task WorkAsync()
    {
        while (DequeueOrRetire() is { } item)
        {
            await background.RunAsync(name, () => run(item));
        }
    }

    private T? DequeueOrRetire()
    {
        lock (_gate)
        {
            if (!_rotation.TryDequeue(out string? group))
            {
                _workers--;
                return null;
            }

            Queue<T> items = _groups[group];
            T item = items.Dequeue();
            if (items.Count == 0)
            {
                _groups.Remove(group);
            }
            else
            {
                _rotation.Enqueue(group);
            }

            return item;
        }
    }
}
