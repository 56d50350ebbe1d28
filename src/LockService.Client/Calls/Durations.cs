namespace LockService.Client.Calls;

/// <summary>Arithmetic that <see cref="TimeSpan"/> lacks.</summary>
internal static class Durations
{
    /// <summary>Stands for an unlimited time, and does not overflow in sums.</summary>
    internal static readonly TimeSpan Forever = TimeSpan.MaxValue / 4;

    /// <summary>Limits a wait, which may be <see cref="Timeout.InfiniteTimeSpan"/>, to <see cref="Forever"/>.</summary>
    internal static TimeSpan ToFinite(TimeSpan wait) => wait == Timeout.InfiniteTimeSpan ? Forever : Min(wait, Forever);

    internal static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

    internal static TimeSpan Max(TimeSpan first, TimeSpan second) => first > second ? first : second;
}
