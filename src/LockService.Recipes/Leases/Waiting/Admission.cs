using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>
/// Decides whether an acquire request gets its lease, joins the queues or is rejected. The decision does no I/O, because it is repeated
/// after every version conflict.
/// </summary>
internal static class Admission
{
    /// <summary>
    /// Decides the outcome for a new request, or for a waiter that is next in one of its queues and now tries to take the lease itself
    /// (<see cref="Waiter.IsOffered"/>).
    /// </summary>
    /// <param name="waiter">The request.</param>
    /// <param name="queues">The current state of each of the request's resources.</param>
    /// <param name="session">This instance's ephemeral znode; see <see cref="Waiter.Session"/>.</param>
    /// <returns>The outcome, and the states to write. An unchanged state is returned as the same object.</returns>
    internal static (WaiterEvent Outcome, LeaseDocument[] Next) Decide(LocalWaiter waiter, LeaseDocument[] queues, string session)
    {
        LeaseRequest request = waiter.Request;
        if (waiter.IsDropped)
        {
            // An earlier attempt at this write found the idempotency record: another instance has executed the request.
            return (WaiterEvent.Dropped, queues);
        }

        if (request.Conversion is { } conversion)
        {
            if (conversion.Rewrite is null || queues[0].HolderOf(conversion.Lease.Node) is null || request.IsConvertedIn(queues[0]))
            {
                return (WaiterEvent.Dropped, Without(request, queues));
            }

            if (queues[0].IsConvertedBesides(conversion.Lease.Node))
            {
                return (WaiterEvent.ConversionConflict, Without(request, queues));
            }
        }

        // Multi-lock requests cannot deadlock because they are in the same order in every queue. So a request keeps or inherits its
        // position either in all of its queues or in none. One that is missing from a queue, because its instance seemed dead, joins
        // all of them again at the back.
        bool isPartial = Array.Exists(queues, queue => queue.WaiterOf(request.Node) is null);
        LeaseDocument[] next = isPartial ? Array.ConvertAll(queues, queue => queue.Leave(request.Node)) : [.. queues];
        Waiter newcomer = request.WaiterAt(0, session);
        bool mayInherit = next.DistinctBy(queue => queue.PausedOriginalOf(newcomer)?.Node).Count() == 1;
        for (int i = 0; i < queues.Length; i++)
        {
            if (request.Options.Permits > 0 && !LeaseDocument.TryPrepare(ref next[i], request.Options.Permits, request.Options.Limit))
            {
                return (WaiterEvent.Rejected, queues);
            }

            bool isPresent = next[i].WaiterOf(request.Node) is not null || next[i].HolderOf(request.Node) is not null;
            LeaseDocument entered = isPresent ? next[i] : next[i].Enter(request.WaiterAt(i, session), mayInherit);
            next[i] = entered.Advance();
            if (request.MayWait && ExceedsCapacity(request, queues[i], entered) && !next[i].IsReadyFor(request.Node))
            {
                return (WaiterEvent.TooManyWaiters, queues);
            }
        }

        if (Array.TrueForAll(next, queue => queue.IsReadyFor(request.Node)))
        {
            return (WaiterEvent.Granted, Array.ConvertAll(next, queue => Take(request, queue)));
        }

        if (Array.Exists(next, queue => queue.Holders.Count(holder => holder.Grant is not null) >= LeaseDocument.MaxGrants))
        {
            // One write grants at most MaxGrants leases, and earlier waiters have reached that limit. Commit only their grants, and decide
            // this request again in the next write.
            return (WaiterEvent.Contended, Array.ConvertAll(queues, queue => queue.Advance()));
        }

        return request.MayWait ? (WaiterEvent.Enqueued, next) : (WaiterEvent.Rejected, WithoutEarlierAttempts(request, queues));
    }

    /// <summary>
    /// A client withdraws a waiting request by retrying it without a wait. The earlier attempt must then leave the queues: it would occupy
    /// one of their limited positions, and could be granted a lease after its client was told that the resource is taken.
    /// </summary>
    private static LeaseDocument[] WithoutEarlierAttempts(LeaseRequest request, LeaseDocument[] queues)
    {
        Waiter retry = request.WaiterAt(0, session: "");
        return Array.ConvertAll(queues, queue =>
        {
            LeaseDocument left = queue.Drop(other => retry.HasSameKeyAs(other) && retry.Key!.Fingerprint == other.Key!.Fingerprint);
            return ReferenceEquals(left, queue) ? queue : left.Advance();
        });
    }

    /// <summary>Removes the request from the queues, and grants leases to the waiters that it was blocking.</summary>
    internal static LeaseDocument[] Without(LeaseRequest request, LeaseDocument[] queues) =>
        Array.ConvertAll(queues, queue => queue.WaiterOf(request.Node) is null ? queue : queue.Leave(request.Node).Advance());

    /// <summary>
    /// Pauses or resumes the request in its queues. A retry that waits further back takes over the position of a paused request, but only
    /// if it can do so in every queue; see <see cref="Decide"/>.
    /// </summary>
    /// <remarks>The retry can be missing from one queue, or be stored as paused in one queue and as active in another.</remarks>
    internal static LeaseDocument[] Pause(string node, LeaseDocument[] queues, bool isPaused)
    {
        bool hasSameRetry = queues.DistinctBy(queue => queue.RetryBehind(node)?.Node).Count() == 1;
        return Array.ConvertAll(queues, queue =>
            hasSameRetry ? queue.Pause(node, isPaused) : queue.Update(node, other => other with { IsPaused = isPaused })
        );
    }

    /// <summary>
    /// Whether the request must be rejected because the queue is full. A full queue still admits the retry of one of its waiters. It also
    /// admits a conversion, because at most one conversion can wait in a queue.
    /// </summary>
    private static bool ExceedsCapacity(LeaseRequest request, LeaseDocument before, LeaseDocument entered) =>
        request.Conversion is null
        && entered.Waiters.Length > before.Waiters.Length
        && before.IsFull
        && !before.HasRoomForRetry(entered.Waiters[^1]);

    private static LeaseDocument Take(LeaseRequest request, LeaseDocument queue) =>
        request.Conversion is null ? queue.Take(request.Node) : queue.Convert(request.Node, request.Conversion.Rewrite);
}
