using LockService.Store.Background;
using LockService.ZooKeeper;

namespace LockService.Store.Sessions;

/// <summary>The size of the largest request that ZooKeeper accepts (<c>jute.maxbuffer</c>). Thread-safe.</summary>
/// <remarks>
/// A server closes the connection when it receives a larger request, which delays every request of this instance and looks like any other
/// lost connection. A client cannot read the setting, so this class measures it on separate sessions. That costs at least one request of
/// 1 MiB, so it is done only when a large write needs it, and at most once per connection: the setting changes only with a server's restart.
/// </remarks>
internal sealed class RequestSizeLimit(SessionManager sessions, CoordinationOptions options, BackgroundWork background, TimeProvider clock)
{
    /// <summary>Writes of up to this size are sent without a measurement.</summary>
    internal const int SafeBytes = 64 * 1024;

    private readonly Lock _gate = new();
    private SessionStatus? _measuredOn;
    private Task _measurement = Task.CompletedTask;
    private volatile int _bytes = ZooKeeperOptions.DefaultMaxRequestBytes;

    /// <summary>The last measured limit, or ZooKeeper's default before the first measurement.</summary>
    internal int Bytes => _bytes;

    /// <summary>How many bytes of several clients' data may be combined in one write without making it too large for ZooKeeper.</summary>
    internal int SharedWriteBytes => Bytes / 2;

    /// <summary>Whether the limit is below the default, which the ZooKeeper client enforces itself.</summary>
    internal bool IsLowered => _bytes < ZooKeeperOptions.DefaultMaxRequestBytes;

    /// <summary>Whether a measurement has ever been started.</summary>
    internal bool WasMeasured => Volatile.Read(ref _measuredOn) is not null;

    /// <summary>Whether this many bytes can be sent without waiting for a measurement. If not, the measurement runs in the background.</summary>
    /// <remarks>
    /// Measuring a lowered limit takes dozens of round trips, which can outlast a request's deadline. So requests that need no measurement
    /// on their own are not combined beyond <see cref="SafeBytes"/> until it has finished.
    /// </remarks>
    internal bool IsKnownFor(long bytes) => bytes <= SafeBytes || StartMeasurement().IsCompleted;

    /// <summary>Whether several requests may share a write of this size. See <see cref="IsKnownFor"/>.</summary>
    internal bool MayShare(int bytes) => IsKnownFor(bytes) && bytes <= SharedWriteBytes;

    /// <summary>
    /// Updates <see cref="Bytes"/>, unless that was done on the current connection. If the measurement fails, the previous value stays.
    /// </summary>
    /// <returns>False if the measurement takes longer than <paramref name="timeout"/>. It then continues in the background.</returns>
    internal async Task<bool> MeasureAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        Task measurement = StartMeasurement();
        await measurement.WaitAsync(timeout, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return measurement.IsCompleted;
    }

    /// <summary>Returns the measurement that is running or was made on the current connection, and starts it if there is none.</summary>
    private Task StartMeasurement()
    {
        lock (_gate)
        {
            ZooKeeperClient client = sessions.Current;
            if (options.HasEnsemble && _measurement.IsCompleted && client.Status != _measuredOn)
            {
                _measuredOn = client.Status;
                _measurement = background.RunAsync("measuring the request size limit", () => MeasureAsync(client));
            }

            return _measurement;
        }
    }

    private async Task MeasureAsync(ZooKeeperClient client)
    {
        try
        {
            _bytes = await client.MeasureRequestLimitAsync();
            if (IsLowered)
            {
                sessions.Report(StoreRefusal.LowRequestLimit(_bytes));
            }
        }
        catch (Exception e) when (e is IOException or ZooKeeperException)
        {
            // If a write is then too large, the server closes the connection, and the next connection gets a new measurement.
        }
    }
}
