namespace LockService.Testing.Histories;

/// <summary>
/// Semaphores as clients see them: at each grant no more permits are out than there are, counting only holders who were entitled to theirs before and after it;
/// and no member of a pool is out twice.
/// </summary>
public static class PermitChecker
{
    /// <summary>Checks the grants of all semaphores.</summary>
    /// <param name="history">What happened; operations have permits.</param>
    /// <param name="changes">What was set.</param>
    public static CheckReport Check(LockHistory history, IEnumerable<PermitChange> changes)
    {
        ArgumentNullException.ThrowIfNull(history);
        var limits = new PermitLimits(changes);
        var violations = new List<string>();
        int grants = 0;
        int most = 0;
        foreach (Tenure[] tenures in Tenure.ByLock(history))
        {
            for (int i = 0; i < tenures.Length; i++)
            {
                LockOperation grant = tenures[i].Grant;
                IReadOnlyList<PermitChange> allowed = limits.At(grant.Lock, grant.Token);
                LockOperation[] others =
                [
                    .. tenures.Take(i).Where(tenure => tenure.CertainUntil > grant.Completed).Select(tenure => tenure.Grant),
                ];
                grants++;
                most = Math.Max(most, others.Length + 1);
                violations.AddRange(Faults(grant, others, allowed));
            }
        }

        return new CheckReport(
            "permits",
            violations,
            new Dictionary<string, double> { ["grants"] = grants, ["most holders at once"] = most }
        );
    }

    private static IEnumerable<string> Faults(LockOperation grant, LockOperation[] others, IReadOnlyList<PermitChange> allowed)
    {
        foreach (LockOperation other in others.Where(other => other.Members.Intersect(grant.Members).Any()))
        {
            yield return $"{string.Join(", ", other.Members.Intersect(grant.Members))} was given to {grant} and to {other}.";
        }

        if (!allowed.Any(change => IsWithin(grant, others, change)))
        {
            yield return $"{others.Sum(other => other.Permits)} permits were out beside {grant}, and there were {string.Join(" or ", allowed.Select(change => change.Limit))}.";
        }
    }

    private static bool IsWithin(LockOperation grant, LockOperation[] others, PermitChange change) =>
        change.Members is { } members
            ? grant.Members.Count == grant.Permits && grant.Members.All(members.Contains)
            : grant.Members.Count == 0 && others.Sum(other => other.Permits) + grant.Permits <= change.Limit;
}
