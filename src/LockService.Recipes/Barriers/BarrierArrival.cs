using LockService.Recipes.Engine.Documents;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Background;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.Recipes.Store.Instances;
using LockService.ZooKeeper;

namespace LockService.Recipes.Barriers;

/// <summary>
/// Drives one arrive request until its generation ends or it leaves the barrier. Invariant: a request is never reported as incomplete if
/// the other participants pass the barrier with it. One asynchronous flow owns each object.
/// </summary>
/// <remarks>
/// The steps of a request:
/// <list type="number">
/// <item>Add the request to the barrier's document. If it completes the generation, the same write opens the barrier.</item>
/// <item>Otherwise wait for the generation's end record, and check that the record lists this request.</item>
/// <item>If the session expires, other instances may have dropped the request. Unless the generation has ended with it, go back to step
/// 1.</item>
/// <item>On timeout, remove the request. If it is no longer listed, check whether the generation ended with it at the last moment.</item>
/// </list>
/// </remarks>
internal sealed class BarrierArrival(
    BarrierStore barriers,
    GenerationOutcomes outcomes,
    CommitPipelines pipelines,
    InstanceLiveness liveness,
    InstanceLifetime lifetime,
    BackgroundCleanups cleanups,
    TimeProvider clock,
    string barrier,
    ArriveOptions options,
    IdempotencyRecord? record
)
{
    /// <summary>The limit on waiting requests per barrier, which bounds the document's size. It allows one retry per participant.</summary>
    private const int MaxCallers = 2 * BarrierRecipe.MaxParties;

    /// <summary>The pause before retrying after ZooKeeper did not respond.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    private readonly string _id = RandomSource.Hex(16);
    private readonly DeferredRecord? _deferred = record?.Defer();
    private readonly long _arrived = clock.GetTimestamp();

    /// <summary>The instance znodes that this request has found to exist. Those found missing are in the set below.</summary>
    private readonly HashSet<string> _livePlaces = [];
    private readonly HashSet<string> _deadPlaces = [];

    /// <summary>The id of the generation that the request has joined; null before it has joined one.</summary>
    private string? _generation;

    /// <summary>The remaining wait. Never negative, because timers reject negative values and treat -1 ms as infinite.</summary>
    private TimeSpan Left => options.Wait - clock.GetElapsedTime(_arrived) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;

    internal async Task<ArriveResult> RunAsync(Deadline deadline, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                try
                {
                    if (await AttendAsync(deadline, cancellationToken) is { } result)
                    {
                        return result;
                    }
                }
                catch (CoordinationException e) when (_generation is not null && e is StoreUnavailableException or EffectUnknownException)
                {
                    // A waiting request outlasts an outage. Arriving again is idempotent.
                    ThrowIfTimedOut();
                    await Task.Delay(s_pause, clock, cancellationToken);
                }

                deadline = pipelines.NewDeadline();
            }
        }
        catch (TimeoutException)
        {
            return await LeaveAsync();
        }
        catch (DrainingException)
        {
            return await LeaveAsync() is ArriveResult.Through through ? through : throw new DrainingException();
        }
        catch (Exception e) when (e is OperationCanceledException or EffectUnknownException || _generation is not null)
        {
            LeaveInBackground();
            throw;
        }
    }

    /// <summary>Steps 1 and 2.</summary>
    /// <returns>Null if the request must arrive again.</returns>
    private async Task<ArriveResult?> AttendAsync(Deadline deadline, CancellationToken cancellationToken)
    {
        (ZooKeeperClient client, BarrierStep step, long zxid) = await ArriveAsync(deadline, cancellationToken);
        if (record is { Rejection: not ErrorCode.Ok })
        {
            return new ArriveResult.Recorded();
        }

        switch (step.State)
        {
            case ParticipantState.Through:
                return ResultOf(new GenerationEnd(step.Seen!, zxid));
            case ParticipantState.Missing:
                return await MissingAsync(step.Seen!);
            case ParticipantState.OtherParties:
                return new ArriveResult.OtherParties(step.Seen!.Parties);
            case ParticipantState.NameTaken:
                throw new NameTakenException(options.Participant, barrier);
            case ParticipantState.KeyTaken:
                throw new IdempotencyMismatchException();
            case ParticipantState.Repeated:
                throw new IdempotencyInProgressException();
            case ParticipantState.Crowded:
                throw new TooManyWaitersException(MaxCallers);
            case ParticipantState.Waiting:
                _generation = step.Generation;
                break;
        }

        bool isOver = step.State == ParticipantState.Over;
        GenerationEnd? ending = isOver
            ? await outcomes.FindAsync(barrier, _generation!, deadline)
            : await WaitAsync(client, cancellationToken);
        if (ending is not null && ending.BarrierDocument.Has(_id))
        {
            return ResultOf(ending);
        }

        // If the generation ended without this request, the request was dropped as dead and must join the next generation. If only the
        // session expired, it stays in its generation.
        _generation = isOver || ending is not null ? null : _generation;
        return null;
    }

    /// <summary>Adds the request to the barrier's document, or confirms that it is still listed.</summary>
    private async Task<(ZooKeeperClient Client, BarrierStep Step, long Zxid)> ArriveAsync(
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        _livePlaces.Clear();
        await outcomes.PrepareAsync(barrier, deadline);
        (ZooKeeperClient client, string place) = await liveness.RegisterAndRefreshAsync(deadline);
        _livePlaces.Add(place);
        while (true)
        {
            DocumentResult<BarrierStep> answer = await ChangeAsync(
                document => Arrive(document, place),
                deadline,
                record,
                cancellationToken
            );
            if (answer.Outcome.State != ParticipantState.Doubtful)
            {
                return (client, answer.Outcome, answer.Zxid);
            }

            IReadOnlySet<string> places = await liveness.ListAliveAsync(deadline);
            foreach (BarrierWaiter caller in answer.Outcome.Seen!.Callers)
            {
                (places.Contains(caller.Place) ? _livePlaces : _deadPlaces).Add(caller.Place);
            }
        }
    }

    private Decision<BarrierDocument?, BarrierStep> Arrive(DocumentNode<BarrierDocument?> document, string place)
    {
        BarrierDocument seen = document.Content ?? BarrierDocument.New();
        if (_generation is not null && seen.Id != _generation)
        {
            return Unchanged(ParticipantState.Over, seen);
        }

        if (
            seen.Callers.Any(caller =>
                !_livePlaces.Contains(caller.Place) && !_deadPlaces.Contains(caller.Place) && !liveness.WasRecentlyAlive(caller.Place)
            )
        )
        {
            return Unchanged(ParticipantState.Doubtful, seen);
        }

        BarrierDocument present = seen.Without(caller => _deadPlaces.Contains(caller.Place));
        var own = new BarrierWaiter(_id, place) { Record = _deferred };
        if (!present.IsEmpty && present.Parties != options.Parties)
        {
            return Unchanged(ParticipantState.OtherParties, present);
        }

        if (present.Find(options.Participant) is { } same && !options.MayReplace(same.Principal))
        {
            return Unchanged(ParticipantState.NameTaken, present);
        }

        if (
            _deferred is not null
            && present.Callers.Any(caller => caller.Record?.Name == _deferred.Name && caller.Record.Fingerprint != _deferred.Fingerprint)
        )
        {
            return Unchanged(ParticipantState.KeyTaken, present);
        }

        if (present.Callers.Count() >= MaxCallers)
        {
            return Unchanged(ParticipantState.Crowded, present);
        }

        BarrierDocument now = present.With(options.Parties, options.Participant, options.Principal, options.Data.ToArray(), own);
        return now.Participants.Count == options.Parties
                ? new(true, now.Next(), new BarrierStep(ParticipantState.Through, now))
                {
                    EndsWrite = true,
                    ExtraOperations = unit => outcomes.AddTo(unit, barrier, now, _id),
                }
            : options.Wait == TimeSpan.Zero ? Unchanged(IsRepeatedIn(present) ? ParticipantState.Repeated : ParticipantState.Missing, now)
            : new(true, now, new BarrierStep(ParticipantState.Waiting, now)) { IsProvisional = true };

        Decision<BarrierDocument?, BarrierStep> Unchanged(ParticipantState state, BarrierDocument shown) =>
            new(false, document.Content, new BarrierStep(state, shown));
    }

    /// <summary>
    /// Whether another attempt with the same idempotency key is waiting. That attempt may still pass, so this one must not report a
    /// failure.
    /// </summary>
    private bool IsRepeatedIn(BarrierDocument document) =>
        _deferred is not null && document.Callers.Any(caller => caller.Id != _id && caller.Record?.Name == _deferred.Name);

    /// <returns>The end record of the generation; null if the session ended first.</returns>
    private async Task<GenerationEnd?> WaitAsync(ZooKeeperClient client, CancellationToken cancellationToken)
    {
        ThrowIfTimedOut();
        using var limit = new CancellationTokenSource(Left, clock);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken, lifetime.Draining);
        try
        {
            return await outcomes.WhenEndedAsync(client, barrier, _generation!, any.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw lifetime.Draining.IsCancellationRequested ? new DrainingException() : new TimeoutException();
        }
    }

    private void ThrowIfTimedOut()
    {
        if (Left <= TimeSpan.Zero)
        {
            throw new TimeoutException();
        }
    }

    /// <summary>
    /// Step 4. Leaving races with the last arrival. The version check orders the two writes, and the result reflects the winner.
    /// </summary>
    private async Task<ArriveResult> LeaveAsync()
    {
        try
        {
            Deadline deadline = pipelines.NewDeadline();
            BarrierStep step = (
                await ChangeAsync(document => Leave(document, isForced: false), deadline, null, CancellationToken.None)
            ).Outcome;
            if (
                step.State == ParticipantState.Over
                && _generation is not null
                && await outcomes.FindAsync(barrier, _generation, deadline) is { } ending
                && ending.BarrierDocument.Has(_id)
            )
            {
                return ResultOf(ending);
            }

            // Another attempt with the same idempotency key may have passed or may still pass. The next retry will find out.
            return step.State == ParticipantState.Repeated || (step.State == ParticipantState.Over && options.Key is not null)
                ? throw new IdempotencyInProgressException()
                : await MissingAsync(step.Seen!);
        }
        catch (CoordinationException e) when (e is not IdempotencyInProgressException)
        {
            LeaveInBackground();
            throw new EffectUnknownException("The wait timed out, and it is unknown whether the last participant arrived first.", e);
        }
    }

    /// <summary>
    /// Removes the request in the background, because it would otherwise count as present for as long as this instance lives. The document
    /// is written even if it does not list the request, so that an arrival still in flight fails its version check.
    /// </summary>
    private void LeaveInBackground() =>
        cleanups.Run(() => barriers.Documents.CompensateAsync(barrier, document => Leave(document, isForced: true)));

    private Decision<BarrierDocument?, BarrierStep> Leave(DocumentNode<BarrierDocument?> document, bool isForced)
    {
        BarrierDocument seen = document.Content ?? BarrierDocument.New();
        return seen.Has(_id)
            ? new(
                true,
                seen.Without(caller => caller.Id == _id),
                new BarrierStep(IsRepeatedIn(seen) ? ParticipantState.Repeated : ParticipantState.Missing, seen)
            )
            : new(isForced, seen, new BarrierStep(ParticipantState.Over, seen));
    }

    private Task<DocumentResult<BarrierStep>> ChangeAsync(
        Func<DocumentNode<BarrierDocument?>, Decision<BarrierDocument?, BarrierStep>> apply,
        Deadline deadline,
        IdempotencyRecord? proof,
        CancellationToken cancellationToken
    ) =>
        barriers.Documents.ChangeAsync(
            barrier,
            new DocumentChange<BarrierDocument?, BarrierStep>(apply, endsWrite: false, deadline, proof),
            cancellationToken
        );

    private ArriveResult ResultOf(GenerationEnd ending) =>
        ending.BarrierDocument.IsBroken
            ? new ArriveResult.Incomplete(ending.BarrierDocument.Names, options.Parties)
            : new ArriveResult.Through(BarrierGeneration.Of(barrier, ending));

    private async Task<ArriveResult> MissingAsync(BarrierDocument seen)
    {
        try
        {
            seen = await barriers.WithoutGoneAsync(seen, pipelines.NewDeadline());
        }
        catch (StoreUnavailableException)
        {
            // The request has already left, so report the list as it is, even though it may include participants of dead instances.
        }

        return new ArriveResult.Incomplete(seen.Names, options.Parties);
    }
}

/// <summary>Creates the <see cref="BarrierArrival"/> for each arrival.</summary>
internal sealed class BarrierArrivalFactory(
    BarrierStore barriers,
    GenerationOutcomes outcomes,
    CommitPipelines pipelines,
    InstanceLiveness liveness,
    InstanceLifetime lifetime,
    BackgroundCleanups cleanups,
    TimeProvider clock
)
{
    internal BarrierArrival Create(string barrier, ArriveOptions options, IdempotencyRecord? record) =>
        new(barriers, outcomes, pipelines, liveness, lifetime, cleanups, clock, barrier, options, record);
}
