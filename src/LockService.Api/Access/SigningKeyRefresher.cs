using LockService.Api.Principals;

namespace LockService.Api.Access;

/// <summary>
/// Keeps the identity provider's signing keys current. They are fetched periodically, which withdraws old keys, and when a token's
/// signature matches none of them, which finds new keys. While the provider is unavailable, the last keys stay in use.
/// </summary>
/// <remarks>
/// IdentityModel's <c>ConfigurationManager</c> is not used. Its periodic refresh runs at most every five minutes and only after a
/// request, so an idle instance would accept a withdrawn key. It also cannot tell a request whether a refresh succeeded.
/// </remarks>
/// <param name="provider">The provider, or null if none is configured. It is disposed of with this object.</param>
internal sealed partial class SigningKeyRefresher(IdentityProvider? provider, TimeProvider clock, ILogger<SigningKeyRefresher> log)
    : BackgroundService
{
    /// <summary>The time between periodic fetches, and so about the longest time for which a withdrawn key is accepted.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>The minimum time between two fetches. Anybody can send forged tokens, and must not be able to flood the provider.</summary>
    internal static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _disposed = new();
    private volatile SigningKeys? _current;

    /// <summary>The fetch in flight, or else the last one. Only that fetch writes the two fields below.</summary>
    private Task<bool>? _fetch;
    private long _fetchEndedAt;
    private string? _loggedError;

    /// <summary>The result of the last successful fetch, or null if there has been none.</summary>
    internal SigningKeys? Current => _current;

    /// <summary>Fetches the keys, or shares the result of a fetch that is in flight or ended less than <see cref="Pause"/> ago.</summary>
    /// <returns>False if the fetch failed. The task never faults.</returns>
    internal Task<bool> RefreshAsync()
    {
        lock (_gate)
        {
            if (_fetch is null || (_fetch.IsCompleted && clock.GetElapsedTime(_fetchEndedAt) >= Pause))
            {
                _fetch = Task.Run(FetchAsync);
            }

            return _fetch;
        }
    }

    public override void Dispose()
    {
        _disposed.Cancel();
        provider?.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (provider is not null)
        {
            Task interval = Task.Delay(Interval, clock, stoppingToken);
            bool isFetched = await RefreshAsync().WaitAsync(stoppingToken);
            await (isFetched ? interval : Task.Delay(Pause, clock, stoppingToken));
        }
    }

    private async Task<bool> FetchAsync()
    {
        string? error = null;
        try
        {
            _current = (await provider!.FetchKeysAsync(_disposed.Token)).Reusing(_current);
        }
        catch (Exception e)
        {
            // No response of the provider may stop the service or the periodic fetches.
            error = e.Message;
        }

        if (error is not null && error != _loggedError && !_disposed.IsCancellationRequested)
        {
            Log.Unavailable(log, error);
        }
        else if (error is null && _loggedError is not null)
        {
            Log.AvailableAgain(log);
        }

        _loggedError = error;
        _fetchEndedAt = clock.GetTimestamp();
        return error is null;
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "The identity provider's signing keys are unavailable: {Error}")]
        internal static partial void Unavailable(ILogger log, string error);

        [LoggerMessage(2, LogLevel.Information, "The identity provider's signing keys are available again")]
        internal static partial void AvailableAgain(ILogger log);
    }
}
