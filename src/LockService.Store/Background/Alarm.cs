namespace LockService.Store.Background;

/// <summary>
/// Runs a callback at the earliest requested time, and sleeps in between so that an idle instance does not poll. An exception from the
/// callback does not stop the alarm. Thread-safe.
/// </summary>
internal sealed class Alarm : IAsyncDisposable
{
    /// <summary>The value of <see cref="_at"/> while no run is scheduled.</summary>
    private const long Never = long.MaxValue;

    /// <summary>Timers reject delays above 49 days, so a later run is reached in several steps.</summary>
    private static readonly TimeSpan s_maxTimerDelay = TimeSpan.FromDays(1);

    private readonly TimeProvider _clock;
    private readonly long _pause;
    private readonly Func<long, long?> _work;
    private readonly BackgroundWork _background;
    private readonly string _name;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private long _notBefore;
    private long _at = Never;

    /// <param name="background">Provides the clock, and logs the callback's exceptions.</param>
    /// <param name="name">What the callback does; see <see cref="BackgroundWork.Start"/>.</param>
    /// <param name="pause">The minimum interval between runs, so that work that is due at almost the same time shares one run.</param>
    /// <param name="work">The callback. Receives the current timestamp and returns that of the next run, or null for none.</param>
    internal Alarm(BackgroundWork background, string name, TimeSpan pause, Func<long, long?> work)
    {
        _background = background;
        _name = name;
        _clock = background.Clock;
        _pause = (long)(pause.TotalSeconds * _clock.TimestampFrequency);
        _work = work;
        Stopping = _stopping.Token;
        _timer = _clock.CreateTimer(_ => Ring(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Cancelled when the alarm is disposed.</summary>
    internal CancellationToken Stopping { get; }

    /// <summary>Schedules a run for the given timestamp, unless an earlier run is already scheduled.</summary>
    internal void SetFor(long time)
    {
        lock (_gate)
        {
            time = Math.Max(time, _notBefore);
            if (time < _at)
            {
                _at = time;
                SetTimer();
            }
        }
    }

    /// <summary>Stops the alarm and waits for a run in progress.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Stopping.IsCancellationRequested)
        {
            return;
        }

        await _stopping.CancelAsync();
        await _timer.DisposeAsync();
        _stopping.Dispose();
    }

    private void Ring()
    {
        long now = _clock.GetTimestamp();
        lock (_gate)
        {
            if (_at == Never)
            {
                // Nothing is due. The timer can fire twice for one run if SetFor re-arms it while its callback is already queued.
                return;
            }

            if (now < _at)
            {
                // Timers have a coarser resolution than the clock and may fire early.
                SetTimer();
                return;
            }

            // Clear the due time before the run, so that a concurrent SetFor schedules another run. Count the pause from the due time
            // instead of from now, so that timer lateness does not accumulate.
            long pauseStart = now - _at < _pause ? _at : now;
            _at = Never;
            _notBefore = pauseStart + _pause;
        }

        long? next = now;
        try
        {
            next = _work(now);
        }
        catch (Exception e)
        {
            _background.Report(_name, e);
        }

        if (next is { } time)
        {
            SetFor(time);
        }
    }

    private void SetTimer()
    {
        TimeSpan delay = new Deadline(_at).Remaining(_clock);
        _timer.Change(delay < s_maxTimerDelay ? delay : s_maxTimerDelay, Timeout.InfiniteTimeSpan);
    }
}
