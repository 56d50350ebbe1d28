using System.Collections.Concurrent;
using System.Threading.Channels;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Store;

namespace LockService.Recipes.Leases.Holding;

/// <summary>
/// Renews or releases many leases of any kind for one request. Each lease succeeds or fails on its own; group commit packs the writes into
/// a few transactions.
/// </summary>
internal sealed class LeaseBatches(LeaseReader leaseReader, CoordinationOptions options, TimeProvider clock)
{
    /// <summary>
    /// The maximum number of leases that are being renewed or released at once, across all batch requests. That many writes fill about five
    /// transactions, which bounds how long other requests wait behind them.
    /// </summary>
    private const int MaxInFlight = 1_000;

    /// <summary>The number of leases per read. It keeps the response small even if every lease has the maximum metadata.</summary>
    private const int ReadAtOnce = 200;

    private readonly Channel<bool> _inFlight = Channel.CreateBounded<bool>(MaxInFlight);

    /// <summary>
    /// Reads the leases, and applies an operation to each one that exists. Cached versions are not used, because one stale version would
    /// fail the whole batched transaction.
    /// </summary>
    /// <returns>The result for each lease, in the given order; null if the lease does not exist.</returns>
    /// <exception cref="StoreUnavailableException">No lease was changed.</exception>
    /// <exception cref="OutcomeUnknownException">Some of the leases may have been changed.</exception>
    internal async Task<T?[]> ServeAsync<T>(IReadOnlyList<string> leaseIds, Func<VersionedLease, Task<T?>> serve, Deadline deadline)
        where T : class
    {
        Dictionary<string, VersionedLease> current = await FindAsync(leaseIds, deadline);
        var failures = new ConcurrentQueue<CoordinationException>();
        using var limit = new CancellationTokenSource(deadline.Remaining(clock), clock);
        T?[] served = await Task.WhenAll(leaseIds.Select(ServeOneAsync));
        if (failures.IsEmpty)
        {
            return served;
        }

        if (failures.All(failure => failure is StoreUnavailableException) && Array.TrueForAll(served, result => result is null))
        {
            throw failures.First();
        }

        throw new OutcomeUnknownException("Some leases may not have been processed. Retry the request.", failures.First());

        async Task<T?> ServeOneAsync(string leaseId)
        {
            if (!current.TryGetValue(leaseId, out VersionedLease? lease))
            {
                return null;
            }

            try
            {
                await EnterAsync(limit.Token);
                try
                {
                    return await serve(lease);
                }
                finally
                {
                    _inFlight.Reader.TryRead(out _);
                }
            }
            catch (UnreadableDataException)
            {
                // No retry can succeed, so report the lease as lost instead of failing the whole batch.
                return null;
            }
            catch (CoordinationException e)
            {
                failures.Enqueue(e);
                return null;
            }
        }
    }

    private async Task EnterAsync(CancellationToken limit)
    {
        try
        {
            await _inFlight.Writer.WriteAsync(true, limit);
        }
        catch (OperationCanceledException e)
        {
            throw new StoreUnavailableException("Too many leases are already being renewed or released.", e);
        }
    }

    private async Task<Dictionary<string, VersionedLease>> FindAsync(IReadOnlyList<string> leaseIds, Deadline deadline)
    {
        LeaseId[] known = [.. leaseIds.Select(id => LeaseId.Parse(options.Root, id)).OfType<LeaseId>()];
        VersionedLease?[][] seen = await Task.WhenAll(
            known.Chunk(ReadAtOnce).Select(chunk => leaseReader.FindAsync(chunk, deadline, skipsUnreadable: true))
        );
        return seen.SelectMany(chunk => chunk).OfType<VersionedLease>().ToDictionary(found => found.Id.Text);
    }
}
