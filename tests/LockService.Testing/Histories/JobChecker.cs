namespace LockService.Testing.Histories;

/// <summary>A machine that was to see to it that a job is run once in a period. Times are on one monotonic clock.</summary>
public sealed record JobCaller
{
    /// <summary>The job.</summary>
    public required string Job { get; init; }

    /// <summary>The caller, as the others are told of it.</summary>
    public required string Name { get; init; }

    /// <summary>When it was started.</summary>
    public required TimeSpan Invoked { get; init; }

    /// <summary>When it had ended.</summary>
    public required TimeSpan Ended { get; init; }

    /// <summary>For how long after it has got the job nobody else is to run it, if it does.</summary>
    public required TimeSpan Closed { get; init; }

    /// <summary>From when to when its job was seen at work; null if it ran none.</summary>
    public (TimeSpan From, TimeSpan To)? Work { get; init; }

    /// <summary>Whether its job has come to its end.</summary>
    public bool IsDone { get; init; }

    /// <summary>Its exit code; null if it was killed.</summary>
    public int? ExitCode { get; init; }

    /// <summary>Whether it said that it could not tell the service of the end. Its lease runs out then, and the next one does the job again.</summary>
    public bool IsUntold { get; init; }

    /// <summary>Who has run the job, as it was told; null if it was not.</summary>
    public string? RunBy { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Name} for {Job} from {Invoked.TotalMilliseconds:F0} to {Ended.TotalMilliseconds:F0} ms, "
        + (
            Work is var (from, to)
                ? $"at work from {from.TotalMilliseconds:F0} to {to.TotalMilliseconds:F0} ms{(IsDone ? "" : " and not done")}"
                : $"told that {RunBy} has run it"
        )
        + $", exit code {ExitCode}";
}

/// <summary>
/// Jobs that are run once in a period, however many machines try: nobody runs one while another one does, or after somebody has done it, and whoever is told that it was
/// done is told the truth.
/// </summary>
public static class JobChecker
{
    /// <summary>Checks all jobs.</summary>
    /// <param name="callers">All that tried.</param>
    /// <param name="early">How much too early a period may be over.</param>
    /// <param name="late">How much too late, given the end of a job and when somebody was told of it.</param>
    public static CheckReport Check(IReadOnlyList<JobCaller> callers, TimeSpan early, Func<TimeSpan, TimeSpan, TimeSpan> late)
    {
        ArgumentNullException.ThrowIfNull(callers);
        var violations = new List<string>();
        foreach (IGrouping<string, JobCaller> job in callers.GroupBy(one => one.Job))
        {
            JobCaller[] runs = [.. job.Where(one => one.Work is not null)];
            violations.AddRange(
                from one in runs
                from next in runs
                where next != one && next.Work!.Value.From >= one.Work!.Value.From
                where
                    next.Work!.Value.From <= one.Work!.Value.To
                    || (IsSettled(one) && next.Work!.Value.From < one.Invoked + one.Closed - early)
                select $"It was run twice: by {one}; by {next}."
            );
            foreach (JobCaller one in job.Where(one => one.RunBy is not null))
            {
                if (Array.FindLast(runs, run => run.Name == one.RunBy && run.IsDone) is not { Work: var (_, end) } run)
                {
                    violations.Add($"It was told of somebody who has not done it: {one}.");
                }
                else if (end + run.Closed + late(end, one.Invoked) <= one.Invoked)
                {
                    violations.Add($"It was told of a run whose period was long over: {one}; {run}.");
                }
            }
        }

        violations.AddRange(
            callers
                .Where(one => one is { ExitCode: 0, IsDone: false, RunBy: null })
                .Select(one => $"It ended well, and nobody has done the job: {one}.")
        );
        return new CheckReport(
            "jobs",
            violations,
            new Dictionary<string, double>
            {
                ["jobs"] = callers.Select(one => one.Job).Distinct().Count(),
                ["callers"] = callers.Count,
                ["done"] = callers.Count(IsSettled),
                ["told that it was done"] = callers.Count(one => one.RunBy is not null),
                ["killed"] = callers.Count(one => one.ExitCode is null),
                ["killed at work"] = callers.Count(one => one is { ExitCode: null, Work: not null }),
                ["done, and the service not told"] = callers.Count(one => one.IsUntold),
                ["gave up"] = callers.Count(one => one.ExitCode > 0),
            }
        );
    }

    /// <summary>Whether the job is done for the whole period.</summary>
    private static bool IsSettled(JobCaller caller) => caller is { ExitCode: 0, IsDone: true, IsUntold: false };
}
