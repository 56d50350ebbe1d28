using LockService.Testing.Histories;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Verification.Tests.Checkers;

/// <summary>Tests <see cref="WorkChecker"/>, and the <see cref="WorkingMember"/> model that produces its input.</summary>
public sealed class WorkCheckerTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly WorkHistory _history;

    public WorkCheckerTests() => _history = new WorkHistory(clock: _clock);

    [Fact]
    public void Consecutive_owners_of_a_partition_are_accepted() =>
        Accepted(Span("a", 1, 0, 10), Span("b", 2, 10, 20), Span("b", 2, 30, 40));

    [Fact]
    public void Overlapping_owners_are_reported() => Rejected(Span("a", 1, 0, 10), Span("b", 2, 9, 20));

    [Fact]
    public void Every_overlap_with_a_long_ownership_is_reported() =>
        Rejected(2, Span("a", 1, 0, 30), Span("b", 2, 5, 6), Span("c", 3, 10, 20));

    [Fact]
    public void New_owner_without_a_higher_token_is_reported()
    {
        Rejected(Span("a", 2, 0, 10), Span("b", 1, 10, 20));
        Rejected(Span("a", 2, 0, 10), Span("b", 2, 10, 20));
    }

    [Fact]
    public void Member_owns_a_partition_until_revocation_or_lease_expiry()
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
