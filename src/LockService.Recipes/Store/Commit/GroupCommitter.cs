using System.Diagnostics;
using System.Threading.Channels;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// Carries units to ZooKeeper, many in one transaction, and finds out what became of each. The caller that submits a unit is told that it was
/// committed once, or that it was not and never will be. Only a deadline can leave that open, and then the lane still settles the unit.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/commit/&lt;instance&gt;-&lt;lane&gt;.&lt;generation&gt;   the marker; data = number of the attempt applied last
/// </code>
/// 1. Units collect while a batch is under way. The next batch takes them, up to a limit; an idle lane sends at once, unless it
/// has only patient ones.
/// 2. A batch is <c>multi[setData(marker, number, expected version), units...]</c>. There is never more than one under way.
/// 3. Refused because of a unit: it is answered with its error, the others are sent again without it. From then on, and in the next batch, what is read
/// behind it tells which further ones can only be refused.
/// 4. Outcome unknown: the batch is sent again, on a new session if need be. If that copy is applied, the earlier one never can be, since the
/// marker's version has moved on. If it is refused at the marker, the earlier one was applied.
/// 5. Then the marker tells which attempt it was and at which zxid, and names of sequential nodes are looked up by their GUIDs.
/// <para>Lost connection and expired session are nothing but unknown outcomes. A marker that has vanished while an outcome was open leaves
/// it open for good; the lane goes on with a new one. A caller that leaves takes its unit along, unless it has been sent.</para>
/// <para>Not promised: an order between units of different callers beyond that of their submission.</para>
/// </remarks>
internal sealed partial class GroupCommitter : IAsyncDisposable
{
    private const int MaxBatchOperations = 200;
    private const int MaxBatchBytes = 512 * 1024;

    /// <summary>How finely deadlines are looked at.</summary>
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(50);

    private readonly SessionKeeper _sessions;
    private readonly RecentTransactions _recent;
    private readonly SendTimes _times;
    private readonly LaneMetrics _metrics;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly LaneMarker _marker;
    private readonly UnitQueue _waiting;
    private readonly Channel<bool> _work = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    private readonly BackgroundLoop _loop = new();
    private readonly Alarm _deadlines;
    private volatile Batch? _underWay;
    private int _disposed;
    private long _attempts;
    private bool _lastWasRefused;

    /// <summary>Begins to carry units. No other lane of any instance may ever use the marker.</summary>
    internal GroupCommitter(
        SessionKeeper sessions,
        string name,
        LaneMarker marker,
        UnitQueue waiting,
        RecentTransactions recent,
        CommitMetrics metrics,
        SendTimes times,
        TimeProvider clock,
        ILogger<GroupCommitter> logger
    )
    {
        (_sessions, _marker, _waiting, _recent, _times, _clock, _logger) = (sessions, marker, waiting, recent, times, clock, logger);
        _metrics = metrics.For(name, _waiting);
        _deadlines = new Alarm(clock, s_tick, Expire);
        _loop.RunAlways(s_tick, clock, CarryWaitingAsync, reason => Log.Retried(_logger, reason));
    }

    /// <summary>How much it has to do, to be compared with that of other lanes: how full its queue is, and whether a batch is under way.</summary>
    internal (double Waiting, bool IsBusy) Load => (_waiting.Fullness, _underWay is not null);

    /// <summary>Submits a unit and waits for its outcome.</summary>
    /// <returns>Committed, or refused with the error of one of its operations.</returns>
    /// <exception cref="StoreUnavailableException">It did not happen and never will: not sent by its deadline, or too many wait.</exception>
    /// <exception cref="EffectUnknownException">Its outcome was open at the deadline.</exception>
    /// <exception cref="OperationCanceledException">The caller left; it may have happened.</exception>
    internal async Task<CommitResult> CommitAsync(AtomicWrite unit, Deadline deadline, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        using Activity? activity = Tracing.Start("change");
        var pending = new PendingUnit(unit, deadline.Timestamp, _clock.GetTimestamp())
        {
            Activity = activity is null ? null : Tracing.Enqueue(),
        };
        try
        {
            if (_loop.Stopping.IsCancellationRequested || !_waiting.TryAdd(pending))
            {
                throw new StoreUnavailableException("Too many changes wait for ZooKeeper already.");
            }

            _work.Writer.TryWrite(true);
            using (cancellation.UnsafeRegister(static (state, token) => ((PendingUnit)state!).Cancel(token), pending))
            {
                CommitResult result = await pending.Answer.ConfigureAwait(false);
                if (!result.Committed)
                {
                    _metrics.Failed(UnitFailure.Refused);
                }

                return result;
            }
        }
        catch (CoordinationException e)
        {
            _metrics.Failed(e is EffectUnknownException ? UnitFailure.Unknown : UnitFailure.Unavailable);
            throw;
        }
    }

