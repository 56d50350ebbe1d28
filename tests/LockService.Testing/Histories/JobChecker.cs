namespace LockService.Testing.Histories;

/// <summary>One process that tried to run a job that must run once per period. Times are on one monotonic clock.</summary>
public sealed record JobCaller
{
    /// <summary>The job's name.</summary>
    public required string Job { get; init; }

    /// <summary>When the process started.</summary>
    public required TimeSpan Invoked { get; init; }

    /// <summary>When the process exited.</summary>
    public required TimeSpan Ended { get; init; }

    /// <summary>How long the service remembers a success: the TTL of the period's counter.</summary>
    public required TimeSpan Remembered { get; init; }

    /// <summary>The name of the period for which the process ran or skipped the job; null if it did neither.</summary>
    public string? Period { get; init; }

    /// <summary>If set, the process did not name its period, which is one from <see cref="Period"/> to this one. Names sort by time.</summary>
    public string? LastPeriod { get; init; }

    /// <summary>When the job was observed running in this process, or null if it did not run.</summary>
    public (TimeSpan From, TimeSpan To)? Work { get; init; }

    /// <summary>Whether the job ran to completion.</summary>
    public bool IsDone { get; init; }

    /// <summary>The process's exit code, or null if it was killed.</summary>
    public int? ExitCode { get; init; }

    /// <summary>Whether the process treated the job as already done.</summary>
    public bool IsSkipped { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Job} for {Period} from {Invoked.TotalMilliseconds:F0} to {Ended.TotalMilliseconds:F0} ms, "
        + (
            Work is var (from, to)
                ? $"running from {from.TotalMilliseconds:F0} to {to.TotalMilliseconds:F0} ms{(IsDone ? "" : " and not done")}"
                : "not running"
        )
        + $", exit code {ExitCode}";
}

/// <summary>
/// Checks jobs that must run once per period, however many processes try. Runs must not overlap, a completed job must not run again for its
/// period, and a process may skip the job only if another one really completed it.
/// </summary>
public static class JobChecker
{
    /// <summary>Checks all jobs.</summary>
    /// <param name="callers">Every process that tried to run a job.</param>
    /// <param name="tolerance">The tolerance for clock error.</param>
    public static CheckReport Check(IReadOnlyList<JobCaller> callers, TimeSpan tolerance)
    {
        ArgumentNullException.ThrowIfNull(callers);
        var violations = new List<string>();
        foreach (IGrouping<string, JobCaller> job in callers.GroupBy(caller => caller.Job))
        {
            JobCaller[] runs = [.. job.Where(caller => caller.Work is not null)];
            violations.AddRange(
                from one in runs
                from next in runs
                where next != one && next.Work!.Value.From >= one.Work!.Value.From
                where
                    next.Work!.Value.From <= one.Work!.Value.To
                    || (
                        IsSettled(one)
                        && next.Period == one.Period
                        && next.Work!.Value.From < one.Work!.Value.To + one.Remembered - tolerance
                    )
                select $"The job ran twice: {one}; {next}."
            );
            violations.AddRange(
                from one in job
                where
                    one.IsSkipped
                    && !runs.Any(run => run.IsDone && MayBeFor(one, run.Period) && run.Work!.Value.To <= one.Ended + tolerance)
                select $"The job was skipped although no run had completed for its period: {one}."
            );
        }

        violations.AddRange(
            callers
                .Where(caller => caller is { ExitCode: 0, IsDone: false, IsSkipped: false })
                .Select(caller => $"The process succeeded although it neither ran nor skipped the job: {caller}.")
        );
        return new CheckReport(
            "jobs",
            violations,
            new Dictionary<string, double>
            {
                ["jobs"] = callers.Select(caller => caller.Job).Distinct().Count(),
                ["callers"] = callers.Count,
                ["done"] = callers.Count(IsSettled),
                ["skipped"] = callers.Count(caller => caller.IsSkipped),
                ["killed"] = callers.Count(caller => caller.ExitCode is null),
                ["killed while running"] = callers.Count(caller => caller is { ExitCode: null, Work: not null }),
                ["done but not reported"] = callers.Count(caller => caller.IsDone && !IsSettled(caller)),
                ["failed or gave up"] = callers.Count(caller => caller.ExitCode > 0),
            }
        );
    }

    private static bool MayBeFor(JobCaller caller, string? period) =>
        string.CompareOrdinal(caller.Period, period) <= 0 && string.CompareOrdinal(period, caller.LastPeriod ?? caller.Period) <= 0;

    /// <summary>Whether the process completed the job and reported it, so that the job must not run again in this period.</summary>
    private static bool IsSettled(JobCaller caller) => caller is { ExitCode: 0, IsDone: true };
}
