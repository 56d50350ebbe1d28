using LockService.Recipes.Engine;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>Reads who waits for whom, over all locks and instances, and finds owners who wait for each other.</summary>
/// <remarks>
/// What is read together is no state of one moment. So a deadlock counts only if all its waiters and holders are still there when they are looked at once more: no node's
/// name is used twice, so that each of them has waited, or held, from the first look to the second one.
/// </remarks>
internal sealed class DeadlockDetector(LeaseServices services)
{
    /// <summary>After so many waits nothing further is read.</summary>
    private const int MaxWaits = 10_000;

    /// <summary>How long a refusal is held back for this at most: with very many locks it goes without.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(250);

    /// <summary>A look for refusals is used again for so many times as long as it took: they may cost a tenth of the time, however many there are.</summary>
    private const int Reuse = 10;

    private readonly Lock _turn = new();
    private Task<(List<WaitEdge> Edges, bool IsTruncated)>? _latest;
    private long _usedUntil;

    private DocumentDirectory<LeaseQueue?, bool> Locks => services.Of(LeaseKind.Lock).Queues;

    /// <summary>Reads all waits for locks whose names are wanted. Sees every wait that began before, unless it ended meanwhile.</summary>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    internal async Task<WaitGraph> ReadAsync(Func<string, bool> isWanted, CancellationToken cancellation)
    {
        (List<WaitEdge> edges, bool isTruncated) = await ReadEdgesAsync(isWanted, cancellation).ConfigureAwait(false);
        var deadlocks = new List<IReadOnlyList<string>>();
        foreach (IReadOnlyList<WaitEdge> deadlock in new DeadlockSearch(edges).FindAll())
        {
            if (await IsThereAsync(deadlock, cancellation).ConfigureAwait(false))
            {
                deadlocks.Add([.. deadlock.Select(edge => edge.Wait.Waiter), deadlock[0].Wait.Waiter]);
            }
        }

        return new WaitGraph([.. edges.Select(edge => edge.Wait)], deadlocks, isTruncated);
    }

    /// <summary>The deadlock in which an owner has waited in vain; null if there was none, or it could not be found out soon.</summary>
    /// <param name="request">What they have asked for, and which locks they may read: a deadlock through others is not told.</param>
    /// <param name="seen">The queues as they left them.</param>
    /// <param name="cancellation">Gives up.</param>
    internal async Task<IReadOnlyList<string>?> FindAsync(LeaseRequest request, LeaseQueue[] seen, CancellationToken cancellation)
    {
        string owner = request.Options.Owner;
        WaitEdge[] before =
        [
            .. request
                .Resources.Zip(seen)
                .SelectMany(
                    (one, i) =>
                        WaitEdge.Of(
                            one.First.Name,
                            one.Second.Leave(request.Node).Enter(request.WaiterAt(i, "")),
                            services.Clock.GetUtcNow()
                        )
                )
                .Where(edge => edge.Waiter == request.Node),
        ];
        try
        {
            (List<WaitEdge> all, _) = await RecentEdgesAsync().WaitAsync(s_patience, services.Clock, cancellation).ConfigureAwait(false);
            WaitEdge[] edges = [.. all.Where(edge => request.Options.MayRead(edge.Wait.Lock) && edge.Waiter != request.Node)];
            if (new DeadlockSearch(edges).FindWay(before.Select(edge => edge.Wait.Blocker), owner) is not { } way)
            {
                return null;
            }

            // Also that the first one on the way is still before them: it may have left since, and only then have begun to wait.
            WaitEdge first = before.First(edge => edge.Wait.Blocker == way[0].Wait.Waiter);
            bool isCaught = await IsThereAsync([first with { Waiter = first.Blocker }, .. way], cancellation)
                .MayBeAbandoned()
                .WaitAsync(s_patience, services.Clock, cancellation)
                .ConfigureAwait(false);
            return isCaught ? [owner, .. way.Select(edge => edge.Wait.Waiter), owner] : null;
        }
        catch (Exception e) when (e is TimeoutException or StoreUnavailableException)
        {
            // The refusal is right without it.
            return null;
        }
    }

    private Task<(List<WaitEdge> Edges, bool IsTruncated)> RecentEdgesAsync()
    {
        lock (_turn)
        {
            bool isFresh = _latest is { IsCompletedSuccessfully: true } && services.Clock.GetTimestamp() < Volatile.Read(ref _usedUntil);
            return isFresh || _latest is { IsCompleted: false } ? _latest! : _latest = LookAsync().MayBeAbandoned();
        }

        async Task<(List<WaitEdge>, bool)> LookAsync()
        {
            long start = services.Clock.GetTimestamp();
            (List<WaitEdge>, bool) found = await ReadEdgesAsync(_ => true, CancellationToken.None).ConfigureAwait(false);
            long end = services.Clock.GetTimestamp();
            Volatile.Write(ref _usedUntil, end + (Reuse * (end - start)));
            return found;
        }
    }

    private async Task<(List<WaitEdge> Edges, bool IsTruncated)> ReadEdgesAsync(Func<string, bool> isWanted, CancellationToken cancellation)
    {
        var edges = new List<WaitEdge>();
        await foreach (
            IEnumerable<(string Name, DocumentNode<LeaseQueue?> Document)> some in Locks
                .ReadAllAsync(names => names.Where(name => ResourceName.IsValid(name) && isWanted(name)), (_, _) => { }, cancellation)
                .ConfigureAwait(false)
        )
        {
            if (edges.Count >= MaxWaits)
            {
                return (edges, true);
            }

            DateTimeOffset now = services.Clock.GetUtcNow();
            edges.AddRange(some.SelectMany(one => WaitEdge.Of(one.Name, one.Document.Content!, now)));
        }

        return (edges, false);
    }

    /// <summary>Whether all who wait there are still there, and those for whom they wait.</summary>
    private async Task<bool> IsThereAsync(IReadOnlyList<WaitEdge> edges, CancellationToken cancellation)
    {
        bool[] present = await Task.WhenAll(
                edges.Select(async edge =>
                {
                    LeaseQueue queue = await services.Of(LeaseKind.Lock).ReadAsync(edge.Lock, cancellation).ConfigureAwait(false);
                    return IsIn(queue, edge.Waiter) && IsIn(queue, edge.Blocker);
                })
            )
            .ConfigureAwait(false);
        return Array.TrueForAll(present, one => one);
    }

    private static bool IsIn(LeaseQueue queue, string node) =>
        queue.HolderOf(node) is not null || queue.Waiters.Any(one => one.Node == node);
}
