namespace LockService.Api.Http;

/// <summary>Converts durations to and from the API's unit, whole milliseconds.</summary>
internal static class Durations
{
    /// <summary>
    /// The shortest time without progress that is reported for a queue or a holder. Progress is recorded only once a minute, so a shorter
    /// time means nothing. This is no verdict: the thresholds are in the operator's alerting rules.
    /// </summary>
    internal static readonly TimeSpan MinReportedStall = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Rounds down, because a client may add the result to its lease deadline, which must never be later than the real one.
    /// </summary>
    internal static long ToMilliseconds(this TimeSpan duration) => duration.Ticks / TimeSpan.TicksPerMillisecond;

    internal static TimeSpan? FromMilliseconds(long? milliseconds) => milliseconds is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
}
