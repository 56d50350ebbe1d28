namespace LockService.Client.Calls;

/// <summary>
/// Opens a WebSocket in the background when the request rate is high. Until it is open, requests use plain HTTP. A proxy may reject or cut
/// WebSockets, so the delay between attempts doubles whenever a connection fails early.
/// </summary>
internal sealed class SharedConnection(HttpClient http, Instances instances, TimeProvider clock) : IDisposable
{
    /// <summary>The load is high above this number of concurrent requests.</summary>
    private const int MaxQuietInFlight = 16;

    /// <summary>The load is also high above this number of requests per second.</summary>
    private const int MaxQuietPerSecond = 100;

    /// <summary>
    /// The load still counts as high for this long, because responses arrive in batches and briefly leave nothing in flight.
    /// </summary>
    private static readonly TimeSpan s_coolDown = TimeSpan.FromSeconds(1);

    /// <summary>The initial delay, so that a short burst does not open a connection.</summary>
    private static readonly TimeSpan s_initialDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_maxDelay = TimeSpan.FromHours(1);

    /// <summary>A connection that stays open for this long resets the delay.</summary>
    private static readonly TimeSpan s_stableTime = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _end = new();
    private TimeSpan _delay = s_initialDelay;
    private volatile ServiceSocket? _socket;
    private long _busyAt;
    private long _second;
    private int _inSecond;
    private int _isOpening;

    private bool IsBusy => clock.GetElapsedTime(Volatile.Read(ref _busyAt)) < s_coolDown;

    /// <summary>Returns the WebSocket for a request, or null if the load is low or the WebSocket is full or not open yet.</summary>
    /// <param name="inFlight">The current number of requests in flight.</param>
    internal ServiceSocket? Find(int inFlight)
    {
        if (inFlight > MaxQuietInFlight || CountInSecond() > MaxQuietPerSecond)
        {
            Volatile.Write(ref _busyAt, clock.GetTimestamp());
        }
        else if (!IsBusy)
        {
            return null;
        }

        if (_socket is { } socket)
        {
            return socket.HasCapacity ? socket : null;
        }

        if (Interlocked.Exchange(ref _isOpening, 1) == 0)
        {
            _ = KeepAsync();
        }

        return null;
    }

    /// <summary>Closes the WebSocket. Its pending requests fail.</summary>
    public void Dispose() => _end.Cancel();

    /// <summary>Counts a request, and returns the count for the current second.</summary>
    private int CountInSecond()
    {
        long second = clock.GetTimestamp() / clock.TimestampFrequency;
        if (Interlocked.Exchange(ref _second, second) != second)
        {
            Volatile.Write(ref _inSecond, 0);
        }

        return Interlocked.Increment(ref _inSecond);
    }

    private async Task KeepAsync()
    {
        await Task.Delay(_delay, clock, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (IsBusy)
        {
            long start = clock.GetTimestamp();
            await OpenAsync().ConfigureAwait(false);
            bool wasStable = clock.GetElapsedTime(start) > s_stableTime;
            _delay = wasStable ? s_initialDelay : TimeSpan.FromTicks(Math.Min(2 * _delay.Ticks, s_maxDelay.Ticks));
        }

        Volatile.Write(ref _isOpening, 0);
    }

    /// <summary>Opens one connection, and offers it to requests until it retires.</summary>
    private async Task OpenAsync()
    {
        try
        {
            _socket = await ServiceSocket.OpenAsync(http, instances.Current, clock, _end.Token).ConfigureAwait(false);
            await _socket.Retired.ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The WebSocket is only an optimization. Requests continue over HTTP, and a later one triggers another attempt.
        }

        _socket = null;
    }
}
