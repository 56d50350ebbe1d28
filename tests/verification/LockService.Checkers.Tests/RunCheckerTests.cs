using LockService.Testing.Histories;
using Xunit;
using static LockService.Checkers.Tests.Written;

namespace LockService.Checkers.Tests;

public sealed class RunCheckerTests
{
    private const string Parent = "/lockservice/locks";
    private static readonly TimeSpan s_hold = TimeSpan.FromSeconds(1);
    private static readonly LockOperation s_run = Grant("a", 0, 10, 1) with { MinHold = s_hold };
    private static readonly LockOperation s_release = s_run with { Call = LockCall.Release, Invoked = Ms(20), Completed = Ms(30) };

    [Fact]
    public void Grant_to_a_client_that_waited_while_the_job_completed_is_reported()
    {
        Assert.Single(Check([s_run, s_release], "a|b", "b|"));
        Assert.Single(Check([s_run, s_release], "a|b", "|b", "b|"));
        Assert.Empty(Check([s_run, s_release], "a|b", "|b", "|", "b|"));
    }

    [Fact]
    public void Takeover_after_an_expiry_or_a_reopening_is_accepted()
    {
        Assert.Empty(Check([s_run], "a|b", "b|"));
        Assert.Empty(Check([s_run, s_release with { Reopens = true }], "a|b", "b|"));
    }

    [Fact]
    public void Skip_must_name_the_latest_completed_run()
    {
        LockOperation skip = Grant("b", 50, 60, 0) with { Outcome = CallOutcome.Rejected, MinHold = s_hold, RanBy = ("a", 1) };

        Assert.Empty(Check([s_run, s_release, skip]));
        Assert.Single(Check([s_run, skip]));
        Assert.Single(Check([s_run, s_release with { Reopens = true }, skip]));
        Assert.Single(Check([s_run, s_release, skip with { RanBy = ("a", 0) }]));
        Assert.Single(Check([s_run, s_release, skip with { MinHold = TimeSpan.Zero }]));
        Assert.Single(Check([s_run, s_release, Grant("c", 35, 40, 2), skip]));
    }

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    /// <param name="operations">The history.</param>
    /// <param name="queues">The state after each transaction, as "holders|waiters", with one letter for each client.</param>
    private static IReadOnlyList<string> Check(LockOperation[] operations, params string[] queues) =>
        RunChecker
            .Check(queues.Select((queue, i) => new LoggedTransaction(i + 1, [Write(queue.Split('|'))])), Parent, History(operations))
            .Violations;

    private static LoggedChange Write(string[] sides)
    {
        string holders = string.Join(',', sides[0].Select(name => $$"""{"node":"{{name}}","owner":"{{name}}"}"""));
        string waiters = string.Join(
            ',',
            sides[1].Select(name => $$"""{"lease":{"owner":"{{name}}","minHoldMs":1000},"node":"{{name}}"}""")
        );
        return new($"{Parent}/l", $$"""{"holders":[{{holders}}],"waiters":[{{waiters}}]}""");
    }
}
