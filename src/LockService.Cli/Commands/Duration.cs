using System.CommandLine;
using System.Globalization;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary>A time as people write it.</summary>
/// <param name="Time">The time; <see cref="Timeout.InfiniteTimeSpan"/> for ever.</param>
/// <param name="Text">Such as <c>500ms</c>, <c>30s</c>, <c>5m</c>, <c>2h</c>, <c>1d</c> or <c>forever</c>.</param>
internal readonly record struct Duration(TimeSpan Time, string Text)
{
    private const string Forever = "forever";

    public override string ToString() => Text;

    /// <summary>An option that takes a time.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="description">What it is for.</param>
    /// <param name="fallback">What holds without it.</param>
    /// <param name="isTtl">Whether it says how long a lease lasts, for which there are limits.</param>
    internal static Option<Duration> NewOption(string name, string description, string fallback, bool isTtl = false) =>
        new(name)
        {
            Description = description,
            HelpName = "time",
            DefaultValueFactory = _ => TryParse(fallback)!.Value,
            CustomParser = result =>
            {
                string text = result.Tokens[0].Value;
                if (
                    TryParse(text) is { } time
                    && (!isTtl || time.Time.TotalMilliseconds is >= LeaseLimits.MinTtlMs and <= LeaseLimits.MaxTtlMs)
                )
                {
                    return time;
                }

                result.AddError(
                    $"{name} must be a time {(isTtl ? "from 500ms to 24h" : $"such as 500ms, 30s, 5m, 2h, 1d or {Forever}")}, but is '{text}'."
                );
                return default;
            },
        };

    private static Duration? TryParse(string text)
    {
        if (text == Forever)
        {
            return new Duration(Timeout.InfiniteTimeSpan, text);
        }

        int digits = text.AsSpan().IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : text.Length;
        if (!int.TryParse(text.AsSpan(0, digits), NumberStyles.None, CultureInfo.InvariantCulture, out int number))
        {
            return null;
        }

        TimeSpan? time = text[digits..] switch
        {
            "ms" => TimeSpan.FromMilliseconds(number),
            "s" or "" => TimeSpan.FromSeconds(number),
            "m" => TimeSpan.FromMinutes(number),
            "h" => TimeSpan.FromHours(number),
            "d" => TimeSpan.FromDays(number),
            _ => null,
        };
        return time is { } known ? new Duration(known, text) : null;
    }
}
