namespace LockService.Simulation.Machines;

/// <summary>
/// A simulated process with its own clock, which may run slightly fast or slow. It can be killed or paused. Events that fall into a pause
/// are delivered in random order when it resumes.
/// </summary>
internal sealed class Machine
{
    private readonly Scheduler _scheduler;
    private readonly Random _random;
    private readonly double _rate;
    private readonly long _offset;
    private readonly List<Action> _deferred = [];
    private readonly List<Action> _onDeath = [];

    /// <param name="scheduler">The scheduler.</param>
    /// <param name="random">Shuffles the events deferred by a pause.</param>
    /// <param name="rate">The speed of its clock, where 1 is exact.</param>
    internal Machine(Scheduler scheduler, Random random, double rate = 1)
    {
        _scheduler = scheduler;
        _random = random;
        _rate = rate;
        // Start the clock at one hour, because some code uses a timestamp of 0 to mean "never".
        _offset = TimeSpan.TicksPerHour - (long)(scheduler.Now * rate);
        Clock = new VirtualClock(this);
    }

    internal VirtualClock Clock { get; }

    internal bool IsAlive { get; private set; } = true;

    internal bool IsPaused { get; private set; }

    internal bool IsRunning => IsAlive && !IsPaused;

    /// <summary>The machine's monotonic time, in ticks.</summary>
    internal long LocalNow => _offset + (long)(_scheduler.Now * _rate);

    /// <summary>Schedules a step after a delay on this machine's clock.</summary>
    internal void After(TimeSpan time, Action step) =>
        _scheduler.At(_scheduler.Now + (long)Math.Ceiling(time.Ticks / _rate), () => Do(step));

    /// <summary>Runs a step now, defers it if the machine is paused, or drops it if the machine is dead.</summary>
    internal void Do(Action step)
    {
        if (IsPaused)
        {
            _deferred.Add(step);
        }
        else if (IsAlive)
        {
            step();
        }
    }

    internal void Pause() => IsPaused = IsAlive;

    internal void Resume()
    {
        IsPaused = false;
        Action[] missed = [.. _deferred];
        _deferred.Clear();
        _random.Shuffle(missed);
        foreach (Action step in missed)
        {
            _scheduler.At(_scheduler.Now, () => Do(step));
        }
    }

    /// <summary>Crashes the process. None of its pending steps will run.</summary>
    internal void Kill()
    {
        if (IsAlive)
        {
            (IsAlive, IsPaused) = (false, false);
            _deferred.Clear();
            _onDeath.ForEach(callback => callback());
        }
    }

    /// <summary>Registers a callback that runs when the process is killed.</summary>
    internal void OnDeath(Action callback) => _onDeath.Add(callback);
}
