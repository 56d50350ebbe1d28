using System.Threading.RateLimiting;
using LockService.Client.Calls;
using LockService.Contracts.Preview.RateLimits;
using Microsoft.Extensions.Logging;

namespace LockService.Client;

/// <summary>
/// A <see cref="RateLimiter"/> whose permits come from one of the service's rate limits, so that ASP.NET Core's rate limiting middleware
/// enforces one limit across all servers. Thread-safe.
/// Preview: the API may change in a minor release.
/// </summary>
/// <remarks>
/// Permits are granted only by <see cref="RateLimiter.AcquireAsync"/>, which makes one request and does not queue.
/// <see cref="RateLimiter.AttemptAcquire"/> must not block, so it always fails; the middleware then calls <c>AcquireAsync</c>. If the service
/// is unavailable, <see cref="DistributedRateLimiterOptions.AllowWhenUnavailable"/> decides, and the client logs one warning
/// for the outage. A permanent error, such as a missing permission, throws <see cref="LockServiceException"/>.
/// </remarks>
public sealed partial class DistributedRateLimiter : RateLimiter
{
    private static readonly Result s_needsRequest = new(isAcquired: false, MetadataName.ReasonPhrase.Name, "Call AcquireAsync.");

    private readonly RateLimitClient _rateLimits;
    private readonly string _name;
    private readonly DistributedRateLimiterOptions _options;
    private readonly Result _unavailable;
    private volatile bool _isUnavailable;
    private volatile bool _isDisposed;
    private long _usedAt = TimeProvider.System.GetTimestamp();
    private int _inFlight;
    private long _remaining;
    private long _successes;
    private long _failures;

    /// <summary>Creates a limiter. This makes no request, so a limiter for each user or address is cheap.</summary>
    /// <param name="rateLimits">The client's rate limits.</param>
    /// <param name="name">The rate limit's name. Limiters with the same name share their permits.</param>
    /// <param name="options">The limit, and the behaviour during an outage.</param>
    /// <exception cref="ArgumentException">The name or an option is invalid.</exception>
    public DistributedRateLimiter(RateLimitClient rateLimits, string name, DistributedRateLimiterOptions options)
    {
        ArgumentNullException.ThrowIfNull(rateLimits);
        ArgumentNullException.ThrowIfNull(options);
        _ = ResourcePath.Of(RateLimitClient.Kind, name);
        options.ThrowIfInvalid();
        (_rateLimits, _name, _options, _remaining) = (rateLimits, name, options, options.Capacity);
        _unavailable = new Result(options.AllowWhenUnavailable, MetadataName.ReasonPhrase.Name, "LockService is unavailable.");
    }

    /// <summary>The time since the last request. The limit's state is in the service, so an idle limiter can be discarded.</summary>
    public override TimeSpan? IdleDuration =>
        Volatile.Read(ref _inFlight) > 0 ? null : TimeProvider.System.GetElapsedTime(Volatile.Read(ref _usedAt));

    /// <summary>Returns this limiter's counts. The available permits are those in the service's latest response.</summary>
    public override RateLimiterStatistics GetStatistics() =>
        new()
        {
            CurrentAvailablePermits = Volatile.Read(ref _remaining),
            TotalSuccessfulLeases = Volatile.Read(ref _successes),
            TotalFailedLeases = Volatile.Read(ref _failures),
        };

    /// <inheritdoc/>
    protected override RateLimitLease AttemptAcquireCore(int permitCount) => s_needsRequest;

    /// <inheritdoc/>
    protected override async ValueTask<RateLimitLease> AcquireAsyncCore(int permitCount, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(permitCount, _options.Capacity);
        int inFlight = Interlocked.Increment(ref _inFlight);
        try
        {
            // During an outage only one request at a time waits for the timeout, to find out whether the service is back.
            Result result = _unavailable;
            if (!_isUnavailable || inFlight <= 1)
            {
                result = await TakeAsync(permitCount, cancellationToken).ConfigureAwait(false);
            }

            if (result.IsAcquired)
            {
                Interlocked.Increment(ref _successes);
            }
            else
            {
                Interlocked.Increment(ref _failures);
            }

            return result;
        }
        finally
        {
            Volatile.Write(ref _usedAt, TimeProvider.System.GetTimestamp());
            Interlocked.Decrement(ref _inFlight);
        }
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        base.Dispose(disposing);
    }

