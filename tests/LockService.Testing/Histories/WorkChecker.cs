namespace LockService.Testing.Histories;

/// <summary>
/// Checks partition assignment from the group members' point of view. No two members may own a partition at the same time, and each new
/// owner must get a higher fencing token.
/// </summary>
public static class WorkChecker
{
    /// <summary>Checks the partitions of all groups. All members must have stopped.</summary>
    public static CheckReport Check(WorkHistory history)
    {
        ArgumentNullException.ThrowIfNull(history);
        var violations = new List<string>();
        IReadOnlyList<WorkSpan> all = history.Spans;
        foreach (IGrouping<(string, int), WorkSpan> partition in all.GroupBy(span => (span.Group, span.Partition)))
        {
            WorkSpan? latest = null;
            foreach (WorkSpan next in partition.OrderBy(span => span.From).ThenBy(span => span.Until))
            {
                if (latest is not null && next.From < latest.Until)
                {
                    violations.Add($"Two members work on one partition: {latest}, and {next}.");
                }

                // The same member may resume with the same token, after it paused because it was unsure whether its lease was still valid.
                if (latest is not null && (next.Token < latest.Token || (next.Token == latest.Token && next.Member != latest.Member)))
                {
                    violations.Add($"The token did not rise from {latest} to {next}.");
                }

                latest = latest is null || next.Until >= latest.Until ? next : latest;
            }
        }

        return new CheckReport(
            "partitions",
            violations,
            new Dictionary<string, double> { ["assignments"] = all.Count, ["members"] = all.DistinctBy(span => span.Member).Count() }
        );
    }
}
