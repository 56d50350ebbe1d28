using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>
/// Decides whether an acquire request gets its lease, joins the waiters or is rejected. The decision does no I/O, because it is repeated
/// after every version conflict.
/// </summary>
internal static class AdmissionRules
{
    /// <summary>Decides the outcome for a new request.</summary>
    /// <param name="mailbox">The request.</param>
    /// <param name="document">The current state of the resource.</param>
    /// <param name="session">This instance's ephemeral znode; see <see cref="Waiter.Session"/>.</param>
    /// <returns>The outcome, and the state to write. An unchanged state is returned as the same object.</returns>
    internal static (WaiterEvent Outcome, LeaseDocument Next) Decide(WaiterMailbox mailbox, LeaseDocument document, string session)
    {
        LeaseRequest request = mailbox.Request;
        if (mailbox.IsDropped || mailbox.IsDetached)
        {
            // An earlier attempt at this write found the idempotency record, so another instance has executed the request. Or the request
            // has stopped waiting for this write.
            return (WaiterEvent.Dropped, document);
        }

        LeaseDocument next = document;
        if (request.Options.Permits > 0)
        {
            bool fitsLimit = LeaseDocument.TryApplyLimit(ref next, request.Options.Permits, request.Options.Limit);
            if (!fitsLimit)
            {
                return (WaiterEvent.Rejected, document);
            }
        }

        Waiter newcomer = request.ToWaiter(session);
        next = next.AddWaiter(newcomer).GrantToNextWaiters();
        if (next.HolderOf(request.Node) is not null)
        {
            return (WaiterEvent.Granted, next);
        }

        if (request.MayWait && !document.HasCapacityFor(newcomer))
        {
            return (WaiterEvent.TooManyWaiters, document);
        }

        if (next.HasMaxGrants)
        {
            // One write grants at most MaxGrants leases, and earlier waiters have reached that limit. Commit only their grants, and decide
            // this request again in the next write.
            return (WaiterEvent.Undecided, document.GrantToNextWaiters());
        }

        if (request.MayWait)
        {
            return (WaiterEvent.Enqueued, next);
        }

        if (IsNextAfterPauses(next, request.Node))
        {
            // A rejection would be false, because nothing holds the resource. Store further pauses, and decide again in the next write.
            return (WaiterEvent.Undecided, document.CopyAsChanged());
        }

        // A client withdraws a waiting request by retrying it without a wait. The earlier attempt must then be removed, or it could be
        // granted the lease after its client was told that the resource is taken.
        return (WaiterEvent.Rejected, document.DropWaiters(other => IsSameRequest(newcomer, other)));
    }

    /// <summary>Whether the request is granted its lease once the <see cref="LeaseDocument.UnsavedPauses"/> are stored.</summary>
    private static bool IsNextAfterPauses(LeaseDocument document, string node) =>
        document.UnsavedPauses is { } unsaved
        && document.DropWaiters(waiter => unsaved.Contains(waiter.Node)).GrantToNextWaiters().HolderOf(node) is not null;

    /// <summary>
    /// Removes a waiter whose wait has timed out, and its earlier attempts, which are behind it (<see cref="LeaseDocument.AddWaiter"/>). An
    /// attempt at a frozen instance could otherwise be granted the lease after its client was told that the resource is taken.
    /// </summary>
    internal static LeaseDocument Withdraw(LeaseDocument document, string node)
    {
        if (document.WaiterOf(node) is not { Key: not null } own)
        {
            return document.RemoveWaiter(node);
        }

        HashSet<string> attempts =
        [
            .. document
                .Waiters.SkipWhile(other => other.Node != node)
                .Where(other => IsSameRequest(own, other))
                .Select(other => other.Node),
        ];
        return document.RemoveWaiter(node).DropWaiters(other => attempts.Contains(other.Node));
    }

    private static bool IsSameRequest(Waiter one, Waiter other) =>
        one.HasSameKeyAs(other) && one.Key!.Fingerprint == other.Key!.Fingerprint;
}
