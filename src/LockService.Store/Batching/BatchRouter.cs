namespace LockService.Store.Batching;

/// <summary>
/// Chooses among several batchers, each of which has one batch in flight at a time. Under light load a request gets an idle batcher, and
/// otherwise it joins the next batch of the first one. Thread-safe.
/// </summary>
/// <remarks>
/// With a single batcher, a request would wait for another client's batch and then for its own: two round trips as soon as two clients are
/// active. But using idle batchers at any load makes the batches small, which cost ZooKeeper 17 to 43 % more CPU time with 24 or 64 clients.
/// <para>Concurrent requests can overtake each other. A caller that needs an order must await each request before it submits the next.</para>
/// </remarks>
internal sealed class BatchRouter
{
    /// <summary>The number of batchers.</summary>
    internal const int Batchers = 4;

    /// <summary>The number of outstanding requests from which the load is no longer light.</summary>
    internal const int HeavyLoad = 6;

    private readonly Lock _gate = new();
    private readonly int[] _outstanding = new int[Batchers];

    /// <summary>Chooses the batcher for a request, which counts as outstanding until the result is disposed.</summary>
    internal Route Choose()
    {
        lock (_gate)
        {
            int idle = Array.IndexOf(_outstanding, 0);
            int index = idle >= 0 && _outstanding.Sum() < HeavyLoad ? idle : 0;
            _outstanding[index]++;
            return new Route(this, index);
        }
    }

    /// <summary>An outstanding request. Dispose of it exactly once.</summary>
    internal readonly struct Route(BatchRouter router, int index) : IDisposable
    {
        /// <summary>The number of the request's batcher, below <see cref="Batchers"/>.</summary>
        internal int Index => index;

        public void Dispose()
        {
            lock (router._gate)
            {
                router._outstanding[index]--;
            }
        }
    }
}
