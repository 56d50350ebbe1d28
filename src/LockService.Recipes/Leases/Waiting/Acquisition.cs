using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Instances;
using LockService.Store.Requests;
using LockService.Store.Telemetry;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>
/// Drives one acquire request from its arrival to its response and the cleanup after it. It executes the operation of the current
/// <see cref="WaiterState"/>, passes the outcome to the <see cref="WaiterStateMachine"/>, and repeats.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>One write grants the lease if the resource is free, and otherwise adds the request to its waiters.</item>
/// <item>The write that ends the previous lease also grants this one, on whichever instance that write happens.</item>
/// <item>When the wait times out, the client disconnects or the instance drains, another write removes the waiter.</item>
/// </list>
/// Threading: a single asynchronous flow owns this object, first the request and then its background cleanup. Other threads only post to
/// the <see cref="LocalWaiter"/>.
/// </remarks>
internal sealed class Acquisition(
    LeaseRequest request,
    LeaseStore leaseStore,
    LocalWaiters localWaiters,
    BlockerTracker blockers,
    RemoteGrantWatcher grantWatcher,
    Rejection rejection,
    Renewer renewer,
    LeaseTable leaseTable,
    CommitPipelines pipelines,
    InstanceLiveness instanceLiveness,
    BackgroundCleanups cleanups,
    InstanceLifetime lifetime,
    TimeProvider clock
)
{
    /// <summary>A lease that may be older than this is renewed before it is delivered.</summary>
    private static readonly TimeSpan s_maxGrantAge = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_firstCheckDelay = TimeSpan.FromSeconds(1);

    private readonly LocalWaiter _waiter = new(request, pipelines.SendTimes, clock);
    private WaiterState _state = WaiterStateMachine.Initial;

    /// <summary>The document that last kept the request from its lease. A rejection describes it.</summary>
    private LeaseDocument _blocking = LeaseDocument.Empty;
    private Deadline _nextCheck;
    private Deadline? _retryWindowEnd;
    private ExceptionDispatchInfo? _failure;

    /// <summary>Whether the request has had to wait.</summary>
    internal bool HasQueued { get; private set; }

    /// <summary>The znodes of the holders that last kept the request from its lease.</summary>
    internal IEnumerable<string> Blockers => request.Resource.HolderPaths(_blocking);

    private bool HasLease => _waiter.Lease is not null;

    /// <summary>Runs the request until its response is known.</summary>
    /// <param name="cancellationToken">Signals that the client has disconnected.</param>
    /// <exception cref="TooManyWaitersException">This instance or the resource has reached its limit of waiters.</exception>
    internal async Task<AcquireResult> RunAsync(CancellationToken cancellationToken)
    {
        using WaiterLimit.Reservation? reservation = ReserveWaiterCapacity();
        localWaiters.Add(_waiter);
        CallerLiveness? liveness = request.MayWait ? request.Options.Liveness : null;
        liveness?.Changed += OnLivenessChanged;
        if (liveness is { IsSuspected: true })
        {
            OnLivenessChanged();
        }

        try
        {
            while (true)
            {
                StepResult step = await TryExecuteAsync(cancellationToken);
                WaiterResponse response = Apply(step.Event);
                if (response != WaiterResponse.None)
                {
                    return await RespondAsync(response, step.Grant, cancellationToken);
                }
            }
        }
        finally
        {
            liveness?.Changed -= OnLivenessChanged;
            if (_state == WaiterState.Done)
            {
                localWaiters.Remove(_waiter);
            }
            else
            {
                cleanups.Run(CleanUpAsync, onAbandoned: () => localWaiters.Remove(_waiter));
            }
        }
    }

    private WaiterLimit.Reservation? ReserveWaiterCapacity()
    {
        if (!request.MayWait)
        {
            return null;
        }

        return localWaiters.Limit.Reserve();
    }

    /// <summary>
    /// Runs the states that follow the response, such as removing the waiter, in the background. If a write fails, the background runner
    /// calls this method again, and it resumes in the same state.
    /// </summary>
    private async Task CleanUpAsync()
    {
        while (_state != WaiterState.Done)
        {
            StepResult step = await ExecuteAsync(CancellationToken.None);
            WaiterResponse response = Apply(step.Event);
            Invariant.Check(response == WaiterResponse.None, "A request has only one response.");
        }

        localWaiters.Remove(_waiter);
    }

    /// <summary>
    /// Applies an event to the state machine, starts the transition's background task, and returns the response to send, if any. This is
    /// the only place where the state changes.
    /// </summary>
    private WaiterResponse Apply(WaiterEvent @event)
    {
        bool isRetryable = request.Record is not null && request.Options.IsAnswered?.Invoke() != true;
        WaiterTransition next = WaiterStateMachine.Next(_state, @event, isRetryable);
        _state = next.State;
        switch (next.Task)
        {
            case WaiterTask.TrackHolders:
                HasQueued = true;
                _nextCheck = Deadline.After(s_firstCheckDelay, clock);
                blockers.TrackHoldersInBackground(_waiter, _blocking);
                break;
            case WaiterTask.CheckDocument:
                _nextCheck = Deadline.After(BlockerTracker.CheckInterval, clock);
                blockers.TrackHoldersInBackground(_waiter, known: null);
                break;
            case WaiterTask.PublishLiveness:
                cleanups.Run(PublishPauseAsync);
                break;
            case WaiterTask.Resynchronize:
                grantWatcher.ResynchronizeInBackground(_waiter);
                break;
        }

        if (_state == WaiterState.Queued)
        {
            // Each waiter has seen another version of the document, so keeping them would take memory quadratic in the number of waiters.
            _blocking = LeaseDocument.Empty;
        }

        return next.Response;
    }

    /// <summary>Executes the current state, and turns an exception into an event so that every path reaches the cleanup.</summary>
    private async Task<StepResult> TryExecuteAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await ExecuteAsync(cancellationToken);
        }
        catch (Exception e)
        {
            _failure = ExceptionDispatchInfo.Capture(e);
            return new(cancellationToken.IsCancellationRequested ? WaiterEvent.Disconnected : WaiterEvent.Failed);
        }
    }

    private async Task<StepResult> ExecuteAsync(CancellationToken cancellationToken)
    {
        switch (_state)
        {
            case WaiterState.Joining:
                return new(await JoinAsync(cancellationToken));
            case WaiterState.Queued:
                return new(await WaitForGrantAsync(cancellationToken));
            case WaiterState.LeavingAfterTimeout:
                return new(await LeaveAfterTimeoutAsync());
            case WaiterState.PausingForDrain:
                return new(await PauseForDrainAsync());
            case WaiterState.Delivering:
                LeaseGrant grant = await DeliverAsync(cancellationToken);
                return new(WaiterEvent.Completed, grant);
            case WaiterState.PausingForRetry:
                return new(await PauseAsync());
            case WaiterState.AwaitingRetry:
                return new(await WaitForRetryAsync());
            case WaiterState.CleaningUpRetryable:
                return new(await CleanUpRetryableAsync());
            case WaiterState.CleaningUpAbandoned:
                return new(await CleanUpAbandonedAsync());
            default:
                throw new UnreachableException($"The state {_state} has no operation.");
        }
    }

    private async Task<AcquireResult> RespondAsync(WaiterResponse response, LeaseGrant? grant, CancellationToken cancellationToken)
    {
        switch (response)
        {
            case WaiterResponse.Granted:
                return new AcquireResult.Granted(grant!);
            case WaiterResponse.Rejected:
                return await rejection.DescribeAsync(request, _blocking, HasQueued, cancellationToken);
            case WaiterResponse.Dropped:
                return await rejection.DescribeDroppedAsync(request, HasQueued, cancellationToken);
            case WaiterResponse.TooManyWaiters:
                throw new TooManyWaitersException(
                    request.Resource.Kind.Name,
                    request.Resource.Name,
                    LeaseDocument.MaxWaiters,
                    LeaseDocument.MaxBytes
                );
            case WaiterResponse.Draining:
                throw new DrainingException();
            case WaiterResponse.Cancelled:
                throw new OperationCanceledException("The client has disconnected.", _failure?.SourceException, cancellationToken);
            case WaiterResponse.OutcomeUnknown
                when _failure!.SourceException is not WrongKindException and (CoordinationException or OperationCanceledException):
                throw new OutcomeUnknownException("The lease may have been granted.", _failure.SourceException);
            default:
                _failure!.Throw();
                throw new UnreachableException();
        }
    }

    private async Task<WaiterEvent> JoinAsync(CancellationToken cancellationToken)
    {
        try
        {
            string session = "";
            if (request.MayWait)
            {
                session = await instanceLiveness.GetOwnIdAsync(pipelines.NewDeadline());
            }

            cancellationToken.ThrowIfCancellationRequested();
            Task<WaiterEvent> admission = AdmitAsync(session, cancellationToken);

            // The write hangs while ZooKeeper is unavailable, and must not hold up a drain. So stop waiting for it one second after the
            // drain began. A request that arrives during the drain awaits its write normally: it may still find
            // the lock free, and abandoning the write would leave its outcome unknown.
            bool mayAbandon = request.MayWait && !lifetime.Draining.IsCancellationRequested;
            if (mayAbandon)
            {
                return await admission.MayBeAbandoned().WaitAsync(lifetime.DrainDeadline);
            }

            return await admission;
        }
        catch (StoreUnavailableException e) when (e.IsOvertaken && request.RemainingWait(clock) > TimeSpan.Zero)
        {
            return WaiterEvent.Contended;
        }
        catch (CoordinationException e) when (e is not OutcomeUnknownException)
        {
            _failure = ExceptionDispatchInfo.Capture(e);
            return WaiterEvent.NotApplied;
        }
    }

    private async Task<WaiterEvent> LeaveAfterTimeoutAsync()
    {
        LeaseChange change = await ChangeAsync(document => Admission.Withdraw(document, request.Node));
        _blocking = change.After;
        RecordGrantIn(change.Before);
        if (HasLease)
        {
            return WaiterEvent.Granted;
        }

        return change.Before.WaiterOf(request.Node) is null ? WaiterEvent.Dropped : WaiterEvent.Completed;
    }

    private async Task<WaiterEvent> PauseForDrainAsync()
    {
        // The time counts from now, because the request may have arrived long after the drain began.
        using var limit = new CancellationTokenSource(InstanceLifetime.DrainTimeout, clock);
        await PauseAsync().MayBeAbandoned().WaitAsync(limit.Token);
        return HasLease ? WaiterEvent.Granted : WaiterEvent.Completed;
    }

    private async Task<WaiterEvent> PauseAsync()
    {
        _waiter.Detach();
        LeaseChange change = await PublishPauseAsync();
        RecordGrantIn(change.Before);
        if (!HasLease && change.After.WaiterOf(request.Node) is null)
        {
            _waiter.Notify(WaiterNotification.Dropped);
        }

        return WaiterEvent.Completed;
    }

    private async Task<WaiterEvent> CleanUpRetryableAsync()
    {
        LeaseChange change = await ChangeAsync(document => document.Leave(request.Node));
        RecordGrantIn(change.Before);
        if (HasLease)
        {
            // The lease stays in place, so that a retry with the same idempotency key can return it. If no retry comes, it must expire. A
            // lease is tracked by its waiter's instance, not by the instance that granted it, so start tracking it here.
            TrackExpiry(_waiter.Lease!);
        }

        return WaiterEvent.Completed;
    }

    private async Task<WaiterEvent> CleanUpAbandonedAsync()
    {
        // A release that is batched with this change must skip the waiter. Otherwise the write would grant the lease and end it again, and
        // reject the requests in between because of a holder that never existed.
        _waiter.Detach();
        await ChangeAsync(document => document.End(new LeaseEnd(request.Node)).Leave(request.Node));
        return WaiterEvent.Completed;
    }

    /// <summary>Stores the current value of <see cref="LocalWaiter.IsPaused"/> in the document.</summary>
    private Task<LeaseChange> PublishPauseAsync() => ChangeAsync(document => document.Pause(request.Node, _waiter.IsPaused));

    private async Task<WaiterEvent> AdmitAsync(string session, CancellationToken withdrawal)
    {
        (WaiterEvent outcome, LeaseChange change) = await leaseStore.ChangeAsync(
            request.Resource,
            document => Admission.Decide(_waiter, document, session),
            pipelines.NewDeadline(),
            mayBeDelayed: request.MayWait,
            withdrawal: withdrawal
        );
        _blocking = change.Before;
        _waiter.Queued = change.After.WaiterOf(request.Node);
        RecordGrantIn(change.After);
        return HasLease ? WaiterEvent.Granted : outcome;
    }

    private Task<LeaseChange> ChangeAsync(Func<LeaseDocument, LeaseDocument> change) =>
        leaseStore.ChangeAsync(request.Resource, change, pipelines.NewDeadline());

    /// <summary>
    /// Posts the lease to the waiter if <paramref name="seen"/> lists it. A document can show a grant by another instance before the watch
    /// event for that grant arrives.
    /// </summary>
    private void RecordGrantIn(LeaseDocument seen)
    {
        if (!HasLease && seen.HolderOf(request.Node) is not null)
        {
            _waiter.NotifyFrom(seen);
        }
    }

    private async Task<WaiterEvent> WaitForGrantAsync(CancellationToken cancellationToken)
    {
        WorkSlot.Release();
        using Activity? activity = Tracing.Start("wait for holder");
        while (true)
        {
            Task changed = _waiter.Changed;
            if (TakeEventWhileQueued(cancellationToken) is { } @event)
            {
                return @event;
            }

            TimeSpan untilCheck = _nextCheck.Remaining(clock);
            TimeSpan untilTimeout = request.RemainingWait(clock);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lifetime.Draining);
            await SleepAsync(changed, untilCheck < untilTimeout ? untilCheck : untilTimeout, stop.Token);
        }
    }

    private async Task<WaiterEvent> WaitForRetryAsync()
    {
        _retryWindowEnd ??= Deadline.After(Waiter.RetryWindow, clock);
        while (true)
        {
            Task changed = _waiter.Changed;
            if (TakeEventWhileAwaitingRetry(_retryWindowEnd.Value) is { } @event)
            {
                return @event;
            }

            await SleepAsync(changed, _retryWindowEnd.Value.Remaining(clock), lifetime.Stopping);
        }
    }

    /// <summary>Returns the most urgent event that is pending, or null.</summary>
    private WaiterEvent? TakeEventWhileQueued(CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return WaiterEvent.Disconnected;
        }

        if (HasLease)
        {
            return WaiterEvent.Granted;
        }

        if (lifetime.Draining.IsCancellationRequested)
        {
            return WaiterEvent.Draining;
        }

        if (_waiter.TryTake(WaiterNotification.LivenessChanged))
        {
            return WaiterEvent.LivenessChanged;
        }

        if (_waiter.IsDropped)
        {
            return WaiterEvent.Dropped;
        }

        if (_waiter.TryTake(WaiterNotification.Reconnected))
        {
            return WaiterEvent.Reconnected;
        }

        if (request.RemainingWait(clock) <= TimeSpan.Zero)
        {
            return WaiterEvent.TimedOut;
        }

        return _nextCheck.HasPassed(clock) ? WaiterEvent.CheckDue : null;
    }

    /// <inheritdoc cref="TakeEventWhileQueued" path="/summary"/>
    private WaiterEvent? TakeEventWhileAwaitingRetry(Deadline retryWindowEnd)
    {
        if (HasLease)
        {
            return WaiterEvent.Granted;
        }

        if (_waiter.IsDropped)
        {
            return WaiterEvent.Dropped;
        }

        if (lifetime.Stopping.IsCancellationRequested)
        {
            return WaiterEvent.Stopping;
        }

        if (_waiter.TryTake(WaiterNotification.Reconnected))
        {
            return WaiterEvent.Reconnected;
        }

        return retryWindowEnd.HasPassed(clock) ? WaiterEvent.TimedOut : null;
    }

    /// <summary>
    /// Waits for the task, the timeout or cancellation, without throwing. Timers round down to whole milliseconds, so the timeout is
    /// rounded up to avoid a busy loop during its last millisecond.
    /// </summary>
    private ConfiguredTaskAwaitable SleepAsync(Task wakeUp, TimeSpan timeout, CancellationToken cancellationToken) =>
        wakeUp
            .WaitAsync(TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(timeout.TotalMilliseconds))), clock, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>
    /// Builds the grant. If the lease may have been granted more than 1 s or a quarter of its TTL ago, it is renewed first, so that the
    /// client has time to use it.
    /// </summary>
    private async Task<LeaseGrant> DeliverAsync(CancellationToken cancellationToken)
    {
        Invariant.Check(_waiter.Lease is not null, "Only the event Granted leads to this state.");
        GrantedLease lease = _waiter.Lease;
        TrackExpiry(lease);
        request.Record?.MarkCreated(lease.Held.Token);
        cancellationToken.ThrowIfCancellationRequested();
        LeaseRecord record = lease.Held.Record;

        TimeSpan ttl = record.Lease;
        TimeSpan age = clock.GetElapsedTime(lease.SentAt);
        if (age > s_maxGrantAge || age > ttl / 4)
        {
            var terms = new RenewTerms(ttl, clock.GetElapsedTime(request.ArrivedAt));
            LeaseGrant? renewed = await renewer.RenewAsync(request.Lease, terms, pipelines.NewDeadline(), cancellationToken);
            return renewed ?? throw new StoreUnavailableException("The lease expired or was force-released before it could be returned.");
        }

        TimeSpan waited = clock.GetElapsedTime(request.ArrivedAt, lease.SentAt);
        return request.Lease.ToGrant(record, lease.Held.Token, ttl, waited, clock.GetUtcNow() + ttl - age);
    }

    /// <summary>
    /// Starts tracking the expiry of the granted lease. The countdown starts now, which is certainly after the grant.
    /// <see cref="GrantedLease.SentAt"/> is before the grant, so counting from there could expire the lease early.
    /// </summary>
    private void TrackExpiry(GrantedLease lease) => leaseTable.Track(request.Lease.Path, 0, lease.Held);

    private void OnLivenessChanged() => _waiter.Notify(WaiterNotification.LivenessChanged);

    /// <summary>The result of a state's operation. Only <see cref="WaiterState.Delivering"/> returns a grant.</summary>
    private readonly record struct StepResult(WaiterEvent Event, LeaseGrant? Grant = null);
}
