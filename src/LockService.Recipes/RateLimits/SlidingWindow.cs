using System.Collections.Immutable;

namespace LockService.Recipes;

/// <summary>
/// A limit that no window ever exceeds, wherever it begins: a sliding window log. It says when something was taken, in order, and that of those who wait with the time at which
/// they have it. So whoever comes next is behind them.
/// </summary>
/// <remarks>
/// The log stays short as in Figma's rate limiter of 2017, which counts parts of the window: beyond <see cref="MaxTakings"/> entries, those of the same 32nd of the window become
/// one, which counts from the last of them. So it errs on the strict side: what was taken may count for a 32nd longer, and 32 of 33 parts of the limit can always be had.
/// A period of the calendar is a window that ends for all at the same time. It has one entry.
/// </remarks>
/// <param name="At">When it was as it is here.</param>
/// <param name="Figures">Those of the last request.</param>
/// <param name="Takings">The log.</param>
internal sealed record SlidingWindow(long At, RateLimitFigures Figures, ImmutableArray<Taking> Takings) : RateLimitLevel(At, Figures)
{
    private const int MaxTakings = 32;

    /// <summary>With those who wait. Under figures that change each of them may have their turn at another time.</summary>
    private const int MaxWithWaiting = 4 * MaxTakings;

    internal override long Remaining => IsWaitedFor ? 0 : Math.Max(0, Figures.Limit - Used);

    internal override long ResetMs => Takings.IsEmpty ? 0 : Figures.Lapse(Takings[^1].At) - At;

    internal override bool IsWaitedFor => !Takings.IsEmpty && Takings[^1].At > At;

    protected override long Used => Sum(Takings.AsSpan());

    internal override RateLimitLevel Later(long now, RateLimitFigures figures)
    {
        long time = Math.Max(At, now);
        int over = 0;
        while (over < Takings.Length && figures.Lapse(Takings[over].At) <= time)
        {
            over++;
        }

        return this with
        {
            At = time,
            Figures = figures,
            Takings = over == 0 ? Takings : Takings[over..],
        };
    }

    internal override long WaitFor(long cost)
    {
        long due = Takings.IsEmpty ? At : Math.Max(At, Takings[^1].At);
        return Math.Max(due, WhenRoom(Takings.AsSpan(), Figures.Limit - cost)) - At;
    }

    internal override RateLimitLevel After(long cost)
    {
        long at = Entry(At + WaitFor(cost));
        ImmutableArray<Taking> takings =
            !Takings.IsEmpty && Takings[^1].At == at
                ? Takings.SetItem(Takings.Length - 1, new Taking(at, Takings[^1].Cost + cost))
                : Takings.Add(new Taking(at, cost));
        return this with { Takings = takings.Length > MaxTakings ? Shortened(takings) : takings };
    }

    internal override RateLimitLevel GivenBack(long cost)
    {
        Taking[] granted = [.. Takings.TakeWhile(one => one.At <= At)];
        ReadOnlySpan<Taking> waiting = Takings.AsSpan()[granted.Length..];
        if (granted.Length == 0)
        {
            // So many wait that nobody knows any more when the first of them has their turn. That is in less than a window, which is all that they could gain.
            return this;
        }

        // What was taken first goes first: it would be there again soonest, and nobody knows which of it was not used.
        for (int i = 0; i < granted.Length; i++)
        {
            long back = Math.Min(cost, granted[i].Cost);
            (granted[i], cost) = (granted[i] with { Cost = granted[i].Cost - back }, cost - back);
        }

        granted = [.. granted.Where(one => one.Cost > 0)];
        long sooner = waiting.IsEmpty ? 0 : long.MaxValue;
        for (int i = 0; i < waiting.Length; i++)
        {
            long due = waiting[i].At;
            long beside = 0;
            for (int j = i; j >= 0 && Figures.Lapse(waiting[j].At) > due; j--)
            {
                beside += waiting[j].Cost;
            }

            sooner = Math.Min(sooner, due - WhenRoom(granted, Figures.Limit - beside));
        }

        sooner = Math.Max(0, sooner);
        return this with
        {
            Takings = [.. granted, .. waiting.ToArray().Select(one => one with { At = Entry(one.At - sooner) })],
            SkippedMs = SkippedMs + sooner,
        };
    }

    internal override RateLimitLevel? LeftBy(long cost, long due)
    {
        // If so many wait that it has become one with others, it counts all the same.
        int index = Takings.IndexOf(Takings.FirstOrDefault(one => one.At == due && one.Cost >= cost));
        return index < 0
            ? null
            : this with
            {
                Takings =
                    Takings[index].Cost == cost
                        ? Takings.RemoveAt(index)
                        : Takings.SetItem(index, new Taking(due, Takings[index].Cost - cost)),
            };
    }

    /// <summary>With which time something is in the log that a caller has at some moment.</summary>
    private long Entry(long due) => Figures.Period?.StartOf(due) ?? due;

    private static long Sum(ReadOnlySpan<Taking> takings)
    {
        long sum = 0;
        foreach (Taking one in takings)
        {
            sum += one.Cost;
        }

        return sum;
    }

    /// <summary>From when on no more than so much of it counts.</summary>
    private long WhenRoom(ReadOnlySpan<Taking> takings, long most)
    {
        long time = At;
        long sum = Sum(takings);
        for (int i = 0; i < takings.Length && sum > most; i++)
        {
            sum -= takings[i].Cost;
            time = Math.Max(time, Figures.Lapse(takings[i].At));
        }

        return time;
    }

    private ImmutableArray<Taking> Shortened(ImmutableArray<Taking> takings)
    {
        long part = Math.Max(1, Figures.WindowMs / MaxTakings);
        var kept = new List<Taking>(takings.Length);
        foreach (Taking one in takings)
        {
            // Whoever comes next has their turn after the last one, when the first ones do not count any more. They would again if the last one left.
            bool isFirst = Figures.Lapse(one.At) <= takings[^1].At;
            // Those who wait have their turns when earlier entries lapse, so that they add few, and each is known by its time.
            bool isSummed = one.At <= At || takings.Length > MaxWithWaiting;
            if (kept.Count > 0 && (isFirst || (isSummed && kept[^1].At / part == one.At / part)))
            {
                kept[^1] = new Taking(one.At, kept[^1].Cost + one.Cost);
            }
            else
            {
                kept.Add(one);
            }
        }

        return [.. kept];
    }
}

/// <summary>What was taken at some moment.</summary>
/// <param name="At">The moment; of a period of the calendar its beginning.</param>
/// <param name="Cost">So much.</param>
internal readonly record struct Taking(long At, long Cost);
