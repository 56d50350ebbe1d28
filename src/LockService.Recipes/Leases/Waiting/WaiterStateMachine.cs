using System.Diagnostics;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Store.Requests;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>
/// The lifecycle of one acquire request, as a pure function from a state and an event to the next state. <see cref="Acquisition"/> owns the
/// state and does the I/O. The README has the diagram.
/// </summary>
/// <remarks>
/// <para>
/// Each state stands for one operation, either a write or a wait, and the outcome of that operation is the next event. Notifications that
/// arrive during a write stay in the <see cref="WaiterMailbox"/> until the next wait, so a write never has to handle them.
/// </para>
/// <para>Invariants, which <c>WaiterStateMachineTests</c> checks for every order of events:</para>
/// <list type="number">
/// <item>The client gets exactly one response. The states that follow the response run in the background.</item>
/// <item>No waiter is left in a document, except that a shutdown leaves a skipped waiter for a retry (<see cref="WaiterRecovery"/>).</item>
/// <item>
/// A granted lease is either delivered or released, never both. If the request can be retried with its idempotency key, an undelivered
/// lease is kept instead of released, because a retry at another instance may already have returned it to the client.
/// </item>
/// <item>
/// The client is told that its request had no effect (503) only if nothing was written, or if the waiter's removal or pause has committed.
/// Until then another instance can grant it the lease. A release cannot undo that grant: it follows the response and can fail.
/// </item>
/// </list>
/// </remarks>
internal static class WaiterStateMachine
{
    internal const WaiterState Initial = WaiterState.Joining;

    /// <param name="event">The outcome of its operation.</param>
    /// <param name="isRetryable">Whether the request has an idempotency key and the client may still retry it.</param>
    /// <exception cref="UnreachableException">The operation of <paramref name="state"/> cannot produce the event.</exception>
    internal static WaiterTransition Next(WaiterState state, WaiterEvent @event, bool isRetryable) =>
        (state, @event) switch
        {
            (WaiterState.Joining, WaiterEvent.Granted) => new(WaiterState.Delivering),
            (WaiterState.Joining, WaiterEvent.Enqueued) => new(WaiterState.Queued, Action: WaiterBackgroundAction.TrackHolders),
            (WaiterState.Joining, WaiterEvent.Undecided) => new(WaiterState.Joining),
            (WaiterState.Joining, WaiterEvent.Rejected) => new(WaiterState.Done, WaiterResponse.Rejected),
            (WaiterState.Joining, WaiterEvent.TooManyWaiters) => new(WaiterState.Done, WaiterResponse.TooManyWaiters),
            (WaiterState.Joining, WaiterEvent.NotApplied) => new(WaiterState.Done, WaiterResponse.Failure),
            (WaiterState.Joining, WaiterEvent.Dropped) => CleanUp(WaiterResponse.Dropped, isRetryable),

            (WaiterState.Queued, WaiterEvent.Granted) => new(WaiterState.Delivering),
            (WaiterState.Queued, WaiterEvent.TimedOut) => new(WaiterState.LeavingAfterTimeout),
            (WaiterState.Queued, WaiterEvent.Dropped) => CleanUp(WaiterResponse.Dropped, isRetryable),
            (WaiterState.Queued, WaiterEvent.Draining) => new(WaiterState.PausingForDrain),
            (WaiterState.Queued, WaiterEvent.LivenessChanged) => new(WaiterState.Queued, Action: WaiterBackgroundAction.PublishLiveness),
            (WaiterState.Queued, WaiterEvent.ResyncRequested) => new(WaiterState.Queued, Action: WaiterBackgroundAction.Resynchronize),
            (WaiterState.Queued, WaiterEvent.CheckDue) => new(WaiterState.Queued, Action: WaiterBackgroundAction.CheckDocument),

            // A grant that commits before the withdrawal wins, although the wait has timed out.
            (WaiterState.LeavingAfterTimeout, WaiterEvent.Granted) => new(WaiterState.Delivering),
            (WaiterState.LeavingAfterTimeout, WaiterEvent.Completed) => new(WaiterState.Done, WaiterResponse.Rejected),
            (WaiterState.LeavingAfterTimeout, WaiterEvent.Dropped) => CleanUp(WaiterResponse.Dropped, isRetryable),

            (WaiterState.PausingForDrain, WaiterEvent.Granted) => new(WaiterState.Delivering),
            (WaiterState.PausingForDrain, WaiterEvent.Completed) when isRetryable => new(
                WaiterState.AwaitingRetry,
                WaiterResponse.Draining
            ),
            (WaiterState.PausingForDrain, WaiterEvent.Completed) => new(WaiterState.CleaningUpAbandoned, WaiterResponse.Draining),

            (WaiterState.Delivering, WaiterEvent.Completed) => new(WaiterState.Done, WaiterResponse.Granted),

            // Before the response, the waiter may still be listed, or hold the lease.
            (_, WaiterEvent.Failed) when IsBeforeResponse(state) => Interrupt(WaiterResponse.OutcomeUnknown, isRetryable),
            (_, WaiterEvent.Disconnected) when IsBeforeResponse(state) => Interrupt(WaiterResponse.Cancelled, isRetryable),

            (WaiterState.PausingForRetry, WaiterEvent.Completed) => new(WaiterState.AwaitingRetry),

            // Dropped is the expected outcome here: the retry has arrived and has taken over this waiter's position.
            (WaiterState.AwaitingRetry, WaiterEvent.Dropped or WaiterEvent.Granted or WaiterEvent.TimedOut) => new(
                WaiterState.CleaningUpRetryable
            ),
            (WaiterState.AwaitingRetry, WaiterEvent.Stopping) => new(WaiterState.Done),
            (WaiterState.AwaitingRetry, WaiterEvent.ResyncRequested) => new(
                WaiterState.AwaitingRetry,
                Action: WaiterBackgroundAction.Resynchronize
            ),

            (WaiterState.CleaningUpRetryable or WaiterState.CleaningUpAbandoned, WaiterEvent.Completed) => new(WaiterState.Done),

            _ => throw new UnreachableException(
                $"Internal error: a waiter in state {state} received the event {@event}. Please report this bug."
            ),
        };

