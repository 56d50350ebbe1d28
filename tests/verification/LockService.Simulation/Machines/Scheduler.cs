namespace LockService.Simulation.Machines;

/// <summary>The discrete-event scheduler that drives virtual time.</summary>
/// <remarks>
/// <para>
/// Events (steps) run in order of time, and then in order of scheduling. Normally the next step runs only when the thread pool is idle, so
/// no virtual time passes while code is running. <see cref="Lag"/> relaxes this rule to simulate a busy machine.
/// </para>
/// <para>
/// Threading: the process must have exactly one thread-pool thread (see <see cref="Runs.WorkerProcess"/>). The scheduler is itself a work
/// item that re-queues itself behind all pending work. The order of execution is therefore fully determined by the seed.
/// </para>
/// </remarks>
/// <param name="random">Decides when pending thread-pool work is delayed.</param>
internal sealed class Scheduler(Random random) : IThreadPoolWorkItem
{
    /// <summary>
    /// A step may overtake pending thread-pool work (see <see cref="Lag"/>) only if the step is due within this many ticks.
    /// </summary>
    private static readonly long s_lag = TimeSpan.FromMilliseconds(2).Ticks;

    /// <summary>A run with more steps than this is considered an endless loop.</summary>
    private const long MostSteps = 1_000_000;

    private readonly PriorityQueue<Action, (long Time, long Number)> _steps = new();
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _number;
    private Task _scenario = Task.CompletedTask;

    /// <summary>The current virtual time, in <see cref="TimeSpan"/> ticks.</summary>
    internal long Now { get; private set; }

    /// <summary>The number of steps executed.</summary>
    internal long Steps { get; private set; }

    /// <summary>
    /// The probability that the next step runs before pending thread-pool work, which simulates scheduling delays. From 0 (default) to
    /// below 1.
    /// </summary>
    internal double Lag { get; init; }

    /// <summary>Called before each step, when no more work is ready at the current time.</summary>
    internal Action Idle { get; set; } = static () => { };

    /// <summary>Schedules a step at an absolute time, in ticks.</summary>
    internal void At(long time, Action step) => _steps.Enqueue(step, (Math.Max(time, Now), _number++));

    /// <summary>Schedules a step after a delay.</summary>
    internal void After(TimeSpan time, Action step) => At(Now + time.Ticks, step);

    /// <summary>Advances virtual time until the task returned by <paramref name="scenario"/> completes.</summary>
    /// <exception cref="InvalidOperationException">The task deadlocked or exceeded the step limit.</exception>
    internal async Task RunAsync(Func<Task> scenario)
    {
        _scenario = scenario();
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        await _over.Task;
        await _scenario;
    }

    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            if (Advance())
            {
                // Queue the scheduler again, behind the thread-pool work that the steps just executed have queued.
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
            else
            {
                _over.SetResult();
            }
        }
        catch (Exception e)
        {
            _over.SetException(e);
        }
    }

    /// <returns>False if the run has completed. True if pending thread-pool work must run before the next step.</returns>
    private bool Advance()
    {
        while (IsReady())
        {
            Idle();
            if (!IsReady())
            {
                break;
            }

            if (_scenario.IsCompleted)
            {
                return false;
            }

            if (!_steps.TryDequeue(out Action? step, out (long Time, long Number) when))
            {
                throw new InvalidOperationException("Deadlock: the run has not completed and no step is scheduled.");
            }

            if (++Steps > MostSteps)
            {
                throw new InvalidOperationException($"The run exceeded the step limit after {new TimeSpan(Now)} of virtual time.");
            }

            Now = when.Time;
            step();
        }

        return true;
    }

    /// <summary>
    /// Whether the next step may run now. It may if the thread pool is idle, or, with probability <see cref="Lag"/>, if the step is due
    /// soon enough to overtake the pending work.
    /// </summary>
    private bool IsReady() =>
        ThreadPool.PendingWorkItemCount == 0
        || (Lag > 0 && _steps.TryPeek(out _, out (long Time, long Number) next) && next.Time - Now < s_lag && random.NextDouble() < Lag);
}
