namespace LockService.Recipes.Leases.Tracking;

/// <summary>Orders tracked leases by the time at which their znodes are read next. The lock of <see cref="LeaseExpiryTable"/> guards it.</summary>
/// <remarks>
/// Prioritized leases and each <see cref="ExpiryCategory"/> have their own set, so that a mass expiry in one set does not delay the others.
/// They are sorted sets rather than heaps, so that a released lease can be removed at once.
/// </remarks>
internal sealed class ExpirySchedule
{
    private static readonly Comparer<TrackedLease> s_byDueTime = Comparer<TrackedLease>.Create(
        (lease, other) => (lease.Due, lease.Number).CompareTo((other.Due, other.Number))
    );

    private readonly SortedSet<TrackedLease> _prioritized = new(s_byDueTime);
    private readonly Dictionary<ExpiryCategory, SortedSet<TrackedLease>> _byCategory = [];

    /// <summary>The earliest due time; null if no lease is scheduled.</summary>
    internal long? NextDue => _byCategory.Values.Prepend(_prioritized).Min(set => set.Min?.Due);

    /// <summary>Schedules a lease, or moves it to another time.</summary>
    internal void Set(TrackedLease lease, long due)
    {
        Remove(lease);
        lease.Due = due;
        if (due <= lease.PriorityUntil)
        {
            lease.Schedule = _prioritized;
        }
        else
        {
            lease.Schedule = SetOf(lease.Category);
        }

        lease.Schedule.Add(lease);
    }

    internal static void Remove(TrackedLease lease)
    {
        lease.Schedule?.Remove(lease);
        lease.Schedule = null;
    }

    /// <summary>Removes the due leases, which enter <see cref="TrackingPhase.Reading"/>.</summary>
    /// <param name="maxBatchSize">The maximum number of leases to take from one set.</param>
    /// <param name="dueAt">When a lease is really due. A lease that was renewed since it was scheduled is moved instead of taken.</param>
    /// <returns>One batch for each set that had due leases, the prioritized leases first.</returns>
    internal List<List<TrackedLease>> TakeDue(long now, int maxBatchSize, Func<TrackedLease, long> dueAt)
    {
        List<List<TrackedLease>> batches = [];
        SortedSet<TrackedLease>[] sets = [_prioritized, .. _byCategory.Values];
        foreach (SortedSet<TrackedLease> set in sets)
        {
            List<TrackedLease> batch = TakeDue(set, now, maxBatchSize, dueAt);
            if (batch.Count > 0)
            {
                batches.Add(batch);
            }
        }

        return batches;
    }

    private List<TrackedLease> TakeDue(SortedSet<TrackedLease> set, long now, int maxBatchSize, Func<TrackedLease, long> dueAt)
    {
        List<TrackedLease> batch = [];
        for (int visited = 0; visited < LeaseExpiryTable.MaxVisited && batch.Count < maxBatchSize; visited++)
        {
            if (set.Min is not { } lease || lease.Due > now)
            {
                break;
            }

            long due = dueAt(lease);
            if (due > now)
            {
                Set(lease, due);
                continue;
            }

            Remove(lease);
            lease.Phase = TrackingPhase.Reading;
            batch.Add(lease);
        }

        return batch;
    }

    private SortedSet<TrackedLease> SetOf(ExpiryCategory category)
    {
        if (!_byCategory.TryGetValue(category, out SortedSet<TrackedLease>? set))
        {
            set = new SortedSet<TrackedLease>(s_byDueTime);
            _byCategory.Add(category, set);
        }

        return set;
    }
}
