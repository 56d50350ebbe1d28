using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Background;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>
/// Watches a queue for changes by other instances while this instance has dequeue requests. All requests share two watches: one on the tail
/// and one on <see cref="QueueTree.Returns"/>. At most one watch loop runs at a time.
/// </summary>
/// <param name="tailCache">The queue.</param>
/// <param name="inbox">Receives the state after every read, or only a signal if the queue does not exist.</param>
/// <param name="store">Retries the reads.</param>
/// <param name="clock">Times the pauses.</param>
/// <param name="isWanted">Returns whether the queue must still be watched. No lock is held.</param>
internal sealed class QueueWatcher(
    QueueTailCache tailCache,
    QueueInbox inbox,
    QueueStore store,
    BackgroundWork background,
    TimeProvider clock,
    Func<bool> isWanted
)
{
    private const string WorkName = "watching a queue";

    /// <summary>The pause after a watch event, so that many changes of a busy queue share one read.</summary>
    private static readonly TimeSpan s_debounce = TimeSpan.FromMilliseconds(5);

    /// <summary>How often the loop checks whether it is still needed.</summary>
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(1);

    private int _running;

    /// <summary>Starts watching the queue. The <c>isWanted</c> callback must already return true.</summary>
    /// <returns>False if the queue is already being watched.</returns>
    internal bool Start()
    {
        if (Interlocked.Exchange(ref _running, 1) == 1)
        {
            return false;
        }

        background.Start(WorkName, RunAsync);
        return true;
    }

    private async Task RunAsync()
    {
        List<Watch> watches = [];
        while (ShouldContinue())
        {
            try
            {
                // Dispose the old watches after the new ones are set. Otherwise every round would remove a watch from the server only to
                // set it again.
                (List<Watch> next, QueueUpdate.Watched? seen) = await store.Znodes.InSessionAsync(WatchAsync);
                DisposeAll(watches);
                watches = next;
                if (seen is null)
                {
                    inbox.Signal();
                }
                else
                {
                    inbox.Post(seen);
                }

                await WaitAsync(watches);
                await Task.Delay(s_debounce, clock);
            }
            catch (Exception e)
            {
                // The dequeue loop reads the queue too, and reports any lasting failure to the requests.
                background.ReportIfBug(WorkName, e);
                await Task.Delay(s_checkInterval, clock);
            }
        }

        DisposeAll(watches);
    }

    private static void DisposeAll(List<Watch> watches)
    {
        foreach (Watch watch in watches)
        {
            watch.Dispose();
        }
    }

    private bool ShouldContinue()
    {
        if (isWanted())
        {
            return true;
        }

        inbox.IsCollecting = false;
        Interlocked.Exchange(ref _running, 0);
        // Check again to close a race: a request that arrived after the first check saw the loop as running and did not start another.
        if (!isWanted())
        {
            return false;
        }

        inbox.IsCollecting = true;
        return Interlocked.Exchange(ref _running, 1) == 0;
    }

    private async Task WaitAsync(List<Watch> watches)
    {
        Task changed = watches.Count == 0 ? Task.CompletedTask : Task.WhenAny(watches.Select(watch => watch.Changed));
        while (!changed.IsCompleted && isWanted())
        {
            await changed.WaitAsync(s_checkInterval, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>
    /// The watches and the state. There are no watches if the queue was created or deleted during the read, which must then be repeated.
    /// </returns>
    private async Task<(List<Watch> Watches, QueueUpdate.Watched? Seen)> WatchAsync(
        StoreSession session,
        CancellationToken cancellationToken
    )
    {
        if (await tailCache.GetOrFindAsync(session, cancellationToken) is not { } tail)
        {
            Watched<Stat?> creation = await session.WatchExistsAsync(tailCache.Pointer, cancellationToken);
            if (creation.Value is null)
            {
                return ([creation.Watch], null);
            }

            // The queue was created between the two reads, so a watch for its creation would never fire. Returning no watches makes the
            // loop read again.
            creation.Watch.Dispose();
            return ([], null);
        }

        Task<Watched<NodeData>?>[] reads =
        [
            session.WatchDataAsync(tail.Tree.Tail, cancellationToken),
            session.WatchDataAsync(tail.Tree.Returns, cancellationToken),
        ];
        try
        {
            if (await Task.WhenAll(reads) is not [{ } tailNode, { } returns])
            {
                tailCache.Invalidate(tail);
                return ([], null);
            }

            tail = VersionedTail.From(tail.Tree, tailNode.Value);
            tailCache.Update(tail);
            reads = [];
            return ([tailNode.Watch, returns.Watch], new QueueUpdate.Watched(session, tail, returns.Value.Stat.Version));
        }
        finally
        {
            // Dispose the watches that are not returned. One read may have set its watch although the other failed.
            foreach (Task<Watched<NodeData>?> read in reads.Where(read => read.IsCompletedSuccessfully))
            {
                Watched<NodeData>? unused = await read;
                unused?.Watch.Dispose();
            }
        }
    }
}
