using LockService.Recipes.Engine;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>
/// One request at a barrier, from its arrival until it is let through or has left. Its generation is known from the arrival on, and what became of that can
/// always be found out. So no caller is told that others are missing while they go through with it.
/// </summary>
/// <remarks>
/// 1. Write the caller down. If it is the last one that was missing, the same write ends the generation: all are let through.
/// 2. Otherwise wait for the end of the generation, and look whether the caller was in it.
/// 3. The session has ended, and with it the caller's place: others may have taken it for gone. Begin at 1 again, unless the generation has ended.
/// 4. The time is over: cross the caller out. If it is not there any more, the generation may have ended with it after all.
/// </remarks>
/// <param name="services">What barriers share.</param>
/// <param name="barrier">The barrier.</param>
/// <param name="options">What is asked for.</param>
/// <param name="record">Proves that a request under a key was not let through before; null if it has none.</param>
internal sealed class BarrierArrival(BarrierServices services, string barrier, ArriveOptions options, OutcomeRecord? record)
{
    /// <summary>Requests that wait at one barrier at most: twice as many as participants, so that each may ask again. It bounds the document.</summary>
    private const int MaxCallers = 2 * Barriers.MaxParties;

    /// <summary>After an attempt that ZooKeeper did not answer, while there is time to wait.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    private readonly string _id = Chance.Hex(16);
    private readonly long _arrived = services.Clock.GetTimestamp();

    /// <summary>Places of callers that were looked for, and are there or not.</summary>
    private readonly HashSet<string> _there = [];
    private readonly HashSet<string> _gone = [];

    /// <summary>The generation in which the caller is, or was; null if it is in none.</summary>
    private string? _generation;

    /// <summary>Never negative: timers refuse that, and take -1 ms for ever.</summary>
    private TimeSpan Left =>
        options.Wait - services.Clock.GetElapsedTime(_arrived) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;

