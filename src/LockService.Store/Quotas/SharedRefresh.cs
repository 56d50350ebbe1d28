using LockService.Store.Background;
using LockService.Store.Batching;

namespace LockService.Store.Quotas;

/// <summary>Runs one refresh at a time. All callers that arrive during a refresh share the next one.</summary>
internal sealed class SharedRefresh(BackgroundWork background, Func<Task> refresh)
    : BatchingQueue<SharedRefresh.Request>(background, capacity: long.MaxValue)
{
    /// <summary>Waits for a refresh that starts after this call, and throws its exception if it fails.</summary>
    internal Task RunAsync(CancellationToken cancellationToken)
    {
        var request = new Request();
        Add(request);
        return request.WaitAsync(cancellationToken);
    }

    protected override int CountFitting(IEnumerable<Request> waiting) => waiting.Count();

    protected override async Task ProcessBatchAsync()
    {
        await refresh();
        foreach (Request request in CurrentBatch)
        {
            request.TrySetResult(true);
        }
    }

    protected override void Fail(Exception failure)
    {
        foreach (Request request in CurrentBatch)
        {
            request.TrySetException(failure);
        }
    }

    internal sealed class Request : BatchedRequest<bool>;
}
