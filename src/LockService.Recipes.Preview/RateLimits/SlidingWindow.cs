using System.Collections.Immutable;

namespace LockService.Recipes.Preview.RateLimits;

/// <summary>A sliding window log: no window grants more than the limit, wherever the window starts.</summary>
/// <remarks>
/// The log lists when tokens were taken. A waiter's reservation is an entry with a time in the future. To bound the log's size, time is
/// divided into slices of 1/32 of the window, and once there are more than 32 entries, those in the same slice are merged, as in Figma's
/// sliding window counters ("An alternative approach to rate limiting", 2017). A merged entry gets the latest of their times, so tokens may
/// expire up to one slice late, but never early.
/// </remarks>
/// <param name="At">The time that the meter describes, on the shared clock.</param>
/// <param name="Policy">The policy, which has no burst.</param>
/// <param name="Log">The entries that still count, oldest first.</param>
internal sealed record SlidingWindow(long At, RateLimitPolicy Policy, ImmutableArray<LogEntry> Log) : RateMeter(At, Policy)
{
    private const int MaxEntries = 32;

    /// <summary>
    /// The log length beyond which reservations are merged too. Merged reservations can no longer be cancelled individually.
    /// </summary>
    private const int MaxEntriesWithReservations = 4 * MaxEntries;

    internal override long Remaining => HasReservations ? 0 : Math.Max(0, Policy.Limit - Used);

    internal override long Used => Sum(Log.AsSpan());

    internal override long ResetMs => Log.IsEmpty ? 0 : Policy.ExpiryOf(Log[^1].At) - At;

    internal override bool HasReservations => !Log.IsEmpty && Log[^1].At > At;

    internal override RateMeter AdvanceTo(long now)
    {
        long time = Math.Max(At, now);
        int expired = 0;
        while (expired < Log.Length && Policy.ExpiryOf(Log[expired].At) <= time)
        {
            expired++;
        }

        return this with
        {
            At = time,
            Log = expired == 0 ? Log : Log[expired..],
        };
    }

    internal override RateMeter WithPolicy(RateLimitPolicy policy) => this with { Policy = policy };

    internal override long WaitFor(long cost)
    {
        long lastDue = Log.IsEmpty ? At : Math.Max(At, Log[^1].At);
        return Math.Max(lastDue, WhenAtMost(Log.AsSpan(), Policy.Limit - cost)) - At;
    }

    internal override RateMeter Take(long cost) => Add(new LogEntry(At + WaitFor(cost), cost));

    internal override RateMeter Charge(long cost) => Add(new LogEntry(At, cost));

    internal override RateMeter Refund(long cost)
    {
        LogEntry[] granted = [.. Log.TakeWhile(entry => entry.At <= At)];
        LogEntry[] reserved = [.. Log.Skip(granted.Length)];
        if (granted.Length == 0)
        {
            // The log has no past entry to remove tokens from, for example because Compact has merged those entries into the first
            // reservation. Ignoring the refund is safe: the waiters only keep their due times, which is less than one window later than
            // necessary.
            return this;
        }

        // The refund does not say when its tokens were taken. Remove them from the oldest entries: those would expire first anyway, so this
        // choice frees the least capacity and cannot let the limit be exceeded.
        for (int i = 0; i < granted.Length; i++)
        {
            long refunded = Math.Min(cost, granted[i].Cost);
            granted[i] = granted[i] with { Cost = granted[i].Cost - refunded };
            cost -= refunded;
        }

        granted = [.. granted.Where(entry => entry.Cost > 0)];
        long shift = MaxShift(granted, reserved);
        return this with
        {
            Log = [.. granted, .. reserved.Select(entry => entry with { At = entry.At - shift })],
            ShiftMs = ShiftMs + shift,
        };
    }

    internal override RateMeter? CancelReservation(long cost, long due)
    {
        for (int i = 0; i < Log.Length; i++)
        {
            if (Log[i].At == due && Log[i].Cost >= cost)
            {
                return this with { Log = Log[i].Cost == cost ? Log.RemoveAt(i) : Log.SetItem(i, new LogEntry(due, Log[i].Cost - cost)) };
            }
        }

        // No entry has this due time, because Compact merged the reservation with others. It cannot be removed, so its tokens stay counted
        // until they expire.
        return null;
    }

    private static long Sum(ReadOnlySpan<LogEntry> entries)
    {
        long sum = 0;
        foreach (LogEntry entry in entries)
        {
            sum += entry.Cost;
        }

        return sum;
    }

    private SlidingWindow Add(LogEntry entry)
    {
        int index = Log.Length;
        while (index > 0 && Log[index - 1].At > entry.At)
        {
            index--;
        }

        ImmutableArray<LogEntry> log =
            index > 0 && Log[index - 1].At == entry.At
                ? Log.SetItem(index - 1, entry with { Cost = Log[index - 1].Cost + entry.Cost })
                : Log.Insert(index, entry);
        return this with { Log = log.Length > MaxEntries ? Compact(log) : log };
    }

    /// <summary>
    /// The earliest time, not before <see cref="RateMeter.At"/>, at which enough entries have expired that no more than
    /// <paramref name="tokens"/> tokens still count.
    /// </summary>
    private long WhenAtMost(ReadOnlySpan<LogEntry> entries, long tokens)
    {
        long time = At;
        long sum = Sum(entries);
        for (int i = 0; i < entries.Length && sum > tokens; i++)
        {
            sum -= entries[i].Cost;
            time = Math.Max(time, Policy.ExpiryOf(entries[i].At));
        }

        return time;
    }

    /// <summary>The most milliseconds by which all reservations can be made due earlier without any of them exceeding the limit.</summary>
    private long MaxShift(LogEntry[] granted, LogEntry[] reserved)
    {
        long shift = reserved.Length == 0 ? 0 : long.MaxValue;
        for (int i = 0; i < reserved.Length; i++)
        {
            long due = reserved[i].At;
            long reservedInWindow = 0;
            for (int j = i; j >= 0 && Policy.ExpiryOf(reserved[j].At) > due; j--)
            {
                reservedInWindow += reserved[j].Cost;
            }

            shift = Math.Min(shift, due - WhenAtMost(granted, Policy.Limit - reservedInWindow));
        }

        return Math.Max(0, shift);
    }

    private ImmutableArray<LogEntry> Compact(ImmutableArray<LogEntry> log)
    {
        long sliceMs = Math.Max(1, Policy.WindowMs / MaxEntries);
        var compacted = new List<LogEntry>(log.Length);
        foreach (LogEntry entry in log)
        {
            // New requests are served after the last reservation, so an entry that expires before then cannot delay them and need not keep
            // its own time. It is merged rather than dropped, because its tokens matter again if that reservation is cancelled.
            bool expiresBeforeLast = Policy.ExpiryOf(entry.At) <= log[^1].At;

            // Reservations stay separate as long as possible, so that CancelReservation can find them by their time.
            bool mayMerge = entry.At <= At || log.Length > MaxEntriesWithReservations;
            if (compacted.Count > 0 && (expiresBeforeLast || (mayMerge && compacted[^1].At / sliceMs == entry.At / sliceMs)))
            {
                compacted[^1] = new LogEntry(entry.At, compacted[^1].Cost + entry.Cost);
            }
            else
            {
                compacted.Add(entry);
            }
        }

        return [.. compacted];
    }
}

/// <summary>An entry in the log of a <see cref="SlidingWindow"/>.</summary>
/// <param name="At">When the tokens were or will be granted.</param>
/// <param name="Cost">The number of tokens.</param>
internal readonly record struct LogEntry(long At, long Cost);
