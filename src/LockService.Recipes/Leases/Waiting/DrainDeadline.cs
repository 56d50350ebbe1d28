using LockService.Recipes.Store.Instances;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>Limits how long a shutdown waits for the writes of waiting requests, which hang while ZooKeeper is unavailable.</summary>
internal sealed class DrainDeadline : IDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _source;
    private readonly CancellationTokenRegistration _registration;

    public DrainDeadline(InstanceLifetime lifetime, TimeProvider clock)
    {
        _source = new CancellationTokenSource(Timeout.InfiniteTimeSpan, clock);
        Token = _source.Token;
        _registration = lifetime.Draining.UnsafeRegister(_ => _source.CancelAfter(s_limit), null);
    }

    /// <summary>Cancelled one second after the instance has begun to shut down.</summary>
    internal CancellationToken Token { get; }

    public void Dispose()
    {
        _registration.Dispose();
        _source.Dispose();
    }
}
