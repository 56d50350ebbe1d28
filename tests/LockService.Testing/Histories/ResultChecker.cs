namespace LockService.Testing.Histories;

/// <summary>
/// Checks exactly-once processing. Consumers acknowledge a message, increment a counter and enqueue a result in one transaction, so every
/// message must be counted once and have one result.
/// </summary>
public static class ResultChecker
{
    /// <summary>Checks all messages.</summary>
    /// <param name="sent">The unique messages, with the outcome of enqueuing each.</param>
    /// <param name="results">The results, each identified by the message that it belongs to.</param>
    /// <param name="counted">The counter's final value.</param>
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
                .Where(result => !sent.TryGetValue(result, out CallOutcome outcome) || outcome == CallOutcome.Rejected)
                .Select(result => $"{result} has a result, and was never sent.")
        );
        if (counted != results.Count)
        {
            violations.Add($"{counted} messages were counted, and {results.Count} have results.");
        }

        return new CheckReport("results", violations, new Dictionary<string, double> { ["messages"] = sent.Count });
    }
}
