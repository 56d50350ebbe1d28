using LockService.Testing.Histories;
using Xunit;
using static LockService.Verification.Tests.Checkers.Written;

namespace LockService.Verification.Tests.Checkers;

public sealed class OnceCheckerTests
{
    private static readonly LoaderTurn s_first = Turn(1, 0, 100, published: 120);
    private static readonly ValueRemoval s_removal = new("k", Ms(200), Ms(210));

    [Fact]
    public void Consecutive_loaders_are_accepted() =>
        Accepted([s_first, Turn(2, 1_200, 1_300, published: 1_320)], [Read("1", 150, 160), Read("2", 1_400, 1_410)]);

    [Fact]
    public void Overlapping_loaders_are_reported() => Rejected([s_first, Turn(2, 50, 150, published: 160) with { Invoked = Ms(0) }]);

    [Fact]
    public void Removal_ends_the_current_turn() =>
        Accepted(
            [Turn(1, 0, 500, published: 500) with { Outcome = CallOutcome.Rejected }, Turn(2, 250, 300, published: 310)],
            [],
            [s_removal]
        );

    [Fact]
    public void Publish_after_the_lease_ended_is_reported()
    {
        LoaderTurn late = Turn(1, 0, 100, published: 400);
        LoaderTurn next = Turn(2, 200, 450, published: 460);
        Rejected([late, next]);
        Rejected([late with { Outcome = CallOutcome.Unknown }, next], [Read("1", 420, 430)]);
        Accepted([late with { Outcome = CallOutcome.Rejected }, next]);
    }

    [Fact]
    public void Turn_granted_while_the_value_is_fresh_is_reported()
    {
        Rejected([s_first, Turn(2, 300, 400, published: 410)]);
        Accepted([s_first, Turn(2, 300, 400, published: 410)], [], [s_removal]);
    }

    [Fact]
    public void Read_of_an_unpublished_removed_expired_or_replaced_value_is_reported()
    {
        Rejected([s_first], [Read("x", 150, 160)]);
        Rejected([s_first], [Read("1", 220, 230)], [s_removal]);
        Rejected([s_first], [Read("1", 2_000, 2_010)]);
        Rejected([s_first, Turn(2, 1_200, 1_300, published: 1_320)], [Read("1", 1_400, 1_410)]);
    }

    private static void Accepted(LoaderTurn[] turns, ValueRead[]? reads = null, ValueRemoval[]? removals = null) =>
        Assert.Empty(new OnceChecker(turns, reads ?? [], removals ?? []).Check(0, TimeSpan.Zero, Ms(100)).Violations);

    private static void Rejected(LoaderTurn[] turns, ValueRead[]? reads = null, ValueRemoval[]? removals = null) =>
        Assert.NotEmpty(new OnceChecker(turns, reads ?? [], removals ?? []).Check(0, TimeSpan.Zero, Ms(100)).Violations);

    private static ValueRead Read(string value, int invoked, int completed) => new("k", value, Ms(invoked), Ms(completed));

    /// <summary>Builds a turn that publishes its token as the value. The publish takes 10 ms, and the value stays fresh for 1 s.</summary>
    private static LoaderTurn Turn(long token, int granted, int until, int published) =>
        new()
        {
            Key = "k",
            Token = token,
            Invoked = Ms(granted),
            Granted = Ms(granted),
            Until = Ms(until),
            Value = $"{token}",
            Outcome = CallOutcome.Done,
            PublishInvoked = Ms(published),
            PublishCompleted = Ms(published + 10),
            Keep = Ms(1_000),
        };
}
