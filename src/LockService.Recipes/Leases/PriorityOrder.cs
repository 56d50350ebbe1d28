namespace LockService.Recipes.Leases;

/// <summary>
/// The order in which waiters have their turns: the highest priority first, and first come, first served within each. So that nobody waits for ever, whoever has waited
/// longest is next after <see cref="MaxOvertakings"/> others that came later and went first. Two callers of the same priority stand in the same order in all queues.
/// </summary>
internal static class PriorityOrder
{
    /// <summary>How many callers go before the one that has waited longest, one after the other.</summary>
    internal const int MaxOvertakings = 9;

    /// <summary>Puts waiters into that order.</summary>
    /// <param name="waiters">In the order in which they came.</param>
    /// <param name="overtakings">How many went before the first of them already.</param>
    internal static IReadOnlyList<Waiter> Of(IReadOnlyList<Waiter> waiters, int overtakings)
    {
        if (!waiters.Any(one => one.Priority > 0 || one.IsNamed))
        {
            return waiters;
        }

        Waiter[] ranked = [.. waiters.OrderByDescending(RankOf)];
        var order = new List<Waiter>(ranked.Length);
        var placed = new HashSet<string>(ranked.Length);
        for (int oldest = 0, highest = 0; order.Count < ranked.Length; )
        {
            while (oldest < ranked.Length && (waiters[oldest].IsPaused || placed.Contains(waiters[oldest].Node)))
            {
                oldest++;
            }

            while (placed.Contains(ranked[highest].Node))
            {
                highest++;
            }

            Waiter? longest = oldest < ranked.Length ? waiters[oldest] : null;
            Waiter next = longest is not null && overtakings >= MaxOvertakings && !ranked[highest].IsNamed ? longest : ranked[highest];
            overtakings = next.IsPaused ? overtakings : After(overtakings, next, longest);
            placed.Add(next.Node);
            order.Add(next);
        }

        return order;
    }

    /// <summary>How many have gone before the one that has waited longest, now that one more has had its turn.</summary>
    /// <param name="overtakings">How many it were before.</param>
    /// <param name="next">Who has had its turn.</param>
    /// <param name="longest">Who had waited longest then; null if nobody waited whose caller is there.</param>
    internal static int After(int overtakings, Waiter next, Waiter? longest) =>
        longest is null || longest.Node == next.Node ? 0
        : next.Priority > longest.Priority ? Math.Min(overtakings + 1, MaxOvertakings)
        : overtakings;

    /// <summary>A successor that was named comes first, and then whoever converts a lease, for which others have to go.</summary>
    private static int RankOf(Waiter waiter) =>
        waiter.IsNamed ? int.MaxValue
        : waiter.Converts is not null ? int.MaxValue - 1
        : waiter.Priority;
}