    /// <summary>
    /// Stops. Batches under way should have been finished before, by waiting for the callers; what is left is answered as not done or
    /// unknown.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        await _loop.DisposeAsync().ConfigureAwait(false);
        _underWay?.ExpireAt(long.MaxValue);
        await RemoveMarkerAsync().ConfigureAwait(false);
        await _deadlines.DisposeAsync().ConfigureAwait(false);
        _waiting.Close();
    }

    /// <summary>Deadlines are looked at for as long as a batch is under way: at other times no unit waits.</summary>
    private long? Expire(long now)
    {
        _waiting.ExpireAt(now);
        _underWay?.ExpireAt(now);
        return _underWay is null ? null : now;
    }

    private async Task CarryWaitingAsync(CancellationToken stop)
    {
        await _work.Reader.ReadAsync(stop).ConfigureAwait(false);
        while (_waiting.Take(MaxBatchOperations, MaxBatchBytes) is { Count: > 0 } units)
        {
            await CarryAsync(new Batch(units)).ConfigureAwait(false);
        }
    }

    /// <summary>A fault of ours costs one batch, not the lane. The next one has a new marker, since this one's outcome is not known.</summary>
    private async Task CarryAsync(Batch batch)
    {
        _underWay = batch;
        _deadlines.SetFor(Deadline.After(s_tick, _clock).Timestamp);
        try
        {
            await SettleAsync(batch).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            Log.Broken(_logger, e);
            _marker.Replace();
            batch.Fail(new EffectUnknownException("The service failed to settle the change.", e));
        }

        _lastWasRefused = batch.WasRefused;
        _underWay = null;
    }

    /// <summary>Sends a batch as often as it takes to know the outcome of all of it.</summary>
    private async Task SettleAsync(Batch batch)
    {
        using Activity? activity = Tracing.StartShared("transaction", batch.DequeueActivities());
        long? firstSentAt = null;
        for (int failures = 0; ; )
        {
            Attempt? attempt = null;
            try
            {
                ZooKeeperClient client = await _sessions.ConnectedAsync(_loop.Stopping).ConfigureAwait(false);
                await _marker.EnsureAsync(client, _loop.Stopping).ConfigureAwait(false);
                await _recent.MakeRoomAsync(client, _marker.Path, batch.Bytes, _loop.Stopping).ConfigureAwait(false);
                attempt = batch.NextAttempt(_marker.Path, _marker.Version, ++_attempts);
                if (attempt is null)
                {
                    return;
                }

                if (firstSentAt is null)
                {
                    firstSentAt = _clock.GetTimestamp();
                    _metrics.Sent(attempt.Units, _clock);
                }
                else
                {
                    _metrics.SentAgain();
                }

                Task<TransactionResult> commit = client.CommitAsync(attempt.Transaction, _loop.Stopping);
                StatesBehind? states =
                    (batch.WasRefused || _lastWasRefused) && attempt.Units.Length > 1
                        ? new StatesBehind(attempt.Units, client, _loop.Stopping)
                        : null;
                TransactionResult result = await commit.ConfigureAwait(false);
                if (await TakeInAsync(batch, attempt, result, states, firstSentAt.Value).ConfigureAwait(false))
                {
                    _metrics.Settled(_clock.GetElapsedTime(firstSentAt.Value));
                    return;
                }
            }
            catch (ZooKeeperException e)
            {
                Log.Retried(_logger, e.Message);
                if (!TakeIn(batch, attempt, e))
                {
                    return;
                }

                await PauseAsync(failures++).ConfigureAwait(false);
            }
            catch (RequestAbandonedException e) when (attempt is not null && e.Outcome == RequestOutcome.Unknown)
            {
                batch.LeaveOpen(attempt);
                throw;
            }
        }
    }

    /// <summary>The server answered.</summary>
    /// <returns>Whether the batch is settled.</returns>
    private async Task<bool> TakeInAsync(Batch batch, Attempt attempt, TransactionResult result, StatesBehind? states, long firstSentAt)
    {
        if (result.Committed)
        {
            _marker.Advance();
            Stat marker = result.Parts[0].Stat!.Value;
            _recent.Committed(marker.ModifiedZxid);
            _times.Note(marker.ModifiedZxid, firstSentAt);
            batch.Applied(attempt, marker);
            return true;
        }

        if (result.FailedIndex > 0)
        {
            (PendingUnit unit, int index) = attempt.OwnerOf(result.FailedIndex);
            batch.Refuse(unit, CommitResult.Refused(unit.Unit, result.Error, index));
            foreach (
                (PendingUnit outdated, CommitResult refusal) in states is null
                    ? []
                    : await states.FindOutdatedAsync(unit).ConfigureAwait(false)
            )
            {
                batch.Refuse(outdated, refusal);
            }

            return false;
        }

        if (batch.IsOpen)
        {
            await FindOutAsync(batch).ConfigureAwait(false);
            return true;
        }

        // Only this lane writes the marker: it was removed, or ZooKeeper's data was replaced.
        Log.MarkerLost(_logger, result.Error);
        _marker.Replace();
        batch.NothingDone();
        return false;
    }

    /// <summary>The attempt failed as a whole.</summary>
    /// <returns>Whether another attempt may succeed.</returns>
    private static bool TakeIn(Batch batch, Attempt? attempt, ZooKeeperException failure)
    {
        if (attempt is not null && failure.Outcome == RequestOutcome.Unknown)
        {
            batch.LeaveOpen(attempt);
            return true;
        }

        batch.NothingDone();
        // What is open is never given up: the next batch could not know the marker's version.
        if (batch.IsOpen || StoreCalls.MayPass(failure))
        {
            return true;
        }

        batch.Fail(new StoreUnavailableException("ZooKeeper refuses the change.", failure));
        return false;
    }

    /// <summary>The marker has moved on: one of the open attempts was applied. Finds out which.</summary>
    private async Task FindOutAsync(Batch batch)
    {
        for (int failures = 0; ; failures++)
        {
            try
            {
                ZooKeeperClient client = await _sessions.ConnectedAsync(_loop.Stopping).ConfigureAwait(false);
                (long Number, Stat Marker)? applied = await _marker.ReadAsync(client, _loop.Stopping).ConfigureAwait(false);
                if (applied is not { } found || batch.FindOpen(found.Number) is not { } attempt)
                {
                    Log.OutcomeLost(_logger);
                    _marker.Replace();
                    batch.Fail(new EffectUnknownException("ZooKeeper's answer was lost and cannot be found out any more."));
                    return;
                }

                _marker.Advance();
                batch.Applied(attempt, found.Marker);
                Log.Settled(_logger, attempt.Units.Length);
                return;
            }
            catch (ZooKeeperException e)
            {
                Log.Retried(_logger, e.Message);
                await PauseAsync(failures).ConfigureAwait(false);
            }
        }
    }

    /// <summary>10 ms to half a second: a server that closes the connection over what we send must not be stormed.</summary>
    private Task PauseAsync(int failures)
    {
        double milliseconds = Math.Min(500, 10 << Math.Min(failures, 10)) * (0.5 + (Chance.Share() / 2));
        return Task.Delay(TimeSpan.FromMilliseconds(milliseconds), _clock, _loop.Stopping);
    }

    private async Task RemoveMarkerAsync()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1), _clock);
        try
        {
            await _marker.DeleteAsync(_sessions.Current, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
        {
            Log.MarkerLeft(_logger, e.Message);
        }
    }

    private static partial class Log
    {
        [LoggerMessage(30, LogLevel.Information, "A batch is tried again: {Reason}")]
        internal static partial void Retried(ILogger logger, string reason);

        [LoggerMessage(31, LogLevel.Information, "A batch of {Units} units whose reply was lost was found to be applied")]
        internal static partial void Settled(ILogger logger, int units);

        [LoggerMessage(32, LogLevel.Warning, "The lane's marker was lost ({Error}); going on with a new one")]
        internal static partial void MarkerLost(ILogger logger, ErrorCode error);

        [LoggerMessage(
            33,
            LogLevel.Error,
            "The lane's marker was lost while a batch's outcome was open; its callers are told that it is unknown"
        )]
        internal static partial void OutcomeLost(ILogger logger);

        [LoggerMessage(35, LogLevel.Error, "A batch could not be settled")]
        internal static partial void Broken(ILogger logger, Exception exception);

        [LoggerMessage(34, LogLevel.Information, "The lane's marker was left to the sweeper: {Reason}")]
        internal static partial void MarkerLeft(ILogger logger, string reason);
    }
}
