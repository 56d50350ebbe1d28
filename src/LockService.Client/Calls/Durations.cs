namespace LockService.Client.Calls;

/// <summary><see cref="Math.Min(long, long)"/> and <see cref="Math.Max(long, long)"/> for <see cref="TimeSpan"/>.</summary>
internal static class Durations
{
    internal static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

    internal static TimeSpan Max(TimeSpan first, TimeSpan second) => first > second ? first : second;
}