    internal async Task<ArriveResult> RunAsync(Deadline deadline, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                try
                {
                    if (await AttendAsync(deadline, cancellation).ConfigureAwait(false) is { } result)
                    {
                        return result;
                    }
                }
                catch (CoordinationException e) when (_generation is not null && e is StoreUnavailableException or EffectUnknownException)
                {
                    // Who waits rides out an outage. To be written down twice is no harm.
                    ThrowIfOver();
                    await Task.Delay(s_pause, services.Clock, cancellation).ConfigureAwait(false);
                }

                deadline = services.Lanes.NewDeadline();
            }
        }
        catch (TimeoutException)
        {
            return await LeaveAsync().ConfigureAwait(false);
        }
        catch (DrainingException)
        {
            return await LeaveAsync().ConfigureAwait(false) is ArriveResult.Through through ? through : throw new DrainingException();
        }
        catch (Exception e) when (e is OperationCanceledException or EffectUnknownException || _generation is not null)
        {
            _ = LeaveInBackgroundAsync();
            throw;
        }
    }

    /// <summary>Steps 1 and 2.</summary>
    /// <returns>Null to begin again.</returns>
    private async Task<ArriveResult?> AttendAsync(Deadline deadline, CancellationToken cancellation)
    {
        (ZooKeeperClient client, BarrierStep step, long zxid) = await ArriveAsync(deadline, cancellation).ConfigureAwait(false);
        if (record is { Refusal: not ErrorCode.Ok })
        {
            return new ArriveResult.Recorded();
        }

        switch (step.State)
        {
            case ParticipantState.Through:
                return Told(new GenerationEnd(step.Seen!, zxid));
            case ParticipantState.Missing:
                return await MissingAsync(step.Seen!).ConfigureAwait(false);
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
            ? await services.Endings.FindAsync(barrier, _generation!, deadline).ConfigureAwait(false)
            : await WaitAsync(client, cancellation).ConfigureAwait(false);
        if (ending is not null && ending.BarrierDocument.Has(_id))
        {
            return Told(ending);
        }

        // The others may have taken this instance for gone, and have gone through without the caller. A null means that only the session has ended.
        _generation = isOver || ending is not null ? null : _generation;
        return null;
    }

    /// <summary>Writes the caller down, or makes sure that it still is.</summary>
    private async Task<(ZooKeeperClient Client, BarrierStep Step, long Zxid)> ArriveAsync(Deadline deadline, CancellationToken cancellation)
    {
        _there.Clear();
        await services.Endings.PrepareAsync(barrier, deadline).ConfigureAwait(false);
        (ZooKeeperClient client, string place) = await services.Presence.TakePlaceAsync(deadline).ConfigureAwait(false);
        _there.Add(place);
        while (true)
        {
            DocumentAnswer<BarrierStep> answer = await ChangeAsync(document => Arrive(document, place), deadline, record, cancellation)
                .ConfigureAwait(false);
            if (answer.Outcome.State != ParticipantState.Doubtful)
            {
                return (client, answer.Outcome, answer.Zxid);
            }

            IReadOnlySet<string> places = await services.Presence.LookAsync(deadline).ConfigureAwait(false);
            foreach (Participant caller in answer.Outcome.Seen!.Callers)
            {
                (places.Contains(caller.Place) ? _there : _gone).Add(caller.Place);
            }
        }
    }

    private Applied<BarrierDocument?, BarrierStep> Arrive(DocumentNode<BarrierDocument?> document, string place)
    {
        BarrierDocument seen = document.Content ?? BarrierDocument.New();
        if (_generation is not null && seen.Id != _generation)
        {
            return Unchanged(ParticipantState.Over, seen);
        }

        if (
            seen.Callers.Any(caller =>
                !_there.Contains(caller.Place) && !_gone.Contains(caller.Place) && !services.Presence.IsThere(caller.Place)
            )
        )
        {
            return Unchanged(ParticipantState.Doubtful, seen);
        }

        BarrierDocument present = seen.Without(caller => _gone.Contains(caller.Place));
        Participant own = NewCaller(place);
        if (!present.IsEmpty && present.Parties != options.Parties)
        {
            return Unchanged(ParticipantState.OtherParties, present);
        }

        if (present.Find(options.Participant) is { } same && !options.MayReplace(same.Principal))
        {
            return Unchanged(ParticipantState.NameTaken, present);
        }

        if (
            own.Record is not null
            && present.Callers.Any(caller => caller.Record == own.Record && !caller.Fingerprint.AsSpan().SequenceEqual(own.Fingerprint))
        )
        {
            return Unchanged(ParticipantState.KeyTaken, present);
        }

        if (present.Callers.Count() >= MaxCallers)
        {
            return Unchanged(ParticipantState.Crowded, present);
        }

        BarrierDocument now = present.With(options.Parties, options.Participant, options.Principal, options.Data.ToArray(), own);
        return now.Attendants.Count == options.Parties
                ? new(true, now.Next(), new BarrierStep(ParticipantState.Through, now))
                {
                    EndsWrite = true,
                    Besides = unit => services.Endings.AddTo(unit, barrier, now, _id),
                }
            : options.Wait == TimeSpan.Zero ? Unchanged(IsRepeatedIn(present) ? ParticipantState.Repeated : ParticipantState.Missing, now)
            : new(true, now, new BarrierStep(ParticipantState.Waiting, now)) { IsProvisional = true };

        Applied<BarrierDocument?, BarrierStep> Unchanged(ParticipantState state, BarrierDocument shown) =>
            new(false, document.Content, new BarrierStep(state, shown));
    }

    /// <summary>Whether the same request waits there for another caller. As long as it may go through, no caller may be told that it did not.</summary>
    private bool IsRepeatedIn(BarrierDocument document) =>
        options.Key is { } key && document.Callers.Any(caller => caller.Id != _id && caller.Record == RecordOf(key));

    private static string RecordOf(KeyedRequest key) => $"{key.Shard}/{key.Digest}";

    private Participant NewCaller(string place) =>
        options.Key is not { } key
            ? new Participant(_id, place)
            : new Participant(_id, place) { Record = RecordOf(key), Fingerprint = key.Fingerprint.ToArray() };

    /// <returns>What became of the generation; null if the session ended first.</returns>
    private async Task<GenerationEnd?> WaitAsync(ZooKeeperClient client, CancellationToken cancellation)
    {
        ThrowIfOver();
        using var limit = new CancellationTokenSource(Left, services.Clock);
        using var any = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation, services.Draining);
        try
        {
            return await services.Endings.WhenEndedAsync(client, barrier, _generation!, any.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw services.Draining.IsCancellationRequested ? new DrainingException() : new TimeoutException();
        }
    }

    private void ThrowIfOver()
    {
        if (Left <= TimeSpan.Zero)
        {
            throw new TimeoutException();
        }
    }

    /// <summary>Step 4. The last participant may come at the same moment: whichever is written first has happened, and the caller is told that.</summary>
    private async Task<ArriveResult> LeaveAsync()
    {
        try
        {
            Deadline deadline = services.Lanes.NewDeadline();
            BarrierStep step = (
                await ChangeAsync(document => Leave(document, isForced: false), deadline, null, CancellationToken.None)
                    .ConfigureAwait(false)
            ).Outcome;
            if (
                step.State == ParticipantState.Over
                && _generation is not null
                && await services.Endings.FindAsync(barrier, _generation, deadline).ConfigureAwait(false) is { } ending
                && ending.BarrierDocument.Has(_id)
            )
            {
                return Told(ending);
            }

            // Another caller with the same request may go through yet, or has: the next repetition is told.
            return step.State == ParticipantState.Repeated || (step.State == ParticipantState.Over && options.Key is not null)
                ? throw new IdempotencyInProgressException()
                : await MissingAsync(step.Seen!).ConfigureAwait(false);
        }
        catch (CoordinationException e) when (e is not IdempotencyInProgressException)
        {
            _ = LeaveInBackgroundAsync();
            throw new EffectUnknownException("Nobody can tell whether all had come before the time was over.", e);
        }
    }

    /// <summary>
    /// Does not give up before the caller is crossed out: it would be counted as long as this instance lives. An arrival that is still under way is refused
    /// afterwards, since the document is written in any case.
    /// </summary>
    private async Task LeaveInBackgroundAsync()
    {
        while (true)
        {
            try
            {
                await ChangeAsync(document => Leave(document, isForced: true), services.Lanes.NewDeadline(), null, CancellationToken.None)
                    .ConfigureAwait(false);
                return;
            }
            catch (CoordinationException) when (services.Draining.IsCancellationRequested)
            {
                // The place goes with the session.
                return;
            }
            catch (CoordinationException)
            {
                await Task.Delay(s_pause, services.Clock).ConfigureAwait(false);
            }
        }
    }

    private Applied<BarrierDocument?, BarrierStep> Leave(DocumentNode<BarrierDocument?> document, bool isForced)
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

    private Task<DocumentAnswer<BarrierStep>> ChangeAsync(
        Func<DocumentNode<BarrierDocument?>, Applied<BarrierDocument?, BarrierStep>> apply,
        Deadline deadline,
        OutcomeRecord? proof,
        CancellationToken cancellation
    ) =>
        services.Documents.ChangeAsync(
            barrier,
            new DocumentChange<BarrierDocument?, BarrierStep>(apply, endsWrite: false, deadline, proof),
            cancellation
        );

    private ArriveResult Told(GenerationEnd ending) =>
        ending.BarrierDocument.IsBroken
            ? new ArriveResult.Incomplete(ending.BarrierDocument.Names, options.Parties)
            : new ArriveResult.Through(BarrierGeneration.Of(barrier, ending));

    private async Task<ArriveResult> MissingAsync(BarrierDocument seen)
    {
        try
        {
            seen = await services.WithoutGoneAsync(seen, services.Lanes.NewDeadline()).ConfigureAwait(false);
        }
        catch (StoreUnavailableException)
        {
            // Who was written down is told, whether or not their instance lives: the caller has left in any case.
        }

        return new ArriveResult.Incomplete(seen.Names, options.Parties);
    }
}
