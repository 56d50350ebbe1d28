namespace LockService.Api.Http;

/// <summary>Converts durations to and from the API's unit, whole milliseconds.</summary>
internal static class Durations
{
    /// <summary>The time without progress after which a queue is stalled and a holder is stuck. The alerting rules use the same.</summary>
    internal static readonly TimeSpan Stall = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Rounds down, because a client may add the result to its lease deadline, which must never be later than the real one.
    /// </summary>
    internal static long ToMilliseconds(this TimeSpan duration) => duration.Ticks / TimeSpan.TicksPerMillisecond;

    internal static TimeSpan? FromMilliseconds(long? milliseconds) => milliseconds is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
}
