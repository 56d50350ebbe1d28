using System.Text.Json.Nodes;

namespace LockService.Client.Driver;

/// <summary>The steps <c>start</c> and <c>finish</c>.</summary>
internal sealed class BackgroundWork
{
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<bool> _finish = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _wrapper = Task.CompletedTask;

    internal Task StartAsync(LockServiceClient client, string name, JsonObject step)
    {
        _wrapper = (string?)step["under"] switch
        {
            "lock" => client.Locks.WithLockAsync(name, (_, stop) => WorkAsync(stop), StepOptions.Lock(step)),
            "campaign" => client.Elections.RunWhileLeaderAsync(name, (_, stop) => WorkAsync(stop), StepOptions.Campaign(step)),
            _ => WithPermitAsync(),
        };
        return Task.WhenAny(_started.Task, _wrapper).Unwrap();

        async Task WithPermitAsync()
        {
            await using PermitHandle permit = await client.Semaphores.AcquireAsync(name, StepOptions.Permits(step));
            await WorkAsync(permit.Lost);
        }
    }

    internal async Task FinishAsync(bool isClosed)
    {
        _finish.SetResult(isClosed);
        await _wrapper.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WorkAsync(CancellationToken stop)
    {
        _started.SetResult();
        bool isClosed = await _finish.Task;
        if (isClosed)
        {
            // Closing must have asked the work to stop.
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
