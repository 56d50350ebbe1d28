using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using LockService.Recipes.Engine;

namespace LockService.Recipes;

/// <summary>
/// Rate limits as documents: text, numbers with spaces between them. Zeros at the end are left out, and most token buckets have four there. A sliding window has a <c>w</c> in
/// front, and then its log: how long ago, and how much.
/// </summary>
internal static class RateLimitKind
{
    private const string Zero = " 0";
    private const string Window = "w";

    /// <summary>How many integers a token bucket has at least: a burst is never 0.</summary>
    private const int FewestOfBucket = 5;

    /// <summary>How many numbers a sliding window has before its log.</summary>
    private const int HeadOfWindow = 4;

    internal static DocumentKind<RateLimitLevel?, TakeOutcome> Instance { get; } =
        new("rate-limits", Read, Write, TakeOutcomeJson.Default.TakeOutcome)
        {
            IsOver = static (level, now, wall) => level!.IsFull(level.Figures.IsCalendar ? wall : now),
        };

    private static RateLimitLevel? Read(ReadOnlyMemory<byte> data)
    {
        string[] parts = Encoding.ASCII.GetString(data.Span).Split(' ');
        if (parts[0] != Window)
        {
            var numbers = new long[10];
            return parts.Length >= FewestOfBucket && parts.Length <= numbers.Length && TryNumbers(parts, numbers)
                ? new TokenBucket(numbers[0], numbers[1], new RateLimitFigures(numbers[2], numbers[3], numbers[4], null))
                {
                    Above = numbers[5],
                    SkippedMs = numbers[6],
                    Waiting = new WaitingCosts(numbers[7], numbers[8]),
                    Larger = numbers[9],
                }
                : null;
        }

        CalendarPeriod? period = parts.Length > 1 ? CalendarPeriod.Parse(parts[1]) : null;
        var rest = new long[Math.Max(parts.Length - (period is null ? 1 : 2), HeadOfWindow)];
        if (!TryNumbers(parts.AsSpan(period is null ? 1 : 2), rest) || rest.Length % 2 > 0)
        {
            return null;
        }

        ImmutableArray<Taking>.Builder takings = ImmutableArray.CreateBuilder<Taking>((rest.Length - HeadOfWindow) / 2);
        for (int i = HeadOfWindow; i < rest.Length; i += 2)
        {
            takings.Add(new Taking(rest[0] - rest[i], rest[i + 1]));
        }

        return new SlidingWindow(rest[0], new RateLimitFigures(rest[1], rest[2], null, period), takings.MoveToImmutable())
        {
            SkippedMs = rest[3],
        };
    }

    private static bool TryNumbers(ReadOnlySpan<string> parts, Span<long> numbers)
    {
        for (int i = 0; i < parts.Length; i++)
        {
            if (!long.TryParse(parts[i], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out numbers[i]))
            {
                return false;
            }
        }

        return true;
    }

    private static ReadOnlyMemory<byte> Write(RateLimitLevel? level)
    {
        RateLimitFigures figures = level!.Figures;
        if (level is SlidingWindow window)
        {
            var log = new StringBuilder(Window);
            if (figures.Period is { } period)
            {
                log.Append(' ').Append(period);
            }

            log.Append(CultureInfo.InvariantCulture, $" {window.At} {figures.Limit} {figures.WindowMs} {window.SkippedMs}");
            foreach (Taking one in window.Takings)
            {
                log.Append(CultureInfo.InvariantCulture, $" {window.At - one.At} {one.Cost}");
            }

            return Encoding.ASCII.GetBytes(log.ToString());
        }

        var bucket = (TokenBucket)level;
        string text = string.Create(
            CultureInfo.InvariantCulture,
            $"{bucket.Level} {bucket.At} {figures.Limit} {figures.WindowMs} {figures.Burst} {bucket.Above} {bucket.SkippedMs} {bucket.Waiting.Unit} {bucket.Waiting.Most} {bucket.Larger}"
        );
        while (text.EndsWith(Zero, StringComparison.Ordinal))
        {
            text = text[..^Zero.Length];
        }

        return Encoding.ASCII.GetBytes(text);
    }
}
