using LockService.Recipes.Leases.Model;
using LockService.Store.Commit;

namespace LockService.Recipes.Leases.Tracking;

/// <summary>
/// The mailbox of an acquire request that this instance serves. Other threads post what they learn about the request, and its
/// <c>Acquisition</c> turns the notifications into events, one at a time.
/// </summary>
/// <remarks>Thread-safe. Posting never blocks and never runs the reader's code. Repeated notifications of one kind are merged.</remarks>
internal sealed class WaiterMailbox(LeaseRequest request, ZxidTimeline timeline, TimeProvider clock)
{
    private volatile TaskCompletionSource _changed = NewSignal();
    private volatile bool _isDetached;
    private UndeliveredGrant? _grant;
    private int _notifications;

    internal LeaseRequest Request => request;

    /// <summary>The lease, or null until the grant is known.</summary>
    internal UndeliveredGrant? Grant => Volatile.Read(ref _grant);

    /// <summary>
    /// The request's entry as it joined the waiters, with the arrival time of its first attempt; null if it has not joined.
    /// </summary>
    internal Waiter? Queued { get; set; }

    internal bool IsDropped => Has(WaiterNotification.Dropped);

    /// <summary>Whether the request has ended or is about to, so that it must not be granted a lease any more.</summary>
    internal bool IsDetached => _isDetached;

    /// <summary>Whether grants must skip this waiter, because its client may not receive the response.</summary>
    internal bool IsPaused => _isDetached || request.Options.Liveness is { IsSuspected: true };

    /// <summary>Completes on the next notification. Get the task before checking the mailbox, or a notification can be missed.</summary>
    internal Task Changed => _changed.Task;

    /// <summary>Pauses the waiter permanently, because its client has disconnected or is about to be sent to another instance.</summary>
    internal void Detach() => _isDetached = true;

    /// <summary>
    /// Posts the grant. The same grant can be reported twice, by the write that made it and by a read of the document. The first report is
    /// kept, because it has the more accurate time.
    /// </summary>
    /// <param name="held">The lease.</param>
    /// <param name="sentAt">A timestamp that precedes the grant, or null if none is known.</param>
    internal void PostGrant(RecordWithToken held, long? sentAt)
    {
        var granted = new UndeliveredGrant(held, Math.Max(sentAt ?? request.ArrivedAt, request.ArrivedAt));
        Interlocked.CompareExchange(ref _grant, granted, null);
        Signal();
    }

    /// <summary>Looks up the request in a committed state of its document, and posts what has become of it, if anything.</summary>
    /// <param name="document">A state that is at least as recent as the write that added the waiter.</param>
    internal void PostOutcomeFrom(LeaseDocument document)
    {
        if (document.HolderOf(request.Node) is { } holder)
        {
            PostGrant(
                new RecordWithToken(request.Template with { Since = clock.GetUtcNow() }, holder.Token),
                timeline.TimestampBefore(holder.Token)
            );
        }
        else if (document.WaiterOf(request.Node) is null)
        {
            Post(WaiterNotification.Dropped);
        }
    }

    internal void Post(WaiterNotification notification)
    {
        Interlocked.Or(ref _notifications, (int)notification);
        Signal();
    }

    internal bool Has(WaiterNotification notification) => (Volatile.Read(ref _notifications) & (int)notification) != 0;

    /// <summary>Removes a notification, and returns whether it was there.</summary>
    internal bool TryTake(WaiterNotification notification) =>
        (Interlocked.And(ref _notifications, ~(int)notification) & (int)notification) != 0;

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Signal()
    {
        TaskCompletionSource awaited = Interlocked.Exchange(ref _changed, NewSignal());
        awaited.TrySetResult();
    }
}
