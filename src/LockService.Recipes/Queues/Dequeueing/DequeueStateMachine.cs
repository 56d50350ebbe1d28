using System.Diagnostics;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>
/// One <em>round</em> of a <see cref="DequeueLoop"/>, as a pure function from a state and the outcome of its step to the next state. A round
/// ends when a write has leased messages, or when there is nothing to lease. <see cref="DequeueDispatcher"/> does the I/O.
/// </summary>
/// <remarks>
/// <para>
/// Without contention, a round asks for a turn and needs none, finds messages in the <see cref="ReadyWindow"/>, and leases them. The other
/// steps read what the window lacks, wait for a turn or a place (<see cref="LeasingLimiter"/>), and recover from a failed write.
/// </para>
/// <para>
/// A message that was ready before a request arrived must not be passed over because the window lacks it. So the write either checks that
/// no message can have overtaken the window (<see cref="ReadyWindow.AddOrderChecks"/>), which costs no round trip, or follows a synced read
/// that began after the request arrived. Checks alone would starve the consumers of a queue with many priority messages or returns.
/// </para>
/// <para>Invariants, which <c>DequeueStateMachineTests</c> checks for every order of events:</para>
/// <list type="number">
/// <item>
/// No turn is held while waiting for a place, and no place while waiting for a turn. All queues share the places, and other instances wait
/// for the turn.
/// </item>
/// <item>A round that must confirm an empty result ends only after a synced read that began after its requests arrived.</item>
/// <item>Every round ends: each repetition drops a request that has completed, or first fails the requests that are overdue.</item>
/// </list>
/// </remarks>
internal static class DequeueStateMachine
{
    /// <summary>
    /// The number of consecutive failed writes after which a round backs off. If taking turns has not helped by then, the cause is
    /// probably not a competing consumer.
    /// </summary>
    internal const int FailuresBeforeBackoff = 8;

    /// <param name="needed">How fresh the window must be for the round's requests.</param>
    /// <param name="defersTurn">Whether to wait for a turn only once a message has been found.</param>
    internal static DequeueState Start(WindowFreshness needed, bool defersTurn, DequeueConditions now)
    {
        var state = new DequeueState(DequeueStep.WaitForTurn, needed) { DefersTurn = defersTurn };
        return defersTurn ? Read(state, now) : state;
    }

    /// <param name="event">The outcome of its step.</param>
    /// <param name="now">The conditions after that step.</param>
    /// <exception cref="UnreachableException">The step of <paramref name="state"/> cannot produce the event.</exception>
    internal static DequeueState Next(DequeueState state, DequeueEvent @event, DequeueConditions now) =>
        (state.Step, @event) switch
        {
            (DequeueStep.Refresh, DequeueEvent.Completed) => state.At(DequeueStep.Search),
            (DequeueStep.Refresh or DequeueStep.Search, DequeueEvent.NothingReady) => state.At(DequeueStep.Done),
            (DequeueStep.Search, DequeueEvent.WindowReset) => state.At(DequeueStep.FailOverdue),
            (DequeueStep.Search, DequeueEvent.Found) => AfterFinding(state, now),

            (DequeueStep.WaitForTurn, DequeueEvent.Completed) => Resume(state, now),
            (DequeueStep.WaitForTurn or DequeueStep.WaitForPlace, DequeueEvent.Waited) => AfterWait(state, now),
            (DequeueStep.ReloadAfterWait, DequeueEvent.Completed) => Resume(state, now),

            // The write that follows this wait has no turn. Waiting for one would mean giving up the place, and could repeat for ever.
            (DequeueStep.Lease, DequeueEvent.NoPlace) => state.At(DequeueStep.WaitForPlace) with { KeepsTurn = false },
            (DequeueStep.Lease, DequeueEvent.RequestLeft) => Read(state, now),
            (DequeueStep.Lease, _) => AfterWrite(state with { KeepsPlace = false }, @event),

            (DequeueStep.ReloadAfterConflict or DequeueStep.Reset, DequeueEvent.Completed) => Retry(state),
            (DequeueStep.BackOff, DequeueEvent.Completed) => state.At(DequeueStep.WaitForTurn),
            (DequeueStep.ReadQuota, DequeueEvent.Completed) => state.At(DequeueStep.FailOverdue),
            (DequeueStep.ReadQuota, DequeueEvent.OverLimit) => state.At(DequeueStep.FailOverdue) with { IsStoreFull = true },
            (DequeueStep.FailOverdue, DequeueEvent.Completed) => Read(state with { IsRetrying = false }, now),

            _ => throw Unexpected(state, @event),
        };

