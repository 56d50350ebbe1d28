using LockService.Testing.Histories;
using Xunit;
using static LockService.Api.Tests.Histories.Written;

namespace LockService.Api.Tests.Histories;

public sealed class JobCheckerTests
{
    private static readonly JobCaller s_first = Run("a", 0, 100, 200);
    private static readonly JobCaller s_killed = s_first with { ExitCode = null, IsDone = false };
    private static readonly JobCaller s_told = new()
    {
        Job = "report",
        Name = "b",
        Invoked = Ms(300),
        Ended = Ms(310),
        Closed = Ms(1000),
        ExitCode = 0,
        RunBy = "a",
    };

    [Fact]
    public void A_job_that_one_runs_and_the_others_hear_of_is_accepted() => Accepted(s_first, s_told);

    [Fact]
    public void One_that_is_run_again_in_the_next_period_is_accepted() => Accepted(s_first, Run("b", 900, 950, 1000));

    [Fact]
    public void One_that_is_run_again_in_the_same_period_is_found()
    {
        Rejected(s_first, Run("b", 300, 400, 500));
        Rejected(s_first, Run("b", 300, 400, 500) with { ExitCode = null, IsDone = false });
    }

    [Fact]
    public void It_is_run_again_if_its_runner_was_killed_or_could_not_tell_of_its_end()
    {
        Accepted(s_killed, Run("b", 50, 400, 500));
        Accepted(s_first with { IsUntold = true }, Run("b", 50, 400, 500));
    }

    [Fact]
    public void Two_who_run_it_at_once_are_found() => Rejected(s_killed, Run("b", 50, 150, 250));

    [Fact]
    public void Who_is_told_that_it_was_done_although_it_was_not_is_found()
    {
        Rejected(s_killed, s_told);
        Rejected(s_told);
        Rejected(s_first, s_told with { Invoked = Ms(2000), Ended = Ms(2010) });
    }

    [Fact]
    public void Who_has_nothing_to_say_for_itself_is_found() => Rejected(s_first, s_told with { RunBy = null });

    private static JobCaller Run(string name, int invoked, int from, int to) =>
        new()
        {
            Job = "report",
            Name = name,
            Invoked = Ms(invoked),
            Ended = Ms(to + 10),
            Closed = Ms(1000),
            Work = (Ms(from), Ms(to)),
            IsDone = true,
            ExitCode = 0,
        };

    private static void Accepted(params JobCaller[] callers) =>
        Assert.Empty(JobChecker.Check(callers, early: Ms(100), late: (_, _) => Ms(500)).Violations);

    private static void Rejected(params JobCaller[] callers) =>
        Assert.Single(JobChecker.Check(callers, early: Ms(100), late: (_, _) => Ms(500)).Violations);
}
