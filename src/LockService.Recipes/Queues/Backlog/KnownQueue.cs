using LockService.Recipes.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Backlog;

/// <summary>
/// What this instance knows of one queue: its nodes, its settings, and the numbers of its next messages. That may be out of date, so whatever is
/// built on it goes along with a condition that proves it.
/// </summary>
internal sealed class KnownQueue(string name, QueueServices services)
{
    private readonly Lock _gate = new();
    private volatile KnownTail? _tail;

    internal string Name => name;

    /// <summary>The tail as it was last seen; null if the queue is not known to exist.</summary>
    internal KnownTail? Tail => _tail;

    /// <summary>Enters the line of those who enqueue. Whoever sets the tail stands in it, too, or would always be late while many enqueue.</summary>
    internal Func<ExclusiveTurn> Join { get; set; } = null!;

    /// <summary>Waits in that line until nobody else of this instance sets the tail.</summary>
    /// <returns>To be disposed of when it was set.</returns>
    /// <exception cref="StoreUnavailableException">The turn has not come in time.</exception>
    internal async Task<IDisposable> TakeTurnAsync(Deadline deadline)
    {
        ExclusiveTurn visit = Join();
        try
        {
            await visit.Begun.WaitAsync(deadline.Remaining(services.Clock), services.Clock).ConfigureAwait(false);
            return visit;
        }
        catch (TimeoutException e)
        {
            visit.Dispose();
            throw StoreUnavailableException.Overtaken(e);
        }
    }

    /// <summary>The tail was read or written. A state older than the one known changes nothing.</summary>
    internal void Learn(KnownTail tail)
    {
        lock (_gate)
        {
            // Versions wrap: one that is lower by more than half of all is higher.
            if (_tail?.Tree.Life != tail.Tree.Life || unchecked(tail.Version - _tail.Version) > 0)
            {
                _tail = tail;
            }
        }
    }

    /// <summary>The queue was removed, or what is known of it is in doubt.</summary>
    internal void Forget(KnownTail? tail)
    {
        lock (_gate)
        {
            _tail = _tail?.Tree.Life == tail?.Tree.Life ? null : _tail;
        }
    }

    /// <summary>Reads the tail, so that every change acknowledged before is seen.</summary>
    /// <returns>Null if there is no such queue.</returns>
    internal async Task<KnownTail?> FindAsync(ZooKeeperClient client, CancellationToken cancellation)
    {
        KnownTail? before = Tail;
        if (
            await QueueTree.FindAsync(services.Reads, client, services.Options.Root, name, latest: true, cancellation).ConfigureAwait(false)
            is var (tree, tail)
        )
        {
            var found = new KnownTail(tree, tail.Stat.Version, TailRecord.Parse(tail.Data));
            Learn(found);
            return found;
        }

        Forget(before);
        return null;
    }

    /// <inheritdoc cref="FindAsync(ZooKeeperClient, CancellationToken)"/>
    internal Task<KnownTail?> FindAsync(Deadline deadline) => services.Store.ReadAsync(FindAsync, deadline);
}
