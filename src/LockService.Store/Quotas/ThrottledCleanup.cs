using LockService.Store.Background;

namespace LockService.Store.Quotas;

/// <summary>
/// Runs a cleanup in the background on demand. Each run is followed by a pause of nine times its duration, so the cleanup runs for at most
/// a tenth of the time, no matter how often it is triggered.
/// </summary>
internal sealed class ThrottledCleanup(Func<CancellationToken, Task> cleanup, BackgroundWork background, TimeProvider clock)
{
    private const int PauseFactor = 9;
    private const string WorkName = "reclaiming storage";

    private bool _isBusy;

    /// <summary>Starts the cleanup, unless it is running or pausing after a run.</summary>
    internal void Trigger()
    {
        if (!Interlocked.Exchange(ref _isBusy, true))
        {
            background.Start(WorkName, RunAsync);
        }
    }

    private async Task RunAsync()
    {
        long started = clock.GetTimestamp();

        // After a failure, the next request that finds the store full triggers another run.
        await background.RunAsync(WorkName, () => cleanup(CancellationToken.None));

        await Task.Delay(clock.GetElapsedTime(started) * PauseFactor, clock);
        Volatile.Write(ref _isBusy, false);
    }
}
