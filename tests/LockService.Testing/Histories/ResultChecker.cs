namespace LockService.Testing.Histories;

/// <summary>Messages that are acknowledged, counted and answered with a result in one transaction: each of them once.</summary>
public static class ResultChecker
{
    /// <summary>Checks all messages.</summary>
    /// <param name="sent">The messages, no two the same, and what became of their sending.</param>
    /// <param name="results">The results, each as the message that it answers.</param>
    /// <param name="counted">How many messages were counted.</param>
    public static CheckReport Check(IReadOnlyDictionary<string, CallOutcome> sent, IReadOnlyList<string> results, long counted)
    {
        ArgumentNullException.ThrowIfNull(sent);
        ArgumentNullException.ThrowIfNull(results);
        var violations = new List<string>();
        violations.AddRange(
            results.GroupBy(result => result).Where(same => same.Count() > 1).Select(same => $"{same.Key} has {same.Count()} results.")
        );
        violations.AddRange(
            sent.Where(message => message.Value == CallOutcome.Done)
                .Select(message => message.Key)
                .Except(results)
                .Select(message => $"{message} has no result.")
        );
        violations.AddRange(
            results
                .Where(result => !sent.TryGetValue(result, out CallOutcome outcome) || outcome == CallOutcome.Refused)
                .Select(result => $"{result} has a result, and was never sent.")
        );
        if (counted != results.Count)
        {
            violations.Add($"{counted} messages were counted, and {results.Count} have results.");
        }

        return new CheckReport("results", violations, new Dictionary<string, double> { ["messages"] = sent.Count });
    }
}
