using System.CommandLine;
using System.Globalization;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary>A duration on the command line.</summary>
/// <param name="Time">The value; <see cref="Timeout.InfiniteTimeSpan"/> for <c>forever</c>.</param>
/// <param name="Text">As typed, such as <c>500ms</c>, <c>30s</c>, <c>5m</c>, <c>2h</c>, <c>1d</c> or <c>forever</c>; null if not given.</param>
internal readonly record struct Duration(TimeSpan Time, string? Text)
{
    private const string Forever = "forever";

    internal long Milliseconds => (long)Time.TotalMilliseconds;

    /// <summary>The value, or null if an option without a default was not given.</summary>
    internal TimeSpan? IfGiven => Text is null ? null : Time;

    public override string ToString() => Text ?? "";

    /// <summary>Formats a duration exactly, as it can be typed.</summary>
    internal static string Format(long milliseconds) =>
        milliseconds switch
        {
            0 => "0",
            _ when milliseconds % 3_600_000 == 0 => $"{milliseconds / 3_600_000}h",
            _ when milliseconds % 60_000 == 0 => $"{milliseconds / 60_000}m",
            _ when milliseconds % 1_000 == 0 => $"{milliseconds / 1_000}s",
            _ => $"{milliseconds}ms",
        };

    /// <summary>Creates an option that takes a duration.</summary>
    /// <param name="name">The option's name.</param>
    /// <param name="fallback">The default value, if there is one.</param>
    /// <param name="isTtl">Whether the value must be a valid lease TTL.</param>
    internal static Option<Duration> CreateOption(string name, string description, string? fallback = null, bool isTtl = false) =>
        new(name)
        {
            Description = description,
            HelpName = "time",
            DefaultValueFactory = _ => fallback is null ? default : TryParse(fallback)!.Value,
            CustomParser = result =>
            {
                string text = result.Tokens[0].Value;
                if (TryParse(text) is { } time && (!isTtl || time.Milliseconds is >= LeaseLimits.MinTtlMs and <= LeaseLimits.MaxTtlMs))
                {
                    return time;
                }

                string expected = isTtl ? "from 500ms to 24h" : $"such as 500ms, 30s, 5m, 2h, 1d or {Forever}";
                result.AddError($"{name} must be a duration {expected}, but is '{text}'.");
                return default;
            },
        };

    private static Duration? TryParse(string text)
    {
        if (text == Forever)
        {
            return new Duration(Timeout.InfiniteTimeSpan, text);
        }

        int digits = text.TakeWhile(char.IsAsciiDigit).Count();
        if (!int.TryParse(text.AsSpan(0, digits), NumberStyles.None, CultureInfo.InvariantCulture, out int number))
        {
            return null;
        }

        TimeSpan? time = text[digits..] switch
        {
            "ms" => TimeSpan.FromMilliseconds(number),
            "s" or "" => TimeSpan.FromSeconds(number),
            "m" => TimeSpan.FromMinutes(number),
            "h" when number < TimeSpan.MaxValue.TotalHours => TimeSpan.FromHours(number),
            "d" when number < TimeSpan.MaxValue.TotalDays => TimeSpan.FromDays(number),
            _ => null,
        };
        return time is { } known ? new Duration(known, text) : null;
    }
}
