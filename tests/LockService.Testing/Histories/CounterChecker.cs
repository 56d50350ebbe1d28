namespace LockService.Testing.Histories;

/// <summary>Checks that counters are linearizable and that increments are applied exactly once.</summary>
/// <remarks>
/// The checked properties:
/// <list type="bullet">
/// <item>No two increments return the same value.</item>
/// <item>An operation never sees a lower value than an operation that completed before it began.</item>
/// <item>No value includes an increment that was rejected or not yet sent.</item>
/// <item>The final value counts every acknowledged increment, plus at most the increments with an unknown outcome.</item>
/// </list>
/// </remarks>
public static class CounterChecker
{
    /// <summary>Checks all counters.</summary>
    /// <param name="history">The recorded operations.</param>
    /// <param name="last">The final value of each counter.</param>
    public static CheckReport Check(CounterHistory history, IReadOnlyDictionary<string, long> last)
    {
        ArgumentNullException.ThrowIfNull(history);
        ArgumentNullException.ThrowIfNull(last);
        var violations = new List<string>();
        int done = 0;
        int open = 0;
        int reads = 0;
        ILookup<string, CounterOperation> byCounter = history.Operations.ToLookup(operation => operation.Counter);
        foreach (IGrouping<string, CounterOperation> counter in byCounter)
        {
            CounterOperation[] succeeded = [.. counter.Where(operation => operation.Outcome == CallOutcome.Done)];
            CounterOperation[] increments = [.. succeeded.Where(operation => !operation.IsRead)];
            CounterOperation[] unknown = [.. counter.Where(operation => operation is { IsRead: false, Outcome: CallOutcome.Unknown })];
            done += increments.Length;
            open += unknown.Length;
            reads += succeeded.Length - increments.Length;

            violations.AddRange(
                increments
                    .Where(increment => increment.Values.Distinct().Count() != 1)
                    .Select(increment => $"One increment has several values: {increment}.")
            );
            violations.AddRange(
                increments
                    .GroupBy(increment => increment.Values[0])
                    .Where(same => same.Count() > 1)
                    .Select(same => $"Increments have the same value: {string.Join("; ", same)}.")
            );
            violations.AddRange(OrderViolations(succeeded));
            violations.AddRange(OutOfBounds(succeeded, increments, [.. increments, .. unknown]));
            violations.AddRange(Total(counter.Key, last, increments.Length, unknown.Length));
        }

        return new CheckReport(
            "counters",
            violations,
            new Dictionary<string, double>
            {
                ["counters"] = byCounter.Count,
                ["increments"] = done,
                ["unknown"] = open,
                ["reads"] = reads,
            }
        );
    }

    /// <summary>
    /// Finds operations that returned a lower value than an operation that completed before they began. An increment must return a higher
    /// one.
    /// </summary>
    private static IEnumerable<string> OrderViolations(CounterOperation[] succeeded)
    {
        CounterOperation[] answered = [.. succeeded.OrderBy(operation => operation.Completed)];
        CounterOperation? highest = null;
        int next = 0;
        foreach (CounterOperation operation in succeeded.OrderBy(operation => operation.Invoked))
        {
            for (; answered[next].Completed < operation.Invoked; next++)
            {
                highest = highest is null || answered[next].Values[0] > highest.Values[0] ? answered[next] : highest;
            }

            if (
                highest is not null
                && (operation.IsRead ? operation.Values[0] < highest.Values[0] : operation.Values[0] <= highest.Values[0])
            )
            {
                yield return $"The value did not rise from {highest} to {operation}.";
            }
        }
    }

    /// <summary>
    /// A value must include every increment that completed before the operation began, and cannot include an increment sent after it
    /// completed.
    /// </summary>
    private static IEnumerable<string> OutOfBounds(CounterOperation[] succeeded, CounterOperation[] increments, CounterOperation[] possible)
    {
        TimeSpan[] over = [.. increments.Select(increment => increment.Completed).Order()];
        TimeSpan[] sent = [.. possible.Select(increment => increment.Invoked).Order()];
        foreach (CounterOperation operation in succeeded)
        {
            int least = Before(over, operation.Invoked) + (operation.IsRead ? 0 : 1);
            int most = Before(sent, operation.Completed);
            if (operation.Values[0] < least || operation.Values[0] > most)
            {
                yield return $"There must be {least} to {most} increments: {operation}.";
            }
        }
    }

    private static IEnumerable<string> Total(string counter, IReadOnlyDictionary<string, long> last, int done, int open)
    {
        if (!last.TryGetValue(counter, out long value))
        {
            yield return $"The final value of {counter} was not read.";
        }
        else if (value < done || value > done + open)
        {
            yield return $"{counter} is {value} after {done} acknowledged increments and {open} with an unknown outcome.";
        }
    }

    /// <summary>Counts the times in <paramref name="sorted"/> that are earlier than <paramref name="moment"/>.</summary>
    private static int Before(TimeSpan[] sorted, TimeSpan moment)
    {
        int low = 0;
        int high = sorted.Length;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = sorted[middle] < moment ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
