using System.Collections.Concurrent;
using System.Threading.Channels;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>
/// Serves many leases of whatever kinds in one call, each by itself. The changes of those that are served at the same time share transactions.
/// </summary>
internal sealed class LeaseBatches(LeaseServices services)
{
    /// <summary>Leases that are served at once, over all calls: they fill some five transactions, and no other change waits for more than these.</summary>
    private const int MaxUnderWay = 1_000;

    /// <summary>Leases read with one request: their answers stay small, even if each has all the metadata that it may have.</summary>
    private const int ReadAtOnce = 200;

    private readonly Channel<bool> _underWay = Channel.CreateBounded<bool>(MaxUnderWay);

    /// <summary>
    /// Serves the leases that last. All of them are read first, although this instance may know them: a change that is built on what was true
    /// a moment ago is refused, and delays all changes of its transaction.
    /// </summary>
    /// <returns>What was made of each lease, in the order given; null if it has ended, or never was.</returns>
    /// <exception cref="StoreUnavailableException">None of them was served.</exception>
    /// <exception cref="EffectUnknownException">Some of them may have been served.</exception>
    internal async Task<T?[]> ServeAsync<T>(IReadOnlyList<string> leaseIds, Func<SeenLease, Task<T?>> serve, Deadline deadline)
        where T : class
    {
        Dictionary<string, SeenLease> present = await FindAsync(leaseIds, deadline).ConfigureAwait(false);
        var failures = new ConcurrentQueue<CoordinationException>();
        using var limit = new CancellationTokenSource(deadline.Remaining(services.Clock), services.Clock);
        T?[] served = await Task.WhenAll(
                leaseIds.Select(leaseId =>
                    present.TryGetValue(leaseId, out SeenLease? lease) ? ServeOneAsync(lease) : Task.FromResult<T?>(null)
                )
            )
            .ConfigureAwait(false);
        return failures.IsEmpty ? served
            : failures.All(failure => failure is StoreUnavailableException) && Array.TrueForAll(served, one => one is null)
                ? throw failures.First()
            : throw new EffectUnknownException("Some of the leases may have been served, and others not.", failures.First());

        async Task<T?> ServeOneAsync(SeenLease lease)
        {
            try
            {
                await EnterAsync(limit.Token).ConfigureAwait(false);
                try
                {
                    return await serve(lease).ConfigureAwait(false);
                }
                finally
                {
                    _underWay.Reader.TryRead(out _);
                }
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
            await _underWay.Writer.WriteAsync(true, limit).ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            throw new StoreUnavailableException("Too many leases are being renewed or released already.", e);
        }
    }

    private async Task<Dictionary<string, SeenLease>> FindAsync(IReadOnlyList<string> leaseIds, Deadline deadline)
    {
        Lease[] known = [.. leaseIds.Select(id => Lease.Parse(services.Options.Root, id)).OfType<Lease>()];
        var reader = new LeaseReader(services);
        SeenLease?[][] seen = await Task.WhenAll(known.Chunk(ReadAtOnce).Select(some => reader.FindAsync(some, deadline)))
            .ConfigureAwait(false);
        return seen.SelectMany(some => some).OfType<SeenLease>().ToDictionary(one => one.Lease.Id);
    }
}
