using System.Diagnostics;
using LockService.Recipes.Store;

namespace LockService.Recipes.Leases;

/// <summary>One attempt to get a lease, from its arrival to the grant or the refusal.</summary>
/// <remarks>
/// 1. One write puts the caller into the queue of each resource, and grants the lease at once if its turn has come. A caller that does not wait is not put there.
/// 2. Whoever ends the lease before it grants the next one in the same write; the caller hears of it (<see cref="WaitingCaller"/>). One that waits for several resources
/// is called, and takes all of them as soon as it is called everywhere.
/// 3. When its time is over it leaves. If it was granted the lease by then, it has it.
/// <para>A caller whose connection breaks, or whose instance shuts down, leaves at once. If it has a key, its place is kept for a moment: who asks again under that key takes it.</para>
/// </remarks>
/// <param name="services">Those of all leases.</param>
/// <param name="request">What is asked for.</param>
/// <param name="arrived">When the request came, as a timestamp of the clock.</param>
internal sealed class Acquisition(LeaseServices services, LeaseRequest request, long arrived)
{
    /// <summary>How long a place is kept for a caller that may ask again.</summary>
    internal static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(10);

    /// <summary>Leases that are older by more than this when their callers hear of them are renewed first.</summary>
    private static readonly TimeSpan s_tolerated = TimeSpan.FromSeconds(1);

    /// <summary>When one who waits looks at the holders, and how often after that.</summary>
    private static readonly TimeSpan s_firstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(10);

    private readonly AcquireOptions _options = request.Options;
    private readonly Admission _admission = new(services, request);

    /// <summary>Whether the caller has waited in a queue, because it was not free.</summary>
    internal bool HasQueued { get; private set; }

    private TimeSpan Left =>
        _options.Wait - services.Clock.GetElapsedTime(arrived) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;

    internal async Task<AcquireResult> RunAsync(CancellationToken cancellation)
    {
        using WaiterSeats.Seats? seats = _options.Wait > TimeSpan.Zero ? services.Seats.Take(request.Resources.Count) : null;
        var caller = new WaitingCaller(request, arrived);
        services.Callers.Add(caller);
        bool isTold = false;
        try
        {
            await EnterAsync(caller, cancellation).ConfigureAwait(false);
            if (_admission.Status == WaiterStatus.Holder && caller.Lease is null)
            {
                // Another instance has granted the lease, and that was seen before it was heard.
                services.Grants.Tell(caller, _admission.Seen[0]);
            }

            if (_admission.Status == WaiterStatus.InQueue)
            {
                HasQueued = true;
                await WaitAsync(caller, cancellation).ConfigureAwait(false);
            }

            if (caller.Lease is not { } lease)
            {
                return _admission.Status == WaiterStatus.Conflict
                    ? new AcquireResult.ConversionConflict()
                    : await new Refusal(services, request, _admission.Seen)
                    {
                        HasWaited = HasQueued,
                        IsDropped = _admission.Status == WaiterStatus.Dropped,
                    }
                        .DescribeAsync(cancellation)
                        .ConfigureAwait(false);
            }

            LockGrant grant = await ConcludeAsync(lease, cancellation).ConfigureAwait(false);
            isTold = true;
            return new AcquireResult.Granted(grant);
        }
        catch (StoreUnavailableException e)
            when (request.Record is not null
                && (
                    caller.Lease is not null
                    || (caller.IsQueued && _admission.Status is not (WaiterStatus.Out or WaiterStatus.Dropped or WaiterStatus.Conflict))
                )
            )
        {
            // A lease under a key is not given back.
            throw new EffectUnknownException("The lease may have been granted.", e);
        }
        finally
        {
            // One that was taken out of one queue may still stand in others.
            if (isTold || (caller.Lease is null && _admission.Status is WaiterStatus.Out or WaiterStatus.Conflict))
            {
                services.Callers.Remove(caller);
            }
            else
            {
                bool isCutShort =
                    cancellation.IsCancellationRequested
                    || (services.Draining.IsCancellationRequested && _admission.Status != WaiterStatus.Dropped);
                services.Calls.Run(() =>
                    LeaveAsync(caller, mayReturn: isCutShort && (_admission.Status != WaiterStatus.Full || caller.IsQueued))
                );
            }
        }
    }

