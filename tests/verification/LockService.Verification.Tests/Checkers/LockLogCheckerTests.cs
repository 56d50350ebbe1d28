using LockService.Testing.Histories;
using Xunit;
using static LockService.Verification.Tests.Checkers.Written;

namespace LockService.Verification.Tests.Checkers;

public sealed class LockLogCheckerTests
{
    private const string Parent = "/lockservice/locks";
    private const string Lock = $"{Parent}/l";

    [Fact]
    public void Grant_handover_and_recreation_of_a_lock_are_accepted() =>
        Accepted(
            new(1, [Queue("a"), Begin("a")]),
            new(2, [Queue("a:1", "b", "c")]),
            new(3, [Queue("b", "c"), End("a"), Begin("b")]),
            new(4, [Queue("c"), End("b"), Begin("c")]),
            new(5, [End("c"), End()]),
            new(6, [Queue("d"), Begin("d")])
        );

    [Fact]
    public void Conflicting_holders_are_reported()
    {
        Rejected(new(1, [Queue("a"), Begin("a")]), new(2, [Queue("a:1 b"), Begin("b")]));
        Rejected(new(1, [Queue("a+"), Begin("a")]), new(2, [Queue("a+:1 b"), Begin("b")]));
        Rejected(new(1, [Queue("a"), Begin("a")]), new(2, [Queue("a:1 b+"), Begin("b")]));
    }

    [Fact]
    public void Shared_holders_are_accepted() => Accepted(new(1, [Queue("a+"), Begin("a")]), new(2, [Queue("a+:1 b+"), Begin("b")]));

    [Fact]
    public void Grant_during_a_lock_delay_is_reported()
    {
        LoggedTransaction ended = new(2, [Queue("a!"), End("a"), Begin("a!")]);
        Accepted(new(1, [Queue("a"), Begin("a")]), ended, new(3, [Queue("b"), End("a!"), Begin("b")]));
        Rejected(new(1, [Queue("a"), Begin("a")]), ended, new(3, [Queue("a!:2 b"), Begin("b")]));
    }

    [Fact]
    public void Overtaking_a_waiter_is_reported()
    {
        LoggedTransaction[] before = [new(1, [Queue("a"), Begin("a")]), new(2, [Queue("a:1", "b", "c")])];
        Rejected([.. before, new(3, [Queue("c", "b"), End("a"), Begin("c")])]);
        Rejected([.. before, new(3, [Queue("a:1", "b")]), new(4, [Queue("d", "b"), End("a"), Begin("d")])]);
        // A paused waiter may be overtaken.
        Accepted([.. before, new(3, [Queue("c", "b?"), End("a"), Begin("c")])]);
    }

    [Fact]
    public void Retried_waiter_keeps_its_first_position() =>
        Accepted(
            new(1, [Queue("a"), Begin("a")]),
            new(2, [Queue("a:1", "b1", "c", "b2")]),
            new(3, [Queue("b2", "c"), End("a"), Begin("b2")])
        );

    [Fact]
    public void Shared_request_may_not_overtake_a_shared_waiter()
    {
        Rejected(new(1, [Queue("", "a+")]), new(2, [Queue("b+", "a+"), Begin("b")]));
    }

    [Fact]
    public void Grant_to_a_waiter_of_a_dead_instance_is_reported()
    {
        LoggedTransaction[] before = [new(1, [Queue("a"), Begin("a")]), new(2, [Queue("a:1", "b")])];
        LoggedChange[] handover = [Queue("b"), End("a"), Begin("b")];
        LoggedChange[] notice = [new("/lockservice/granted/b", ""), new("/lockservice/granted/b", Data: null)];
        LoggedTransaction sessionEnd = new(3, [new("/lockservice/sessions/instance-b", Data: null)]);

        Accepted([.. before, new(4, [.. handover, .. notice])]);
        Rejected([.. before, sessionEnd, new(4, [.. handover, .. notice])]);
        // Without a notice, the waiter's own instance granted the lease from a new session.
        Accepted([.. before, sessionEnd, new(4, handover)]);
    }

