using System.Text.Json;
using LockService.Recipes.Queueing.Backlog;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Dequeueing;

/// <summary>
/// Hears of what other instances do with a queue while a caller of this one wants its messages: one watch on the tail and one on the count of
/// returns, however many callers there are.
/// </summary>
/// <param name="queue">The queue.</param>
/// <param name="services">What the steps share.</param>
/// <param name="heard">Is told what was read, again after each change; null if there is no such queue. Called without a lock.</param>
/// <param name="isWanted">Whether a caller wants messages. Called without a lock.</param>
internal sealed class QueueFollower(KnownQueue queue, QueueServices services, Action<FollowedQueue?> heard, Func<bool> isWanted)
{
    /// <summary>How long changes collect before they are looked at, so that a busy queue costs no read for each of them.</summary>
    private static readonly TimeSpan s_collecting = TimeSpan.FromMilliseconds(5);

    /// <summary>How often it is asked whether a caller still wants messages.</summary>
    private static readonly TimeSpan s_asking = TimeSpan.FromSeconds(1);

    private int _running;

    /// <summary>Begins to follow the queue. A caller must want messages before this is called.</summary>
    /// <returns>False if it is being followed already.</returns>
    internal bool Start()
    {
        if (Interlocked.Exchange(ref _running, 1) == 1)
        {
            return false;
        }

        _ = RunAsync();
        return true;
    }

    private async Task RunAsync()
    {
        while (GoesOn())
        {
            List<Watch> watches = [];
            try
            {
                (watches, FollowedQueue? seen) = await services.Store.ReadAsync(WatchAsync, CancellationToken.None).ConfigureAwait(false);
                heard(seen);
                await WaitAsync(watches).ConfigureAwait(false);
                await Task.Delay(s_collecting, services.Clock).ConfigureAwait(false);
            }
            catch (Exception e) when (e is CoordinationException or ZooKeeperException or JsonException)
            {
                // Callers that wait have a reading of their own, which fails for the same reason or finds out what is there.
                await Task.Delay(s_asking, services.Clock).ConfigureAwait(false);
            }
            finally
            {
                watches.ForEach(watch => watch.Dispose());
            }
        }
    }

    private bool GoesOn()
    {
        if (isWanted())
        {
            return true;
        }

        Interlocked.Exchange(ref _running, 0);
        // A caller may have come since the question. It was told that the queue is being followed, and relies on that.
        return isWanted() && Interlocked.Exchange(ref _running, 1) == 0;
    }

    private async Task WaitAsync(List<Watch> watches)
    {
        Task changed = watches.Count == 0 ? Task.CompletedTask : Task.WhenAny(watches.Select(watch => watch.Changed));
        while (!changed.IsCompleted && isWanted())
        {
            await changed.WaitAsync(s_asking, services.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>No watches if the queue was removed meanwhile: look again.</returns>
    private async Task<(List<Watch> Watches, FollowedQueue? Seen)> WatchAsync(ZooKeeperClient client, CancellationToken cancellation)
    {
        if ((queue.Tail ?? await queue.FindAsync(client, cancellation).ConfigureAwait(false)) is not { } tail)
        {
            string pointer = new QueueTree(services.Options.Root, queue.Name, "").Pointer;
            return ([(await client.WatchExistsAsync(pointer, cancellation).ConfigureAwait(false)).Watch], null);
        }

        Watched<NodeData>?[] watched = await Task.WhenAll(
                client.WatchDataAsync(tail.Tree.Tail, cancellation),
                client.WatchDataAsync(tail.Tree.Returns, cancellation)
            )
            .ConfigureAwait(false);
        List<Watch> watches = [.. watched.OfType<Watched<NodeData>>().Select(node => node.Watch)];
        if (watched is [{ } tailNode, { } returns])
        {
            tail = new KnownTail(tail.Tree, tailNode.Value.Stat.Version, TailRecord.Parse(tailNode.Value.Data));
            queue.Learn(tail);
            return (watches, new FollowedQueue(client, tail, returns.Value));
        }

        watches.ForEach(watch => watch.Dispose());
        queue.Forget(tail);
        return ([], null);
    }
}

/// <summary>What the follower of a queue has read, and on which session: the tail, and the node that counts returns.</summary>
internal sealed record FollowedQueue(ZooKeeperClient Client, KnownTail Tail, NodeData Returns);