    /// <inheritdoc/>
    protected override ValueTask DisposeAsyncCore()
    {
        _isDisposed = true;
        return base.DisposeAsyncCore();
    }

    private async Task<Result> TakeAsync(int permitCount, CancellationToken cancellationToken)
    {
        var request = new TakeRateLimitRequest
        {
            Cost = permitCount,
            Limit = _options.PermitLimit,
            WindowMs = (long)_options.Window.TotalMilliseconds,
            Burst = _options.Burst,
        };
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(_options.Timeout);
        long phase = _rateLimits.Outages.Phase;
        TakeRateLimitReply reply;
        try
        {
            // No idempotency key: a record for every request of the application would cost more than a permit that is taken twice.
            reply = await _rateLimits.TakeWithoutKeyAsync(_name, request, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or LockServiceException { IsTransient: true })
        {
            cancellationToken.ThrowIfCancellationRequested();
            _isUnavailable = true;
            if (_rateLimits.Outages.RecordFailure(phase))
            {
                string reason =
                    e is LockServiceException ? e.Message : $"The limiter's Timeout of {_options.Timeout.TotalSeconds} s elapsed.";
                LogOutage(_rateLimits.Logger, _options.AllowWhenUnavailable ? "allows" : "rejects", reason);
            }

            return _unavailable;
        }

        _isUnavailable = false;
        _rateLimits.Outages.RecordSuccess(phase);
        Volatile.Write(ref _remaining, reply.Remaining);

        // By RateLimiter's convention, a request for no permits asks whether any are left.
        return reply.Allowed
            ? new Result(isAcquired: permitCount > 0 || reply.Remaining > 0)
            : new Result(isAcquired: false, MetadataName.RetryAfter.Name, TimeSpan.FromMilliseconds(reply.RetryAfterMs));
    }

    [LoggerMessage(1, LogLevel.Warning, "The rate limiter {Effect} all requests while the service is slow or unavailable. {Reason}")]
    private static partial void LogOutage(ILogger logger, string effect, string reason);

    private sealed class Result(bool isAcquired, string? name = null, object? value = null) : RateLimitLease
    {
        public override bool IsAcquired => isAcquired;

        public override IEnumerable<string> MetadataNames => name is null ? [] : [name];

        public override bool TryGetMetadata(string metadataName, out object? metadata)
        {
            metadata = metadataName == name ? value : null;
            return metadata is not null;
        }
    }
}

/// <summary>Options for a <see cref="DistributedRateLimiter"/>.</summary>
public sealed record DistributedRateLimiterOptions
{
    /// <summary>The number of permits per <see cref="Window"/>. Range 1 to 1,000,000,000.</summary>
    public required int PermitLimit { get; init; }

    /// <summary>The length of the sliding window. Range 100 ms to 31 days.</summary>
    public required TimeSpan Window { get; init; }

    /// <summary>Makes the limit a token bucket of this capacity. Default: null, for a sliding window. Range 1 to 1,000,000,000.</summary>
    public int? Burst { get; init; }

    /// <summary>How long to wait for the service, including retries, before it counts as unavailable. Default 1 s, range 1 ms to 1 h.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Whether permits are granted without a limit while the service is unavailable (fail open), so that an outage of the service does
    /// not become an outage of the application. Default: false, so that none are granted and the limit always holds (fail closed).
    /// </summary>
    public bool AllowWhenUnavailable { get; init; }

    internal int Capacity => Burst ?? PermitLimit;

    internal void ThrowIfInvalid()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(PermitLimit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(PermitLimit, TakeRateLimitRequest.MaxLimit);
        ArgumentOutOfRangeException.ThrowIfLessThan(Capacity, 1, nameof(Burst));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Capacity, TakeRateLimitRequest.MaxLimit, nameof(Burst));
        ArgumentOutOfRangeException.ThrowIfLessThan(Window, TimeSpan.FromMilliseconds(TakeRateLimitRequest.MinWindowMs));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Window, TimeSpan.FromMilliseconds(TakeRateLimitRequest.MaxWindowMs));
        ArgumentOutOfRangeException.ThrowIfLessThan(Timeout, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Timeout, TimeSpan.FromHours(1));
    }
}