    /// <summary>Steps into the queues, or is granted the lease at once.</summary>
    private async Task EnterAsync(WaitingCaller caller, CancellationToken cancellation)
    {
        bool mayWait = _options.Wait > TimeSpan.Zero;
        string place = mayWait ? await services.Presence.OwnAsync(services.Lanes.NewDeadline()).ConfigureAwait(false) : "";
        int heard = services.Grants.Begun;
        try
        {
            do
            {
                cancellation.ThrowIfCancellationRequested();
                Task news = caller.Changed;
                if (caller.Overflow is not null)
                {
                    // The session may be another one by now, and those who are taken along get this place, too.
                    place = await services.Presence.OwnAsync(services.Lanes.NewDeadline()).ConfigureAwait(false);
                }

                await AskAsync(caller, place, mayWait).ConfigureAwait(false);
                if (_admission.Status == WaiterStatus.InQueue)
                {
                    services.Overflow.Admit(_admission.Followers);
                }
                else if (_admission.Status == WaiterStatus.Full)
                {
                    await WaitForRoomAsync(caller, news, cancellation).ConfigureAwait(false);
                }
            } while (
                _admission.Status == WaiterStatus.Open
                || (_admission.Status == WaiterStatus.Full && !caller.IsQueued && Left > TimeSpan.Zero)
            );
        }
        finally
        {
            services.Overflow.Remove(caller);
        }

        if (_admission.Status == WaiterStatus.Full)
        {
            _admission.Status = WaiterStatus.InQueue;
            if (!caller.IsQueued)
            {
                // Its time is over; but somebody may have taken it along at the last moment.
                return;
            }
        }

        caller.IsQueued = true;
        if (heard != services.Grants.Begun && _admission.Status == WaiterStatus.InQueue)
        {
            await services.Grants.LookAsync(caller, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Asks for the lease. Once the instance drains, a caller that would wait is not kept for long: then nobody cares for the outcome but <see cref="LeaveAsync"/>.</summary>
    private async Task AskAsync(WaitingCaller caller, string place, bool mayWait)
    {
        try
        {
            Task change = services.ChangeAsync(
                request.Resources,
                queues => _admission.Decide(caller, queues, place),
                services.Lanes.NewDeadline(),
                isPatient: mayWait
            );
            // Who comes later may be served at once.
            await (
                mayWait && !services.Drained.IsCancellationRequested ? change.MayBeAbandoned().WaitAsync(services.Drained) : change
            ).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (services.Drained.IsCancellationRequested)
        {
            throw request.Record is null ? new DrainingException() : ParkedWaiters.Unsettled(e);
        }
        catch (StoreUnavailableException e) when (e.IsOvertaken && Left > TimeSpan.Zero)
        {
            _admission.Status = WaiterStatus.Open;
        }
        catch (CoordinationException e) when (e is not EffectUnknownException && caller.Overflow is null && !caller.IsQueued)
        {
            // Nobody can have taken it along into the queue.
            _admission.Status = WaiterStatus.Out;
            throw;
        }
    }

    private async Task WaitForRoomAsync(WaitingCaller caller, Task news, CancellationToken cancellation)
    {
        HasQueued = true;
        using Activity? activity = Tracing.Start("wait for room");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, services.Draining);
        await services.Overflow.WaitAsync(_admission.FullPath, caller, news, Left, services.Clock, stop.Token).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        if (services.Draining.IsCancellationRequested)
        {
            throw new DrainingException();
        }
    }

    private async Task WaitAsync(WaitingCaller caller, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, services.Draining);
        using Activity? activity = Tracing.Start("wait for holder");
        void Show() => services.Calls.Run(() => ShowAsync(caller));
        if (_options.Liveness is { } liveness)
        {
            liveness.Changed += Show;
            if (caller.IsPaused != caller.HasEnteredPaused)
            {
                Show();
            }
        }

        try
        {
            _ = ObserveAsync(caller, isSettled: false);
            for (TimeSpan pause = s_firstPause; ; pause = s_pause)
            {
                Task news = caller.Changed;
                if (await HasEndedAsync(caller, cancellation).ConfigureAwait(false))
                {
                    return;
                }

                TimeSpan most = Left < pause ? Left : pause;
                await news.WaitAsync(TimeSpan.FromMilliseconds(Math.Ceiling(most.TotalMilliseconds)), services.Clock, stop.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellation.ThrowIfCancellationRequested();
                if (
                    services.Draining.IsCancellationRequested
                    && caller.Lease is null
                    && !await services.Parked.HasLeaseAtLastAsync(caller).ConfigureAwait(false)
                )
                {
                    throw new DrainingException();
                }

                if (!news.IsCompleted)
                {
                    _ = ObserveAsync(caller, isSettled: true);
                }
            }
        }
        finally
        {
            if (_options.Liveness is { } silent)
            {
                silent.Changed -= Show;
            }
        }
    }

    /// <summary>Looks at what the caller has heard, and takes the lease if it is called.</summary>
    private async Task<bool> HasEndedAsync(WaitingCaller caller, CancellationToken cancellation)
    {
        if (caller.Lease is not null)
        {
            return true;
        }

        if (caller.IsDropped)
        {
            _admission.Status = WaiterStatus.Dropped;
            _admission.Seen = await ReadAsync(cancellation).ConfigureAwait(false);
            return true;
        }

        if (caller.IsCalled)
        {
            caller.IsCalled = false;
            await (request.Conversion?.LookAsync(services.Lanes.NewDeadline()) ?? Task.CompletedTask).ConfigureAwait(false);
            // It may have to step in once more, where it was taken for one of a dead instance.
            string place = await services.Presence.OwnAsync(services.Lanes.NewDeadline()).ConfigureAwait(false);
            await services
                .ChangeAsync(request.Resources, queues => _admission.Decide(caller, queues, place), services.Lanes.NewDeadline())
                .ConfigureAwait(false);
            return caller.Lease is not null;
        }

        if (Left > TimeSpan.Zero)
        {
            return false;
        }

        await LeaveInTimeAsync(caller).ConfigureAwait(false);
        return true;
    }

    private Task<LeaseQueue[]> ReadAsync(CancellationToken cancellation) =>
        Task.WhenAll(request.Resources.Select(one => services.Of(one.Kind).ReadAsync(one.Name, cancellation)));

    /// <summary>
    /// Has the leases timed for which the caller waits: the instance that has granted them may be gone. One of those who wait for a resource does that for all.
    /// </summary>
    private async Task ObserveAsync(WaitingCaller caller, bool isSettled)
    {
        LeaseResource[] resources = [.. request.Resources.Where(one => services.Callers.IsLooking(caller, one))];
        try
        {
            LeaseQueue[] queues =
                isSettled && resources.Length > 0 ? await ReadAsync(CancellationToken.None).ConfigureAwait(false) : _admission.Seen;
            foreach (
                (LeaseResource resource, LeaseQueue queue) in request.Resources.Zip(queues).Where(one => resources.Contains(one.First))
            )
            {
                if (isSettled && !ReferenceEquals(queue.Advance(), queue))
                {
                    // Whoever was to grant the next leases is gone.
                    await services.Of(resource.Kind).ReviveAsync(resource.Name, services.Lanes.NewDeadline()).ConfigureAwait(false);
                }

                await new LeaseReader(services)
                    .ObserveAsync(
                        queue.Holders.Take(LeaseQueue.MaxGrants).Select(one => resource.Child(one.Node)),
                        isSettled,
                        CancellationToken.None
                    )
                    .ConfigureAwait(false);
            }
        }
        catch (CoordinationException)
        {
            // It waits on, and looks again.
        }
    }

    /// <summary>The time is over: leaves the queues, unless the lease was granted meanwhile.</summary>
    private async Task LeaveInTimeAsync(WaitingCaller caller)
    {
        LeaseQueue[] before = [];
        await services
            .ChangeAsync(
                request.Resources,
                queues =>
                {
                    before = queues;
                    _admission.Seen = Array.TrueForAll(queues, queue => queue.HolderOf(request.Node) is not null)
                        ? queues
                        : _admission.Without(queues);
                    return _admission.Seen;
                },
                services.Lanes.NewDeadline()
            )
            .ConfigureAwait(false);
        bool isHolder = before[0].HolderOf(request.Node) is not null;
        _admission.Status =
            isHolder || !caller.IsQueued || Array.TrueForAll(before, queue => queue.Waiters.Any(one => one.Node == request.Node))
                ? WaiterStatus.Out
                : WaiterStatus.Dropped;
        if (isHolder)
        {
            services.Grants.Tell(caller, before[0]);
        }
    }

    /// <summary>The caller has gone: it leaves the queues, and gives back what was granted. One that may come again keeps what it has for a while.</summary>
    private async Task LeaveAsync(WaitingCaller caller, bool mayReturn)
    {
        bool mayRepeat = request.Record is not null && _options.IsAnswered?.Invoke() != true;
        bool isKept = mayReturn && mayRepeat && caller.Lease is null;
        caller.IsAway |= isKept;
        if (isKept && !services.Draining.IsCancellationRequested)
        {
            await ShowAsync(caller).ConfigureAwait(false);
            // A lease that was granted as the caller left has to be timed from now on: nobody else does that.
            var over = Task.Delay(KeptFor, services.Clock, services.Draining);
            for (Task news = caller.Changed; caller.Lease is null && !over.IsCompleted; news = caller.Changed)
            {
                await Task.WhenAny(news, over).ConfigureAwait(false);
            }
        }

        bool isParked = isKept && services.Draining.IsCancellationRequested;
        // A lease under a key is kept: the caller may ask again, and is told of it.
        await services
            .ChangeAsync(
                request.Resources,
                queues =>
                    [
                        .. queues.Select(
                            (queue, i) =>
                            {
                                LeaseQueue left = mayRepeat ? queue : queue.End(new Ending(request.Node) { IsSecondary = i > 0 });
                                left = isParked ? ParkedWaiters.Park(left, request.Node) : left.Leave(request.Node);
                                return ReferenceEquals(left, queue) ? queue : left.Advance();
                            }
                        ),
                    ],
                services.Lanes.NewDeadline()
            )
            .ConfigureAwait(false);
        services.Callers.Remove(caller);
        if (mayRepeat && caller.Lease is { } kept)
        {
            Observe(kept);
        }
    }

    /// <summary>Lets the other instances see whether the caller is to be granted anything.</summary>
    private Task ShowAsync(WaitingCaller caller) =>
        services.ChangeAsync(
            request.Resources,
            queues =>
                [
                    .. queues.Select(queue =>
                        queue.Waiters.Any(one => one.Node == request.Node) ? queue.Pause(request.Node, caller.IsPaused).Advance() : queue
                    ),
                ],
            services.Lanes.NewDeadline()
        );

    /// <summary>Tells the caller of its lease. One that began long ago is renewed first, so that there is time to use it.</summary>
    private async Task<LockGrant> ConcludeAsync(WaitingCaller.Granted lease, CancellationToken cancellation)
    {
        Observe(lease);
        request.Record?.Made(lease.Held.Token);
        cancellation.ThrowIfCancellationRequested();
        LeaseRecord record = lease.Held.Record;
        // Less than its TTL is left of a lease that was converted when it had been held nearly as long as it may.
        var ttl = TimeSpan.FromMilliseconds(record.TtlMs + Math.Min(record.GraceMs, 0));
        TimeSpan age = services.Clock.GetElapsedTime(lease.SentAt);
        if (age > s_tolerated || age > ttl / 4)
        {
            var terms = new RenewTerms(ttl, MayShorten: false, services.Clock.GetElapsedTime(arrived));
            return await new Renewal(services, request.Lease, terms, record: null)
                .RunAsync(services.Lanes.NewDeadline(), cancellation)
                .ConfigureAwait(false)
                ?? throw new StoreUnavailableException("The lease was granted too late to be of use, and has ended.");
        }

        return request.Lease.ToGrant(
            record,
            lease.Held.Token,
            ttl,
            services.Clock.GetElapsedTime(arrived, lease.SentAt),
            services.Clock.GetUtcNow() + ttl - age
        );
    }

    private void Observe(WaitingCaller.Granted lease)
    {
        string path = request.Lease.Path;
        // Its age counts from now on: SentAt tells how old it is at most, and may be as early as the caller's arrival.
        services.Leases.Observe(
            path,
            0,
            lease.Held.Record.Lease,
            services.Expiry,
            lease.Held,
            sharedBy: [.. lease.Held.Record.NodesOf(path).Skip(1)]
        );
    }
}
