using Microsoft.Extensions.Logging;

namespace LockService.Store.Sessions;

/// <summary>
/// Logs each kind of <see cref="StoreRefusal"/> once, although every request and background task runs into it. A cause that has not
/// occurred for ten minutes counts as new again. Thread-safe.
/// </summary>
internal sealed partial class RefusalLogger(TimeProvider clock, ILogger<RefusalLogger> logger)
{
    private static readonly TimeSpan s_quiet = TimeSpan.FromMinutes(10);

    private readonly Dictionary<string, long> _lastSeen = [];

    /// <summary>Logs a refusal, unless its cause has occurred recently.</summary>
    /// <param name="refusal">The refusal, or null to do nothing.</param>
    internal void Report(StoreRefusal? refusal)
    {
        if (refusal is null)
        {
            return;
        }

        lock (_lastSeen)
        {
            if (!_lastSeen.TryGetValue(refusal.Cause, out long last) || clock.GetElapsedTime(last) > s_quiet)
            {
                Log.Refused(logger, refusal.Cause, refusal.Detail);
            }

            _lastSeen[refusal.Cause] = clock.GetTimestamp();
        }
    }

    private static partial class Log
    {
        [LoggerMessage(12, LogLevel.Error, "ZooKeeper needs an operator's attention: {Cause} {Detail}")]
        internal static partial void Refused(ILogger logger, string cause, string detail);
    }
}
