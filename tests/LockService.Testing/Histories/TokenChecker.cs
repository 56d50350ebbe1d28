namespace LockService.Testing.Histories;

/// <summary>
/// Checks fencing tokens. Each lease belongs to one client and keeps one token. Unless both are shared, two leases have different tokens,
/// and a lease requested after another was granted has the higher one.
/// </summary>
public static class TokenChecker
{
    /// <summary>Checks the tokens of all locks.</summary>
    public static CheckReport Check(LockHistory history)
    {
        var violations = new List<string>();
        int compared = 0;
        LockOperation[] grants = [.. history.Operations.Where(o => o is { Call: LockCall.Acquire, Outcome: CallOutcome.Done })];
        violations.AddRange(
            grants
                .GroupBy(grant => grant.LeaseId)
                .Where(same => same.Count() > 1)
                .Select(same => $"One lease was given to two callers: {string.Join("; ", same)}.")
        );
        var tokens = grants.DistinctBy(grant => grant.LeaseId).ToDictionary(grant => grant.LeaseId, grant => grant.Token);
        violations.AddRange(
            history
                .Operations.Where(o =>
                    o is { Call: LockCall.Renew, Outcome: CallOutcome.Done }
                    && tokens.TryGetValue(o.LeaseId, out long token)
                    && token != o.Token
                )
                .Select(renewal => $"The token of a lease changed from {tokens[renewal.LeaseId]}: {renewal}.")
        );

        foreach (LockOperation[] ofLock in grants.GroupBy(grant => grant.Lock).Select(group => group.ToArray()))
        {
            compared += ofLock.Length;
            violations.AddRange(
                ofLock
                    .GroupBy(grant => grant.Token)
                    .Where(same => same.DistinctBy(grant => grant.LeaseId).Count() > 1 && same.Any(grant => !grant.Shared))
                    .Select(same => $"One token was given with two leases: {string.Join("; ", same)}.")
            );
            violations.AddRange(OrderViolations(ofLock));
        }

        return new CheckReport("tokens", violations, new Dictionary<string, double> { ["grants"] = compared });
    }

    /// <summary>
    /// Finds grants whose token is not higher than that of every conflicting grant that completed before they were requested.
    /// </summary>
    private static IEnumerable<string> OrderViolations(LockOperation[] grants)
    {
        LockOperation[] answered = [.. grants.OrderBy(grant => grant.Completed)];
        LockOperation? highest = null;
        LockOperation? highestExclusive = null;
        int next = 0;
        foreach (LockOperation grant in grants.OrderBy(grant => grant.Invoked))
        {
            for (; answered[next].Completed < grant.Invoked; next++)
            {
                LockOperation before = answered[next];
                highest = highest is null || before.Token > highest.Token ? before : highest;
                highestExclusive =
                    !before.Shared && (highestExclusive is null || before.Token > highestExclusive.Token) ? before : highestExclusive;
            }

            if ((grant.Shared ? highestExclusive : highest) is { } earlier && earlier.Token >= grant.Token)
            {
                yield return $"The token did not rise from {earlier} to {grant}.";
            }
        }
    }
}
