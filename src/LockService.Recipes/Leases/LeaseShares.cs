using LockService.Recipes.Store.Commit;

namespace LockService.Recipes.Leases;

/// <summary>
/// Keeps one principal from holding so many things that there are no names left for others. Leases come and go too fast to be written down for that. But each instance
/// times those that it has granted, so that it can count them, and allows its part of the share.
/// </summary>
internal sealed class LeaseShares(LeaseServices services)
{
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(1);

    private readonly StoreLimits _limits = services.Lanes.Budget.Limits;
    private Tally _last = new([], 0, long.MinValue);

    /// <summary>Refuses a principal who holds their share already.</summary>
    /// <param name="principal">Null if nobody says who they are.</param>
    /// <exception cref="QuotaExceededException">They do. Nothing was done.</exception>
    internal void RequireRoom(string? principal)
    {
        int limit = Math.Max(1, (int)((long)_limits.Names * _limits.SharePercent / 100 / (services.Lanes.Budget.OtherInstances + 1)));
        int leases = principal is null || _limits.SharePercent == 100 ? 0 : services.Leases.Count;
        if (leases < limit / MultiLocks.MaxLocks)
        {
            return;
        }

        Tally tally = _last;
        if (
            tally.CountedAt == long.MinValue
            || leases - tally.Leases > limit / 16
            || services.Clock.GetElapsedTime(tally.CountedAt) > s_maxAge
        )
        {
            _last = tally = new Tally(Count(), leases, services.Clock.GetTimestamp());
        }

        if (tally.Names.GetValueOrDefault(principal!) is var held && held >= limit)
        {
            throw new QuotaExceededException("names that one caller holds", held, limit, StoreBudget.RetryAfter);
        }
    }

    private Dictionary<string, int> Count()
    {
        var names = new Dictionary<string, int>();
        foreach ((string path, object? content, _) in services.Leases.Present())
        {
            if (content is HeldLease { Record: { Principal: { } principal } record } && record.Instance == services.InstanceId)
            {
                names[principal] = names.GetValueOrDefault(principal) + (record.Locks?.Count ?? 1);
            }
        }

        return names;
    }

    /// <param name="Names">How many each principal holds.</param>
    /// <param name="Leases">How many leases there were.</param>
    /// <param name="CountedAt">When they were counted, as a timestamp of the clock.</param>
    private sealed record Tally(Dictionary<string, int> Names, int Leases, long CountedAt);
}