    private static bool IsBeforeResponse(WaiterState state) => state <= WaiterState.Delivering;

    private static WaiterTransition CleanUp(WaiterResponse response, bool isRetryable) =>
        new(isRetryable ? WaiterState.CleaningUpRetryable : WaiterState.CleaningUpAbandoned, response);

    /// <summary>A client that gets no definite response retries, so a retryable request keeps its position.</summary>
    private static WaiterTransition Interrupt(WaiterResponse response, bool isRetryable) =>
        new(isRetryable ? WaiterState.PausingForRetry : WaiterState.CleaningUpAbandoned, response);
}

/// <summary>The next state, and the actions to execute on entering it.</summary>
internal readonly record struct WaiterTransition(
    WaiterState State,
    WaiterResponse Response = WaiterResponse.None,
    WaiterBackgroundAction Action = WaiterBackgroundAction.None
);

/// <summary>
/// The operation that an acquire request is carrying out. The states up to <see cref="Delivering"/> precede the response.
/// </summary>
internal enum WaiterState
{
    /// <summary>Writing: takes the lease if it is free, and otherwise joins the waiters if the client is willing to wait.</summary>
    Joining,

    /// <summary>Waiting for the grant.</summary>
    Queued,

    /// <summary>Writing: removes the waiter because the wait has timed out.</summary>
    LeavingAfterTimeout,

    /// <summary>Writing: pauses the waiter during a drain, so that it cannot be granted a lease after a 503 response.</summary>
    PausingForDrain,

    /// <summary>Preparing the response for a granted lease, which includes a renewal if the grant is old.</summary>
    Delivering,

    /// <summary>
    /// Writing: pauses the waiter of a client that got no definite response, so that it is skipped but keeps its position for a retry.
    /// </summary>
    PausingForRetry,

    /// <summary>Waiting up to 10 s for a retry with the same idempotency key, by a client that may not have got a response.</summary>
    AwaitingRetry,

    /// <summary>Writing: removes the waiter, but keeps a granted lease, because a retry may return it.</summary>
    CleaningUpRetryable,

    /// <summary>Writing: removes the waiter, and releases a granted lease, because no retry can claim either.</summary>
    CleaningUpAbandoned,

    Done,
}

/// <summary>The outcome of the operation of a <see cref="WaiterState"/>.</summary>
internal enum WaiterEvent
{
    /// <summary>This or another instance has granted the lease.</summary>
    Granted,

    /// <summary>The request has joined the waiters.</summary>
    Enqueued,

    /// <summary>The resource is not available and the client does not wait, or the semaphore can never satisfy the request.</summary>
    Rejected,

    /// <summary>The waiters have reached <see cref="LeaseDocument.MaxWaiters"/> or <see cref="LeaseDocument.MaxBytes"/>.</summary>
    TooManyWaiters,

    /// <summary>
    /// The request is still undecided and must be tried again: its write timed out behind concurrent writers, or earlier waiters used up
    /// the grants that one write allows.
    /// </summary>
    Undecided,

    /// <summary>The write has committed, or turned out to be unnecessary.</summary>
    Completed,

    /// <summary>The first write failed and certainly had no effect.</summary>
    NotApplied,

    /// <summary>The operation failed. The waiter may still be listed, or hold the lease.</summary>
    Failed,

    /// <summary>
    /// Another write removed the waiter: a retry with the same key replaced it, its instance was considered dead, or the
    /// semaphore shrank. A lease that is granted and then force-released before this instance reads the document looks the same.
    /// </summary>
    Dropped,

    /// <summary>The client's wait time, or the time allowed for a retry, has elapsed.</summary>
    TimedOut,

    /// <summary>The client has closed its connection.</summary>
    Disconnected,

    /// <summary>This instance is shutting down, or has been unready for some seconds.</summary>
    Draining,

    /// <summary>This instance is shutting down.</summary>
    Stopping,

    /// <summary>The client's host has stopped responding, or responds again. See <see cref="CallerLiveness"/>.</summary>
    LivenessChanged,

    /// <summary>The waiter may have missed a change, for example during a reconnect, and must read its document again.</summary>
    ResyncRequested,

    /// <summary>The periodic check of the document is due.</summary>
    CheckDue,
}

/// <summary>The response to send to the client.</summary>
internal enum WaiterResponse
{
    None,
    Granted,
    Rejected,
    Dropped,
    TooManyWaiters,
    Draining,
    Cancelled,

    /// <summary>The exception of the failed operation.</summary>
    Failure,

    /// <summary>Like <see cref="Failure"/>, but "not applied" (503) becomes "unknown" (504).</summary>
    OutcomeUnknown,
}

/// <summary>Work to start in the background. It is idempotent, and affects the state machine only through notifications.</summary>
internal enum WaiterBackgroundAction
{
    None,

    /// <summary>Tracks the expiry of the holders that block the waiter, in case the instance that granted their leases dies.</summary>
    TrackHolders,

    /// <summary>Reads the document again, tracks its holders, and makes any grant that a dead instance left undone.</summary>
    CheckDocument,

    /// <summary>Stores whether the waiter is paused, so that other instances skip it or stop skipping it.</summary>
    PublishLiveness,

    /// <summary>
    /// Reads the document for missed notifications, and points the waiter to the ephemeral znode of the instance's current session.
    /// </summary>
    Resynchronize,
}
