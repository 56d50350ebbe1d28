using LockService.ZooKeeper;

namespace LockService.Recipes.Store;

/// <summary>Work that an instance repeats in the background until the loop is disposed of. No failure ends it, not even a fault of ours.</summary>
internal sealed class BackgroundLoop : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _loop = Task.CompletedTask;

    internal BackgroundLoop() => Stopping = _stopping.Token;

    /// <summary>Cancelled when the loop is to end.</summary>
    internal CancellationToken Stopping { get; }

    /// <summary>Repeats the work with an interval before each time, and tells the reasons of its failures if it does not take care of them itself.</summary>
    internal void RunEvery(TimeSpan interval, TimeProvider clock, Func<CancellationToken, Task> work, Action<string>? failed = null) =>
        _loop = RunAsync(interval, interval, clock, work, failed);

    /// <summary>Repeats the work at once, and after a failure when a pause is over.</summary>
    internal void RunAlways(
        TimeSpan pauseAfterFailure,
        TimeProvider clock,
        Func<CancellationToken, Task> work,
        Action<string>? failed = null
    ) => _loop = RunAsync(TimeSpan.Zero, pauseAfterFailure, clock, work, failed);

    /// <summary>Ends the loop, and waits until the work has ended.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _loop.ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task RunAsync(
        TimeSpan interval,
        TimeSpan pauseAfterFailure,
        TimeProvider clock,
        Func<CancellationToken, Task> work,
        Action<string>? failed
    )
    {
        TimeSpan pause = interval;
        while (!Stopping.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(pause, clock, Stopping).ConfigureAwait(false);
                pause = interval;
                await work(Stopping).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                pause = pauseAfterFailure;
                if (!Stopping.IsCancellationRequested)
                {
                    failed?.Invoke(e is ZooKeeperException or CoordinationException ? e.Message : e.ToString());
                }
            }
        }
    }
}
