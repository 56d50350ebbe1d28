namespace LockService.Recipes.Store;

/// <summary>
/// Lets other instances have their turn at a node that this one writes again and again. Whoever wrote it last knows it and can write at once. The others must read it
/// first, and come too late for as long as they have something to write. So they pause now and then, for as long as it takes to read and to write.
/// </summary>
/// <remarks>Nobody tells them whether others want to write. A refusal does, since then one of them was faster. Until then they pause twice a second. Not thread-safe.</remarks>
/// <param name="countOthers">Tells how many other instances there are.</param>
/// <param name="clock">The clock.</param>
internal sealed class TurnTaking(Func<int> countOthers, TimeProvider clock)
{
    /// <summary>Writes in a row while others want to write, too.</summary>
    private const int Turn = 8;

    /// <summary>The turns of all others take no longer than this together, so that who waits for their turn has it before their callers are refused.</summary>
    private static readonly TimeSpan s_turns = TimeSpan.FromMilliseconds(700);

    /// <summary>A read and a write take as long as two writes, about.</summary>
    private const double PauseInWrites = 2.5;

    /// <summary>How long this instance writes without a pause if nobody else seems to; ten times as long as the pause at least.</summary>
    private static readonly TimeSpan s_alone = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a refusal counts.</summary>
    private static readonly TimeSpan s_while = TimeSpan.FromSeconds(10);

    /// <summary>Slow writes are those of a ZooKeeper that has other troubles.</summary>
    private static readonly TimeSpan s_longestPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Who asks for a turn has it within so many writes of their own, and this time at least.</summary>
    private const int AskedWrites = 10;
    private static readonly TimeSpan s_askedPause = TimeSpan.FromMilliseconds(10);

    private AskedTurn? _asked;
    private TimeSpan _pause;
    private long _turnBegan = clock.GetTimestamp();
    private long _lastWrite = clock.GetTimestamp();
    private long? _refusedAt;
    private int _writes;

    /// <summary>Waits before a write that is built on what this instance knows, if it is time for others.</summary>
    internal async Task GiveWayAsync()
    {
        int others = countOthers();
        TimeSpan turn = clock.GetElapsedTime(_turnBegan);
        bool isOver =
            _refusedAt is { } refused && clock.GetElapsedTime(refused) < s_while
                ? _writes >= Turn || turn * others >= s_turns
                : turn >= s_alone && turn >= 10 * _pause;
        TimeSpan left = _pause - clock.GetElapsedTime(_lastWrite);
        if (isOver && left > TimeSpan.Zero && others > 0)
        {
            // Not always as long: another instance that tries at a steady pace could come at the wrong moment each time.
            await Task.Delay(left + (_pause * Chance.Share()), clock).ConfigureAwait(false);
        }

        if (isOver || left <= TimeSpan.Zero)
        {
            (_writes, _turnBegan) = (0, clock.GetTimestamp());
        }
    }

    /// <summary>The pause that an instance asks for whose last write took so long. Only it knows how far it is from ZooKeeper.</summary>
    internal static TimeSpan PauseFor(TimeSpan write) =>
        TimeSpan.FromTicks(Math.Clamp(write.Ticks * AskedWrites, s_askedPause.Ticks, s_longestPause.Ticks));

    /// <summary>An instance asks for a pause; or for none, since it has had its turn. May be called by any thread.</summary>
    internal void Hear(TimeSpan pause)
    {
        if (pause > TimeSpan.Zero)
        {
            // A pause that has begun goes on.
            Volatile.Write(
                ref _asked,
                new(clock.GetTimestamp(), pause, Volatile.Read(ref _asked)?.Over ?? new(TaskCreationOptions.RunContinuationsAsynchronously))
            );
        }
        else
        {
            Interlocked.Exchange(ref _asked, null)?.Over.TrySetResult();
        }
    }

    /// <summary>Waits before a write that is built on what this instance knows, until an instance that has asked for its turn has had it, or could have.</summary>
    /// <returns>Whether it has waited: what it knew is probably not so any more.</returns>
    internal async ValueTask<bool> GiveWayIfAskedAsync()
    {
        if (Volatile.Read(ref _asked) is not { } asked)
        {
            return false;
        }

        TimeSpan left = asked.Pause - clock.GetElapsedTime(asked.At);
        if (left > TimeSpan.Zero)
        {
            await asked.Over.Task.WaitAsync(left, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Interlocked.CompareExchange(ref _asked, null, asked);
        return left > TimeSpan.Zero;
    }

    /// <summary>A write was carried out that began at a time.</summary>
    internal void Wrote(long began)
    {
        _writes++;
        _lastWrite = clock.GetTimestamp();
        TimeSpan pause = clock.GetElapsedTime(began) * PauseInWrites;
        _pause = pause < s_longestPause ? pause : s_longestPause;
    }

    /// <summary>Another instance was faster.</summary>
    internal void WasRefused() => (_refusedAt, _writes) = (clock.GetTimestamp(), 0);

    /// <param name="At">When it was asked for, as a timestamp of the clock.</param>
    /// <param name="Pause">How long it lasts at most.</param>
    /// <param name="Over">Completes when the instance tells that it has had it.</param>
    private sealed record AskedTurn(long At, TimeSpan Pause, TaskCompletionSource Over);
}
