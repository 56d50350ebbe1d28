using LockService.Testing.Histories;
using Xunit;
using static LockService.Verification.Tests.Checkers.Written;

namespace LockService.Verification.Tests.Checkers;

public sealed class JobCheckerTests
{
    private static readonly JobCaller s_first = Run(0, 100, 200);
    private static readonly JobCaller s_killed = s_first with { ExitCode = null, IsDone = false };
    private static readonly JobCaller s_skipped = new()
    {
        Job = "report",
        Period = "monday",
        Invoked = Ms(300),
        Ended = Ms(310),
        Remembered = Ms(1000),
        ExitCode = 0,
        IsSkipped = true,
    };

    [Fact]
    public void Job_run_by_one_process_and_skipped_by_another_is_accepted() => Accepted(s_first, s_skipped);

    [Fact]
    public void Second_run_for_the_next_period_is_accepted() => Accepted(s_first, Run(300, 400, 500) with { Period = "tuesday" });

    [Fact]
    public void Second_run_after_the_counter_has_expired_is_accepted() => Accepted(s_first, Run(900, 1200, 1300));

    [Fact]
    public void Second_run_in_the_same_period_is_reported()
    {
        Rejected(s_first, Run(300, 400, 500));
        Rejected(s_first, Run(300, 400, 500) with { ExitCode = null, IsDone = false });
    }

    [Fact]
    public void Second_run_is_accepted_if_the_first_was_killed_or_not_reported()
    {
        Accepted(s_killed, Run(50, 400, 500));
        Accepted(s_first with { ExitCode = 125 }, Run(50, 400, 500));
    }

    [Fact]
    public void Overlapping_runs_are_reported() => Rejected(s_killed, Run(50, 150, 250));

    [Fact]
    public void Skip_without_a_completed_run_in_the_period_is_reported()
    {
        Rejected(s_killed, s_skipped);
        Rejected(s_skipped);
        Rejected(s_first, s_skipped with { Period = "tuesday" });
        Rejected(Run(0, 100, 900), s_skipped);
    }

    [Fact]
    public void Successful_exit_without_a_run_or_skip_is_reported() => Rejected(s_first, s_skipped with { IsSkipped = false });

    private static JobCaller Run(int invoked, int from, int to) =>
        new()
        {
            Job = "report",
            Period = "monday",
            Invoked = Ms(invoked),
            Ended = Ms(to + 10),
            Remembered = Ms(1000),
            Work = (Ms(from), Ms(to)),
            IsDone = true,
            ExitCode = 0,
        };

    private static void Accepted(params JobCaller[] callers) => Assert.Empty(JobChecker.Check(callers, tolerance: Ms(100)).Violations);

    private static void Rejected(params JobCaller[] callers) => Assert.Single(JobChecker.Check(callers, tolerance: Ms(100)).Violations);
}
