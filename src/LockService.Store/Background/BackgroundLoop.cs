namespace LockService.Store.Background;

/// <summary>Repeats <see cref="BackgroundWork"/> until it is disposed. No exception stops the loop.</summary>
internal sealed class BackgroundLoop : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _loop = Task.CompletedTask;

    internal BackgroundLoop() => Stopping = _stopping.Token;

    /// <summary>Cancelled when the loop is disposed.</summary>
    internal CancellationToken Stopping { get; }

    /// <summary>Runs the work after every interval.</summary>
    internal void RunEvery(BackgroundWork background, string name, TimeSpan interval, Func<CancellationToken, Task> work) =>
        _loop = background.RunAsync(name, () => RepeatAsync(background, name, interval, interval, work));

    /// <summary>Runs the work again as soon as it returns, or after a pause if it throws.</summary>
    internal void RunAlways(BackgroundWork background, string name, TimeSpan pauseAfterFailure, Func<CancellationToken, Task> work) =>
        _loop = background.RunAsync(name, () => RepeatAsync(background, name, TimeSpan.Zero, pauseAfterFailure, work));

    /// <summary>Stops the loop and waits for the work in progress.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Stopping.IsCancellationRequested)
        {
            return;
        }

        await _stopping.CancelAsync();
        await _loop;
        _stopping.Dispose();
    }

    private async Task RepeatAsync(
        BackgroundWork background,
        string name,
        TimeSpan interval,
        TimeSpan pauseAfterFailure,
        Func<CancellationToken, Task> work
    )
    {
        TimeSpan pause = interval;
        while (!Stopping.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(pause, background.Clock, Stopping);
                pause = interval;
                await work(Stopping);
            }
            catch (Exception e) when (Stopping.IsCancellationRequested)
            {
                background.ReportIfBug(name, e);
            }
            catch (Exception e)
            {
                pause = pauseAfterFailure;
                background.Report(name, e);
            }
        }
    }
}
