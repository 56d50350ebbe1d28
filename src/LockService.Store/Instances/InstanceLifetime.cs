using LockService.Store.Background;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Instances;

/// <summary>How well an instance can do the background work that the other instances depend on.</summary>
internal enum InstanceHealth
{
    Healthy,

    /// <summary>Within the last minute, the instance was slow or unready for 5 s, in one stretch or by flapping.</summary>
    Slow,

    /// <summary>The instance drains because it has stayed unready.</summary>
    Unready,
}

/// <summary>The identity of this service instance, and the signals that it is draining or shutting down. Thread-safe.</summary>
/// <remarks>
/// A draining instance ends all waits and streams, so that their clients retry at another instance. It drains for good when it shuts down. It
/// also drains while it stays unready: it then learns of no grant or event, and its waiters would sleep beside a free lock.
/// </remarks>
internal sealed partial class InstanceLifetime(BackgroundWork background, TimeProvider clock, ILogger<InstanceLifetime> logger)
    : IAsyncDisposable
{
    /// <summary>How long the instance may be unready or slow before its health changes. A leader election in ZooKeeper takes less.</summary>
    private static readonly TimeSpan s_unreadyLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long an instance still counts as slow after it has recovered. Each change of its health costs a run of all sweeps.</summary>
    private static readonly TimeSpan s_probation = TimeSpan.FromMinutes(1);

    /// <summary>How long a drain waits for the write of a waiting request.</summary>
    internal static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly BackgroundLoop _loop = new();

    // The sources are never disposed, because requests can outlive the instance and still ask for the tokens.
    private readonly CancellationTokenSource _stopping = new();
    private volatile CancellationTokenSource _draining = new();
    private volatile CancellationTokenSource _drainDeadline = new(Timeout.InfiniteTimeSpan, clock);

    /// <summary>Checks are counted instead of time, so that a pause of this process does not count as time without ZooKeeper.</summary>
    private long _failedChecks;

    /// <summary>
    /// Like <see cref="_failedChecks"/>, but includes slow checks. A good check only subtracts one, so that flapping adds up.
    /// </summary>
    private long _slowChecks;
    private TimeSpan _probationLeft;
    private volatile InstanceHealth _health;
    private CancellationTokenSource _healthChanged = new();

    /// <summary>A random id that is unique among the instances and new after every start.</summary>
    internal string Id { get; } = RandomSource.Hex(16);

    /// <summary>Cancelled when the instance begins to shut down.</summary>
    internal CancellationToken Stopping => _stopping.Token;

    /// <summary>
    /// Cancelled when the instance begins to drain. Every wait on behalf of a client must end then. An instance that is ready again has a new
    /// token, so read this property once for each wait.
    /// </summary>
    internal CancellationToken Draining => _draining.Token;

    /// <summary>
    /// Cancelled one second after <see cref="Draining"/>, and replaced with it. It limits how long a drain waits for the writes of waiting
    /// requests, which hang while ZooKeeper is unavailable.
    /// </summary>
    internal CancellationToken DrainDeadline => _drainDeadline.Token;

    /// <summary>The instance's health, which a shutdown does not change.</summary>
    internal InstanceHealth Health => _health;

    /// <summary>Cancelled at the next change of <see cref="Health"/>. Read this token first, so that no change is missed.</summary>
    internal CancellationToken HealthChanged => Volatile.Read(ref _healthChanged).Token;

    /// <summary>Starts to check the instance's readiness and speed.</summary>
    internal void Start(Func<bool> isReady, Func<bool> isSlow) =>
        _loop.RunEvery(background, "checking the instance's health", s_checkInterval, _ =>
        {
            UpdateHealth(isReady(), isSlow());
            return Task.CompletedTask;
        });

    /// <summary>Begins the shutdown.</summary>
    internal void Stop()
    {
        _stopping.Cancel();
        Drain();
    }

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private void UpdateHealth(bool isReady, bool isSlow)
    {
        long limit = (long)(s_unreadyLimit / s_checkInterval);
        _failedChecks = isReady ? 0 : _failedChecks + 1;
        if (isReady && !isSlow)
        {
            _slowChecks = Math.Max(_slowChecks - 1, 0);
        }
        else
        {
            _slowChecks = Math.Min(_slowChecks + 1, limit);
        }

        _probationLeft = _slowChecks == limit ? s_probation : _probationLeft - s_checkInterval;
        InstanceHealth ifReady = _probationLeft > TimeSpan.Zero ? InstanceHealth.Slow : InstanceHealth.Healthy;
        InstanceHealth health = _failedChecks >= limit ? InstanceHealth.Unready : ifReady;
        if (health == _health || _stopping.IsCancellationRequested)
        {
            return;
        }

        if (health == InstanceHealth.Unready)
        {
            Log.Draining(logger, s_unreadyLimit.TotalSeconds);
            Drain();
        }
        else if (_health == InstanceHealth.Unready)
        {
            Resume();
        }
        else if (health == InstanceHealth.Slow)
        {
            Log.Slow(logger);
        }

        _health = health;
        Interlocked.Exchange(ref _healthChanged, new CancellationTokenSource()).Cancel();
    }

    private void Drain()
    {
        CancellationTokenSource draining;
        lock (_gate)
        {
            draining = _draining;
            if (draining.IsCancellationRequested)
            {
                return;
            }

            _drainDeadline.CancelAfter(DrainTimeout);
        }

        // Outside the lock, because the waiting requests continue on this thread.
        draining.Cancel();
    }

    private void Resume()
    {
        lock (_gate)
        {
            if (_draining.IsCancellationRequested && !_stopping.IsCancellationRequested)
            {
                _drainDeadline = new CancellationTokenSource(Timeout.InfiniteTimeSpan, clock);
                _draining = new CancellationTokenSource();
                Log.Resumed(logger);
            }
        }
    }

    private static partial class Log
    {
        [LoggerMessage(
            70,
            LogLevel.Warning,
            "This instance has not been ready for {Seconds} s. It ends waiting requests and event streams, so that clients use another instance"
        )]
        internal static partial void Draining(ILogger logger, double seconds);

        [LoggerMessage(71, LogLevel.Information, "This instance is ready again, and accepts waiting requests and event streams")]
        internal static partial void Resumed(ILogger logger);

        [LoggerMessage(
            72,
            LogLevel.Information,
            "ZooKeeper responds slowly to this instance, so a faster instance, if any, runs the cleanups"
        )]
        internal static partial void Slow(ILogger logger);
    }
}