    [Fact]
    public void Mismatch_between_holders_and_lease_znodes_is_reported()
    {
        Rejected(new LoggedTransaction(1, [Queue("a")]));
        Rejected(new(1, [Queue("a"), Begin("a")]), new(2, [Queue("", "b")]));
        Rejected(new(1, [Queue("a"), Begin("a")]), new(2, [End("a")]));
    }

    [Theory]
    [InlineData("instance-b", 3, 0)]
    [InlineData("instance-b", 5, 1)]
    [InlineData("instance-x", 3, 1)]
    public void Connected_waiter_may_be_skipped_only_after_its_own_session_has_ended(string session, long endZxid, int violations)
    {
        LoggedTransaction[] log =
        [
            new(1, [Queue("a"), Begin("a")]),
            new(2, [Queue("a:1", "b", "c")]),
            new(4, [Queue("c", "b?"), End("a"), Begin("c")]),
            new(endZxid, [new($"/lockservice/sessions/{session}", Data: null)]),
        ];
        LockHistory history = History(Grant("b", 0, 200, 6), Grant("c", 0, 100, 4), Seen(10, 15, "b", "c"));

        CheckReport report = FifoChecker.Check(history, orphans: LockLogChecker.Orphans(log.OrderBy(entry => entry.Zxid), Parent));

        Assert.Equal(violations, report.Violations.Count);
    }

    [Fact]
    public void Token_that_differs_from_the_zxid_of_the_grant_is_reported() =>
        Rejected(new(1, [Queue("a"), Begin("a")]), new(2, [Queue("a", "b")]));

    [Fact]
    public void Grant_without_a_matching_transaction_is_reported()
    {
        LoggedTransaction[] log = [new(7, [Queue("a"), Begin("a")])];
        Assert.Empty(LockLogChecker.Check(log, Parent, History(Grant("a", 0, 10, 7))).Violations);
        Assert.Single(LockLogChecker.Check(log, Parent, History(Grant("a", 0, 10, 8))).Violations);
        Assert.Single(LockLogChecker.Check(log, Parent, History(Grant("a", 0, 10, 7) with { Lock = "m" })).Violations);
    }

    /// <summary>Builds a write to the lock's znode from a compact notation.</summary>
    /// <param name="holders">
    /// The holders, separated by spaces. Each is an owner letter, then <c>+</c> if shared or <c>!</c> for a lock delay, then <c>:token</c>
    /// if it was granted earlier.
    /// </param>
    /// <param name="waiters">
    /// The waiters. Each is an owner letter, then <c>+</c> if shared, or <c>?</c> if paused.
    /// </param>
    private static LoggedChange Queue(string holders, params string[] waiters) =>
        new(
            Lock,
            $$"""
            {"holders":[{{string.Join(',', holders.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Holder))}}],
             "waiters":[{{string.Join(',', waiters.Select(Waiter))}}]}
            """
        );

    private static string Waiter(string text) =>
        $$"""
            {"node":"{{text.TrimEnd('+', '?')}}","session":"instance-{{text[0]}}",
             "lease":{"owner":"{{text[0]}}","mode":{{Flag(text, '+')}}},
             "isPaused":{{Is(text, '?')}}}
            """;

    private static string Holder(string text) =>
        text.Split(':') is var parts
            ? $$"""{"node":"{{parts[0].TrimEnd('+')}}","owner":"{{text[0]}}","mode":{{Flag(text, '+')}},"isDelay":{{Is(text, '!')}},"token":{{parts.ElementAtOrDefault(1) ?? "0"}}}"""
            : "";

    private static int Flag(string text, char mark) => text.Contains(mark, StringComparison.Ordinal) ? 1 : 0;

    private static string Is(string text, char mark) => text.Contains(mark, StringComparison.Ordinal) ? "true" : "false";

    private static LoggedChange Begin(string lease) => new($"{Lock}/{lease}", "{}");

    private static LoggedChange End(string lease) => new($"{Lock}/{lease}", Data: null);

    private static LoggedChange End() => new(Lock, Data: null);

    private static void Accepted(params LoggedTransaction[] log) => Assert.Empty(LockLogChecker.Check(log, Parent, History()).Violations);

    private static void Rejected(params LoggedTransaction[] log) => Assert.Single(LockLogChecker.Check(log, Parent, History()).Violations);
}
