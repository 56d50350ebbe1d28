using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Documents;

namespace LockService.Recipes.Leases.Deadlocks;

/// <summary>Builds the wait-for graph of all locks, and finds cycles of owners in it.</summary>
/// <remarks>
/// A cycle is only a possible deadlock. If several threads use one owner name, the thread that waits need not be the one that holds the lock,
/// and the service cannot always tell (<see cref="CycleSearch"/>).
/// <para>
/// The documents are read one after another, so the graph is not a snapshot and can contain a cycle that never existed. A cycle is
/// therefore reported only if a second read still finds all its waiters and holders. Their names are never reused, so none of them can have
/// left and come back: they were all present at the same time, between the two reads. The class is thread-safe.
/// </para>
/// </remarks>
internal sealed class DeadlockDetector(LeaseStore leaseStore, ContendedLockFinder contended, TimeProvider clock)
{
    /// <summary>The graph is truncated after this many edges.</summary>
    private const int MaxWaits = 10_000;

    private DocumentRepository<LeaseDocument?, bool> Locks => leaseStore.Of(LeaseKind.Lock).Documents;

    /// <summary>Reads the wait-for graph of the selected locks. It includes every wait that lasts for the whole call.</summary>
    internal async Task<WaitGraph> ReadAsync(Func<string, bool> isWanted, CancellationToken cancellationToken)
    {
        (List<WaitEdge> edges, bool isTruncated) = await ReadEdgesAsync(isWanted, cancellationToken);
        var deadlocks = new List<IReadOnlyList<string>>();
        foreach (IReadOnlyList<WaitEdge> deadlock in new CycleSearch([.. edges.Where(edge => !edge.Wait.IsDelay)]).FindAll())
        {
            if (await IsStillPresentAsync(deadlock, cancellationToken))
            {
                // A cycle can pass through consecutive requests of one owner.
                string[] owners = [.. deadlock.Where(edge => edge.Wait.Waiter != edge.Wait.Blocker).Select(edge => edge.Wait.Waiter)];
                deadlocks.Add([.. owners, owners[0]]);
            }
        }

        return new WaitGraph([.. edges.Select(edge => edge.Wait)], deadlocks, isTruncated);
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
            // One lock with thousands of shared holders and of waiters has millions of edges, so stop in the middle of a lock too.
            DateTimeOffset now = clock.GetUtcNow();
            foreach (WaitEdge edge in chunk.SelectMany(entry => WaitEdge.Of(entry.Name, entry.Document.Content!, now)))
            {
                if (edges.Count == MaxWaits)
                {
                    return (edges, true);
                }

                edges.Add(edge);
            }
        }

        return (edges, false);
    }

    /// <summary>Reads the documents again, and checks that both ends of every edge are still present.</summary>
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
