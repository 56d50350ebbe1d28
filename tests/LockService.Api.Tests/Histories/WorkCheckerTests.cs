using LockService.Testing;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.Api.Tests.Histories;

/// <summary>The checker finds what no group should do to its members, and the member that it relies on behaves.</summary>
public sealed class WorkCheckerTests
{
    private readonly ManualClock _clock = new();
    private readonly WorkHistory _history;

    public WorkCheckerTests() => _history = new WorkHistory(clock: _clock);

    [Fact]
    public void A_partition_that_goes_from_one_to_the_next_is_accepted() =>
        Accepted(Span("a", 1, 0, 10), Span("b", 2, 10, 20), Span("b", 2, 30, 40));

    [Fact]
    public void Two_members_at_one_moment_are_found() => Rejected(Span("a", 1, 0, 10), Span("b", 2, 9, 20));

    [Fact]
    public void A_member_within_the_time_of_another_one_does_not_hide_a_third() =>
        Rejected(2, Span("a", 1, 0, 30), Span("b", 2, 5, 6), Span("c", 3, 10, 20));

    [Fact]
    public void A_token_that_does_not_rise_is_found()
    {
        Rejected(Span("a", 2, 0, 10), Span("b", 1, 10, 20));
        Rejected(Span("a", 2, 0, 10), Span("b", 2, 10, 20));
    }

    [Fact]
    public void A_member_works_until_it_is_told_otherwise_or_its_lease_is_over()
    {
        var member = new WorkingMember(_history, "g", "a");
        member.Granted(TimeSpan.Zero, TimeSpan.FromSeconds(10));
        member.Told(2, [(1, 5), (2, 5)]);
        _clock.Advance(TimeSpan.FromSeconds(1));
        member.Told(1, []);
        member.Told(3, [(1, 5)]);
        _clock.Advance(TimeSpan.FromSeconds(20));
        member.Told(4, [(1, 5)]);

        Assert.Empty(member.Work);
        Assert.Equal(
            [
                new WorkSpan("g", 2, 5, "a", TimeSpan.Zero, TimeSpan.FromSeconds(1)),
                new WorkSpan("g", 1, 5, "a", TimeSpan.Zero, TimeSpan.FromSeconds(10)),
            ],
            _history.Spans
        );
    }

    private static WorkSpan Span(string member, long token, int from, int until) =>
        new("g", 1, token, member, TimeSpan.FromSeconds(from), TimeSpan.FromSeconds(until));

    private static void Accepted(params WorkSpan[] spans) => Rejected(0, spans);

    private static void Rejected(params WorkSpan[] spans) => Rejected(1, spans);

    private static void Rejected(int violations, params WorkSpan[] spans)
    {
        var history = new WorkHistory();
        Array.ForEach(spans, history.Add);
        Assert.Equal(violations, WorkChecker.Check(history).Violations.Count);
    }
}