    /// <summary>Continues with the read that the window needs, if it needs any.</summary>
    private static DequeueState Read(DequeueState state, DequeueConditions now)
    {
        if (!now.HasRequests)
        {
            return state.At(DequeueStep.Done);
        }

        if (now.IsWindowReset || state.Freshness == WindowFreshness.Outdated)
        {
            return state.At(DequeueStep.Refresh) with { Freshness = WindowFreshness.Synced };
        }

        if (state.Freshness < state.Needed)
        {
            return state.At(DequeueStep.Refresh) with { Freshness = state.Needed };
        }

        return state.At(DequeueStep.Search);
    }

    private static DequeueState AfterFinding(DequeueState state, DequeueConditions now)
    {
        if (now.AreOrderChecksFailing && state.Freshness != WindowFreshness.Synced)
        {
            return state.At(DequeueStep.FailOverdue) with { Freshness = WindowFreshness.Outdated };
        }

        // A round waits for a turn once per write, not per read: a load can outlast a turn, so two instances would never write (a livelock).
        if (state.DefersTurn)
        {
            return state.At(DequeueStep.WaitForTurn) with { DefersTurn = false };
        }

        return state.At(DequeueStep.Lease) with
        {
            KeepsPlace = true,
        };
    }

    private static DequeueState AfterWait(DequeueState state, DequeueConditions now)
    {
        // Further requests have joined the round, and the reads so far began before they arrived.
        state = state with { Freshness = WindowFreshness.Cached };
        if (!now.HasRequests || !now.IsContended)
        {
            return Resume(state, now);
        }

        // Other instances are waiting for the turn to end, so a synced read that would follow the reload becomes part of it.
        bool needsSync = state.Needed == WindowFreshness.Synced || now.AreOrderChecksFailing;
        return state.At(DequeueStep.ReloadAfterWait) with { Freshness = needsSync ? WindowFreshness.Synced : WindowFreshness.Cached };
    }

    private static DequeueState Resume(DequeueState state, DequeueConditions now) =>
        state.IsRetrying ? state.At(DequeueStep.FailOverdue) : Read(state, now);

    private static DequeueState AfterWrite(DequeueState state, DequeueEvent @event)
    {
        DequeueState failed = state with { Failures = state.Failures + 1, IsRetrying = true, KeepsTurn = true };
        return @event switch
        {
            DequeueEvent.Leased => state.At(DequeueStep.Done),
            DequeueEvent.OverLimit => state.At(state.IsStoreFull ? DequeueStep.FailOverdue : DequeueStep.ReadQuota),
            DequeueEvent.Overtaken or DequeueEvent.Duplicate => Retry(failed),

            // Another instance has probably leased the messages, so read only the messages again. Any other cause fails the next write too.
            DequeueEvent.Conflict when state.Failures == 0 => failed.At(DequeueStep.ReloadAfterConflict),
            DequeueEvent.Conflict or DequeueEvent.Failed => failed.At(DequeueStep.Reset),
            _ => throw Unexpected(state, @event),
        };
    }

    private static DequeueState Retry(DequeueState state) =>
        state.At(state.Failures >= FailuresBeforeBackoff ? DequeueStep.BackOff : DequeueStep.WaitForTurn);

    private static UnreachableException Unexpected(DequeueState state, DequeueEvent @event) =>
        new($"Internal error: the dequeue step {state.Step} ended with the event {@event}. Please report this bug.");
}
