namespace LockService.Recipes.Leases;

/// <summary>What a caller is told that gets no lease: who has what it wanted, and when to try again.</summary>
internal sealed class Refusal(LeaseServices services, LeaseRequest request, LeaseQueue[] seen)
{
    /// <summary>When to try again behind a holder, at the latest.</summary>
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(5);

    internal bool HasWaited { get; init; }

    /// <summary>Whether it did not leave the queue by itself.</summary>
    internal bool IsDropped { get; init; }

    /// <exception cref="StoreUnavailableException">Its place in the queue was lost.</exception>
    internal async Task<AcquireResult> DescribeAsync(CancellationToken cancellation)
    {
        if (request.Options.Permits > 0 && Misfit(seen[0].Limit) is { } misfit)
        {
            return misfit;
        }

        if (IsDropped)
        {
            return HasLostLease || await IsServedElsewhereAsync(cancellation).ConfigureAwait(false)
                ? new AcquireResult.Ended()
                : throw new StoreUnavailableException("The place in a queue was lost.");
        }

        var reader = new LeaseReader(services);
        LockState[] states = await reader
            .DescribeAsync(
                [
                    .. request
                        .Resources.Zip(seen)
                        .Where(
                            (one, i) => seen.Length == 1 || !one.Second.Enter(request.WaiterAt(i, "")).Advance().IsReadyFor(request.Node)
                        )
                        .Select(one => (one.First, WithoutCaller(one.Second))),
                ],
                withWaiters: false,
                cancellation
            )
            .ConfigureAwait(false);
        return new AcquireResult.Held(states, states.Select(RetryAfter).DefaultIfEmpty().Max())
        {
            Deadlock =
                HasWaited && request.Resources[0].Kind.Folder == LeaseKind.Lock.Folder
                    ? await services.Deadlocks.FindAsync(request, seen, cancellation).ConfigureAwait(false)
                    : null,
        };
    }

    /// <summary>Whoever converts a lease is a holder, but does not wait for it.</summary>
    private LeaseQueue WithoutCaller(LeaseQueue queue) =>
        request.Conversion is { Lease.Node: var own } ? queue with { Holders = [.. queue.Holders.Where(one => one.Node != own)] } : queue;

    /// <summary>Why a semaphore does not serve the request, free or not; null if it does.</summary>
    private AcquireResult.Misfit? Misfit(PermitLimit? limit)
    {
        bool isOther = !HasWaited && request.Options.Limit is { } wanted && limit is not null && wanted != limit.Permits;
        return isOther || request.Options.Permits > (limit?.Permits ?? request.Options.Limit ?? 0)
            ? new AcquireResult.Misfit(limit?.Permits, HasWaited)
            : null;
    }

    /// <summary>Whether the lease that the caller wanted to convert has ended.</summary>
    private bool HasLostLease =>
        request.Conversion is { } conversion && (conversion.Rewrite is null || seen[0].HolderOf(conversion.Lease.Node) is null);

    /// <summary>Whether another instance has carried out the request under its key.</summary>
    private async Task<bool> IsServedElsewhereAsync(CancellationToken cancellation) =>
        request.Record is { } record
        && (
            await services
                .Store.ReadAsync((client, token) => services.Reads.GetDataAsync(client, [record.Path], latest: true, token), cancellation)
                .ConfigureAwait(false)
        )[0]
            is not null;

    /// <summary>A holder may release at any moment, so that the end of a long lease says little. A lock delay is over when its time is.</summary>
    internal static TimeSpan RetryAfter(LockState state)
    {
        TimeSpan held = state.Holders.Select(holder => holder.Remaining ?? s_longestPause).DefaultIfEmpty(TimeSpan.Zero).Min();
        TimeSpan pause = held < s_longestPause ? held : s_longestPause;
        TimeSpan closed = state.Closed ?? TimeSpan.Zero;
        return pause > closed ? pause : closed;
    }
}
