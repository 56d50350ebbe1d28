using LockService.Store.Background;
using LockService.Store.Requests;

namespace LockService.Store.Batching;

/// <summary>
/// Coalesces concurrent reads of a resource. All requests that arrive while a read is in flight share the next read. A shared read stays
/// linearizable, because it starts after all its requests have arrived.
/// </summary>
internal sealed class ReadCoalescer<T>(BackgroundWork background) : BatchingQueue<CoalescedRead<T>>(background, MaxWaiting)
{
    private const int MaxWaiting = 20_000;

    /// <param name="resource">Identifies the resource.</param>
    /// <param name="read">Reads the resource, within a deadline of its own. Called for only one of the requests that share a read.</param>
    internal Task<T> ReadAsync(string resource, Func<Task<T>> read, CancellationToken cancellationToken)
    {
        var request = new CoalescedRead<T>(resource, read);
        Add(request);
        return request.WaitAsync(cancellationToken);
    }

    /// <summary>Takes all waiting requests, so that the requests for one resource share a read even if they were not consecutive.</summary>
    protected override int CountFitting(IEnumerable<CoalescedRead<T>> waiting) => waiting.Count();

    protected override Task ProcessBatchAsync() =>
        Task.WhenAll(
            CurrentBatch
                .Where(request => !request.Task.IsCanceled)
                .GroupBy(request => request.Resource)
                .Select(requests => ReadResourceAsync([.. requests]))
        );

    protected override void Fail(Exception failure)
    {
        foreach (CoalescedRead<T> request in CurrentBatch)
        {
            request.TrySetException(failure);
        }
    }

    private static async Task ReadResourceAsync(CoalescedRead<T>[] requests)
    {
        ReadConsistency.AllowsStale = Array.TrueForAll(requests, request => request.AllowsStale);
        try
        {
            T state = await requests[0].Read();
            foreach (CoalescedRead<T> request in requests)
            {
                request.TrySetResult(state);
            }
        }
        catch (CoordinationException e)
        {
            // The reads of other resources in the same batch are not affected.
            foreach (CoalescedRead<T> request in requests)
            {
                request.TrySetException(e);
            }
        }
    }
}

/// <summary>A pending request of a <see cref="ReadCoalescer{T}"/>.</summary>
internal sealed class CoalescedRead<T>(string resource, Func<Task<T>> read) : BatchedRequest<T>
{
    internal string Resource => resource;

    internal Func<Task<T>> Read => read;

    internal bool AllowsStale { get; } = ReadConsistency.AllowsStale;
}
