using LockService.Recipes.Engine.Documents;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Store.Background;

namespace LockService.Recipes.Leases.Deadlocks;

/// <summary>Builds the wait-for graph of all locks, and finds cycles of owners in it.</summary>
/// <remarks>
/// A cycle is only a possible deadlock. If several threads use one owner name, the thread that waits need not be the one that holds the lock,
/// and the service cannot always tell (<see cref="WaitEdge.WithoutOtherThreads"/>).
/// <para>
/// The queues are read one after another, so the graph is not a snapshot and can contain a cycle that never existed. A cycle is therefore
/// reported only if a second read still finds all its waiters and holders. Their names are never reused, so none of them can have left and
/// come back: they were all present at the same time, between the two reads. The class is thread-safe.
/// </para>
/// </remarks>
internal sealed class DeadlockDetector(LeaseStore leaseStore, ContendedLocks contended, TimeProvider clock)
{
    /// <summary>The graph is truncated after this many edges.</summary>
    private const int MaxWaits = 10_000;

    /// <summary>
    /// When an acquire times out, its response reports the deadlock that caused it, if any. This is how long each of the search's two reads
    /// may delay that response. After that, the response is sent without a deadlock report.
    /// </summary>
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Reading the whole graph for every acquire that times out would be expensive. So a graph is reused for this multiple of the time that
    /// it took to read: a graph that took 20 ms is reused for 200 ms.
    /// </summary>
    private const int Reuse = 10;

    private readonly Lock _turn = new();
    private Task<(List<WaitEdge> Edges, bool IsTruncated)>? _latest;
    private long _usedUntil;

    private DocumentDirectory<LeaseDocument?, bool> Locks => leaseStore.Of(LeaseKind.Lock).Documents;

    /// <summary>Reads the wait-for graph of the selected locks. It includes every wait that lasts for the whole call.</summary>
    /// <exception cref="StoreUnavailableException">The read timed out.</exception>
    internal async Task<WaitGraph> ReadAsync(Func<string, bool> isWanted, CancellationToken cancellationToken)
    {
        (List<WaitEdge> edges, bool isTruncated) = await ReadEdgesAsync(isWanted, cancellationToken);
        var deadlocks = new List<IReadOnlyList<string>>();
        foreach (IReadOnlyList<WaitEdge> deadlock in new DeadlockSearch(WaitEdge.WithoutOtherThreads(edges)).FindAll())
        {
            if (await IsStillPresentAsync(deadlock, cancellationToken))
            {
                deadlocks.Add([.. deadlock.Select(edge => edge.Wait.Waiter), deadlock[0].Wait.Waiter]);
            }
        }

        return new WaitGraph([.. edges.Select(edge => edge.Wait)], deadlocks, isTruncated);
    }

    /// <summary>Finds the deadlock that made a request time out. Returns null if there was none or the search takes too long.</summary>
    /// <param name="request">The request. Locks that its principal may not read are left out of the search.</param>
    /// <param name="seen">The queues after the request has left them.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    internal async Task<IReadOnlyList<string>?> FindAsync(LeaseRequest request, LeaseDocument[] seen, CancellationToken cancellationToken)
    {
        string owner = request.Options.Owner;
        WaitEdge[] before =
        [
            .. request
                .Resources.Zip(seen)
                .SelectMany(
                    (pair, i) =>
                        WaitEdge.Of(pair.First.Name, pair.Second.Leave(request.Node).Enter(request.WaiterAt(i, "")), clock.GetUtcNow())
                )
                .Where(edge => edge.Waiter == request.Node),
        ];
        try
        {
            (List<WaitEdge> all, _) = await RecentEdgesAsync().WaitAsync(s_maxDelay, clock, cancellationToken);
            IEnumerable<WaitEdge> others = all.Where(edge => request.Options.MayRead(edge.Wait.Lock) && edge.Waiter != request.Node);
            WaitEdge[] edges = [.. WaitEdge.WithoutOtherThreads([.. before, .. others])];
            WaitEdge[] own = [.. edges.Where(edge => edge.Waiter == request.Node)];
            if (new DeadlockSearch(edges).FindPath(own.Select(edge => edge.Wait.Blocker), owner) is not { } way)
            {
                return null;
            }

            // Confirm the path with a second read, and also that the request's direct blocker is still in the request's queue. The blocker
            // may have released that lock before it began to wait for the next one, and then there never was a cycle.
            WaitEdge first = own.First(edge => edge.Wait.Blocker == way[0].Wait.Waiter);
            bool isCaught = await IsStillPresentAsync([first with { Waiter = first.Blocker }, .. way], cancellationToken)
                .MayBeAbandoned()
                .WaitAsync(s_maxDelay, clock, cancellationToken);
            return isCaught ? [owner, .. way.Select(edge => edge.Wait.Waiter), owner] : null;
        }
        catch (Exception e) when (e is TimeoutException or StoreUnavailableException)
        {
            // The deadlock report is optional.
            return null;
        }
    }

    private Task<(List<WaitEdge> Edges, bool IsTruncated)> RecentEdgesAsync()
    {
        lock (_turn)
        {
            bool isFresh = _latest is { IsCompletedSuccessfully: true } && clock.GetTimestamp() < Volatile.Read(ref _usedUntil);
            return isFresh || _latest is { IsCompleted: false } ? _latest! : _latest = ReadAndTimeAsync().MayBeAbandoned();
        }

        async Task<(List<WaitEdge>, bool)> ReadAndTimeAsync()
        {
            long start = clock.GetTimestamp();
            (List<WaitEdge>, bool) found = await ReadEdgesAsync(_ => true, CancellationToken.None);
            long end = clock.GetTimestamp();
            Volatile.Write(ref _usedUntil, end + (Reuse * (end - start)));
            return found;
        }
    }

    private async Task<(List<WaitEdge> Edges, bool IsTruncated)> ReadEdgesAsync(
        Func<string, bool> isWanted,
        CancellationToken cancellationToken
    )
    {
        var edges = new List<WaitEdge>();
        IReadOnlyList<string> names = await contended.FindAsync(cancellationToken);
        await foreach (
            IEnumerable<(string Name, DocumentNode<LeaseDocument?> Document)> chunk in Locks.ReadAllAsync(
                names.Where(name => ResourceName.IsValid(name) && isWanted(name)),
                (_, _) => { },
                cancellationToken
            )
        )
        {
            if (edges.Count >= MaxWaits)
            {
                return (edges, true);
            }

            DateTimeOffset now = clock.GetUtcNow();
            edges.AddRange(chunk.SelectMany(entry => WaitEdge.Of(entry.Name, entry.Document.Content!, now)));
        }

        return (edges, false);
    }

    /// <summary>Reads the queues again, and checks that both ends of every edge are still present.</summary>
    private async Task<bool> IsStillPresentAsync(IReadOnlyList<WaitEdge> edges, CancellationToken cancellationToken)
    {
        bool[] current = await Task.WhenAll(
            edges.Select(async edge =>
            {
                LeaseDocument document = await leaseStore.Of(LeaseKind.Lock).ReadAsync(edge.Lock, cancellationToken);
                return IsIn(document, edge.Waiter) && IsIn(document, edge.Blocker);
            })
        );
        return Array.TrueForAll(current, entry => entry);
    }

    private static bool IsIn(LeaseDocument document, string node) =>
        document.HolderOf(node) is not null || document.Waiters.Any(waiter => waiter.Node == node);
}
