using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using LockService.Store.Commit;
using LockService.Store.Documents;

namespace LockService.Recipes.Preview.RateLimits;

/// <summary>The storage format of a <see cref="StoredRateLimit"/>. It is compact text, because every take rewrites the znode.</summary>
/// <remarks>
/// The first line is <see cref="StoredRateLimit.LastTakenAt"/>. Each further line is a meter:
/// <code>
/// &lt;type&gt; at keepUntil shiftMs limit windowMs &lt;rest&gt;
///
/// type                 rest
/// b (token bucket)     burst level reservedDivisor reservedMax
/// w (sliding window)   for each log entry: age cost
/// </code>
/// </remarks>
internal static class RateLimitFormat
{
    private const string Bucket = "b";
    private const string Window = "w";

    internal static DocumentFormat<StoredRateLimit?, TakeOutcome> Instance { get; } =
        new("rate-limits", Read, Write, TakeOutcomeJson.Default.TakeOutcome)
        {
            Policy = new ChildlessDocumentPolicy<StoredRateLimit?>(QuotaClass.Existing),
            IsObsolete = static (limit, now) => limit!.IsExpired(now),
        };

    private static StoredRateLimit? Read(ReadOnlyMemory<byte> data)
    {
        string[] lines = Encoding.ASCII.GetString(data.Span).Split('\n');
        if (lines.Length < 2 || !long.TryParse(lines[0], NumberStyles.None, CultureInfo.InvariantCulture, out long lastTakenAt))
        {
            return null;
        }

        ImmutableArray<RateMeter> meters = [.. lines.Skip(1).Select(ReadMeter).OfType<RateMeter>()];
        return meters.Length == lines.Length - 1 ? new StoredRateLimit(lastTakenAt, meters) : null;
    }

    private static RateMeter? ReadMeter(string line)
    {
        string[] words = line.Split(' ');
        if (
            ParseNumbers(words[1..])
            is not [>= 0 and var at, var keepUntil, var shiftMs, > 0 and var limit, > 0 and var windowMs, .. var rest]
        )
        {
            return null;
        }

        if (words[0] == Bucket && rest is [> 0 and var burst, var level, var divisor, var max])
        {
            return new TokenBucket(level, at, new RateLimitPolicy(limit, windowMs, burst))
            {
                KeepUntil = keepUntil,
                ShiftMs = shiftMs,
                Reserved = new ReservedCosts(divisor, max),
            };
        }

        if (words[0] != Window || rest.Length % 2 != 0)
        {
            return null;
        }

        ImmutableArray<LogEntry> log = [.. rest.Chunk(2).Select(pair => new LogEntry(at - pair[0], pair[1]))];
        return new SlidingWindow(at, new RateLimitPolicy(limit, windowMs, Burst: null), log) { KeepUntil = keepUntil, ShiftMs = shiftMs };
    }

    private static long[]? ParseNumbers(string[] words)
    {
        var numbers = new long[words.Length];
        for (int i = 0; i < words.Length; i++)
        {
            if (!long.TryParse(words[i], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out numbers[i]))
            {
                return null;
            }
        }

        return numbers;
    }

    private static ReadOnlyMemory<byte> Write(StoredRateLimit? limit)
    {
        CultureInfo invariant = CultureInfo.InvariantCulture;
        var text = new StringBuilder(limit!.LastTakenAt.ToString(invariant));
        foreach (RateMeter meter in limit.Meters)
        {
            RateLimitPolicy policy = meter.Policy;
            string type = meter is TokenBucket ? Bucket : Window;
            text.Append(invariant, $"\n{type} {meter.At} {meter.KeepUntil} {meter.ShiftMs} {policy.Limit} {policy.WindowMs}");
            if (meter is TokenBucket bucket)
            {
                text.Append(invariant, $" {policy.Burst} {bucket.Level} {bucket.Reserved.Divisor} {bucket.Reserved.Max}");
            }
            else if (meter is SlidingWindow window)
            {
                foreach (LogEntry entry in window.Log)
                {
                    text.Append(invariant, $" {window.At - entry.At} {entry.Cost}");
                }
            }
        }

        return Encoding.ASCII.GetBytes(text.ToString());
    }
}
