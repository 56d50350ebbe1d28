namespace LockService.Testing.Histories;

/// <summary>
/// Checks semaphores from the clients' point of view. At each grant, the permits of all clients that certainly still hold theirs must not
/// exceed the limit.
/// </summary>
public static class PermitChecker
{
    /// <summary>Checks the grants of all semaphores.</summary>
    /// <param name="history">The recorded operations, with <see cref="LockOperation.Permits"/> set.</param>
    /// <param name="changes">The changes to the semaphores' limits.</param>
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
            new Dictionary<string, double> { ["grants"] = grants, ["max concurrent holders"] = most }
        );
    }

    private static IEnumerable<string> Faults(LockOperation grant, LockOperation[] others, IReadOnlyList<PermitChange> allowed)
    {
        if (!allowed.Any(change => others.Sum(other => other.Permits) + grant.Permits <= change.Limit))
        {
            yield return $"{others.Sum(other => other.Permits)} permits were held in addition to {grant}, but the limit was {string.Join(" or ", allowed.Select(change => change.Limit))}.";
        }
    }
}
