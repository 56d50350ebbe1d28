using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Store;
using LockService.Store.Reads;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>Builds the result of an acquire request that got no lease.</summary>
internal sealed class Rejection(LeaseStore leaseStore, LeaseReader leaseReader, StoreReader store, BatchedReads reads)
{
    /// <summary>
    /// Responds to a waiter that another write removed from its document, or whose lease ended before this instance saw the grant.
    /// </summary>
    /// <exception cref="StoreUnavailableException">
    /// The waiter lost its position, for example through a session expiry, or its lease was force-released before this instance saw
    /// the grant. Both leave no trace of the request in the document, so they cannot be told apart.
    /// </exception>
    internal async Task<AcquireResult> DescribeDroppedAsync(LeaseRequest request, bool hasQueued, CancellationToken cancellationToken)
    {
        // The latest decision may not show why the waiter was dropped, because the change that dropped it can come later, even within the
        // same batched write. Read the document again to choose the right error.
        LeaseDocument seen = await leaseStore.ReadAsync(request.Resource, cancellationToken);

        if (LimitConflict(request, seen, hasQueued) is { } conflict)
        {
            return conflict;
        }

        if (await IsServedElsewhereAsync(request, cancellationToken))
        {
            return new AcquireResult.Ended();
        }

        throw new StoreUnavailableException(
            "The request lost its position in the queue of waiters, or its lease was force-released before it could be returned."
        );
    }

    /// <summary>Responds to a request that could not be granted within its wait time.</summary>
    internal async Task<AcquireResult> DescribeAsync(
        LeaseRequest request,
        LeaseDocument seen,
        bool hasQueued,
        CancellationToken cancellationToken
    )
    {
        if (LimitConflict(request, seen, hasQueued) is { } conflict)
        {
            return conflict;
        }

        return new AcquireResult.Held(await leaseReader.DescribeAsync(request.Resource, seen, withWaiters: false, cancellationToken));
    }

    /// <summary>Returns why the semaphore could never satisfy the request, or null if it could.</summary>
    private static AcquireResult.LimitConflict? LimitConflict(LeaseRequest request, LeaseDocument seen, bool hasQueued)
    {
        if (request.Options.Permits <= 0)
        {
            return null;
        }

        PermitLimit? limit = seen.Limit;
        bool isOther = !hasQueued && request.Options.Limit is { } wanted && limit is not null && wanted != limit.Permits;
        return isOther || request.Options.Permits > (limit?.Permits ?? request.Options.Limit ?? 0)
            ? new AcquireResult.LimitConflict(limit?.Permits, hasQueued)
            : null;
    }

    /// <summary>Whether a duplicate of the request has succeeded and written the idempotency record.</summary>
    private async Task<bool> IsServedElsewhereAsync(LeaseRequest request, CancellationToken cancellationToken) =>
        request.Record is { } record
        && (await store.ReadAsync((client, token) => reads.GetDataAsync(client, [record.Path], latest: true, token), cancellationToken))[0]
            is not null;
}
