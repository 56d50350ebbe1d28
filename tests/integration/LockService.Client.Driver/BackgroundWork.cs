namespace LockService.Client.Driver;

/// <summary>The steps <c>start</c> and <c>finish</c>.</summary>
internal sealed class BackgroundWork
{
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _finish = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _wrapper = Task.CompletedTask;

    internal Task StartAsync(LockServiceClient client, string under, string name, TimeSpan ttl)
    {
        _wrapper = under switch
        {
            "lock" => client.Locks.WithLockAsync(name, (_, stop) => WorkAsync(stop), new() { Ttl = ttl }),
            "campaign" => client.Elections.RunWhileLeaderAsync(name, (_, stop) => WorkAsync(stop), new() { Ttl = ttl }),
            _ => WithPermitAsync(),
        };
        return Task.WhenAny(_started.Task, _wrapper).Unwrap();

        async Task WithPermitAsync()
        {
            await using PermitHandle permit = await client.Semaphores.AcquireAsync(name, new() { Ttl = ttl });
            await WorkAsync(permit.Lost);
        }
    }

    internal async Task FinishAsync()
    {
        _finish.SetResult();
        await _wrapper.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WorkAsync(CancellationToken stop)
    {
        _started.SetResult();
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _finish.Task;
    }
}
