using LockService.Testing.Histories;
using Xunit;

namespace LockService.Verification.Tests.Checkers;

/// <summary>Times are in seconds. The lock is always released at 10.</summary>
public sealed class ProgressCheckerTests
{
    [Fact]
    public void Grant_within_15s_is_accepted() => Assert.Empty(Check(granted: 25, Writes(0, 60)));

    [Fact]
    public void Grant_after_15s_is_reported() => Assert.Single(Check(granted: 26, Writes(0, 60)));

    [Fact]
    public void Waiter_that_is_never_granted_is_reported() => Assert.Single(Check(granted: null, Writes(0, 60)));

    [Fact]
    public void Health_of_an_instance_that_is_not_the_fallback_does_not_count() => Assert.Empty(Check(granted: null, []));

    [Fact]
    public void Time_on_a_stalling_machine_does_not_count() => Assert.Empty(Check(granted: 60, Writes(0, 60, perSecond: 2)));

    [Fact]
    public void Short_stall_does_not_restart_the_count() => Assert.Single(Check(granted: 30, [.. Writes(0, 20), .. Writes(21, 60)]));

    [Theory]
    [InlineData(37, 0)]
    [InlineData(38, 1)]
    public void Outage_of_the_fallback_or_another_fault_restarts_the_count(int granted, int violations)
    {
        Assert.Equal(violations, Check(granted, [.. Writes(0, 20), .. Writes(22, 60)]).Count);
        Assert.Equal(violations, Check(granted, Writes(0, 60), TimeSpan.FromSeconds(22)).Count);
    }

    [Fact]
    public void Later_fault_does_not_excuse_a_missed_limit() => Assert.Single(Check(granted: 31, Writes(0, 60), TimeSpan.FromSeconds(30)));

    private static TimeSpan[] Writes(int from, int to, int perSecond = 10) =>
        [.. Enumerable.Range(from * perSecond, ((to - from) * perSecond) + 1).Select(i => TimeSpan.FromMilliseconds(i * 1000 / perSecond))];

    private static IReadOnlyList<string> Check(int? granted, TimeSpan[] writes, params TimeSpan[] faultStarts)
    {
        var vacancy = new Vacancy("report", Fallback: 1, TimeSpan.FromSeconds(10), granted * TimeSpan.FromSeconds(1));
        return ProgressChecker.Check([vacancy], [Writes(0, 60), writes], faultStarts).Violations;
    }
}
