namespace LockService.Simulation.Machines;

/// <summary>
/// Virtual time, and all that happens in it. While the thread pool has work no time passes; when it has none, the next step is taken, by its time and
/// then by its number. With one thread in the pool, the whole order follows from the steps.
/// </summary>
/// <param name="random">Decides when threads lag behind.</param>
internal sealed class Agenda(Random random) : IThreadPoolWorkItem
{
    /// <summary>How long work for the thread pool may have to wait, while other things happen.</summary>
    private static readonly long s_lag = TimeSpan.FromMilliseconds(2).Ticks;

    /// <summary>A play that takes longer than this loops for ever.</summary>
    private const long MostSteps = 1_000_000;

    private readonly PriorityQueue<Action, (long Time, long Number)> _steps = new();
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _number;
    private Task _play = Task.CompletedTask;

    /// <summary>The present moment, in ticks of <see cref="TimeSpan"/>.</summary>
    internal long Now { get; private set; }

    /// <summary>How many steps were taken.</summary>
    internal long Steps { get; private set; }

    /// <summary>How often, of 1, what a step has set going has to wait for a thread until the next step is taken. Default 0, range 0 to below 1.</summary>
    internal double Lag { get; init; }

    /// <summary>Called whenever all has been done that can be done at this moment.</summary>
    internal Action Idle { get; set; } = static () => { };

    /// <summary>Adds a step.</summary>
    internal void At(long time, Action step) => _steps.Enqueue(step, (Math.Max(time, Now), _number++));

    /// <summary>Adds a step.</summary>
    internal void After(TimeSpan time, Action step) => At(Now + time.Ticks, step);

    /// <summary>Runs until the play is over.</summary>
    /// <exception cref="InvalidOperationException">The play does not end.</exception>
    internal async Task RunAsync(Func<Task> play)
    {
        _play = play();
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        await _over.Task.ConfigureAwait(false);
        await _play.ConfigureAwait(false);
    }

    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            if (Advance())
            {
                // Behind all that the last steps have set going.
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

    /// <returns>False when the play is over.</returns>
    private bool Advance()
    {
        while (IsReady())
        {
            Idle();
            if (!IsReady())
            {
                break;
            }

            if (_play.IsCompleted)
            {
                return false;
            }

            if (!_steps.TryDequeue(out Action? step, out (long Time, long Number) when))
            {
                throw new InvalidOperationException("Nothing will ever happen again.");
            }

            if (++Steps > MostSteps)
            {
                throw new InvalidOperationException($"It does not end: {new TimeSpan(Now)} are over.");
            }

            Now = when.Time;
            step();
        }

        return true;
    }

    /// <summary>Whether the next step can be taken: nothing is left to do, or that has to wait.</summary>
    private bool IsReady() =>
        ThreadPool.PendingWorkItemCount == 0
        || (Lag > 0 && _steps.TryPeek(out _, out (long Time, long Number) next) && next.Time - Now < s_lag && random.NextDouble() < Lag);
}
