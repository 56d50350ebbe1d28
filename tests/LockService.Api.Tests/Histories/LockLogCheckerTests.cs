using LockService.Testing.Histories;
using Xunit;
using static LockService.Api.Tests.Histories.Written;

namespace LockService.Api.Tests.Histories;

public sealed class LockLogCheckerTests
{
    private const string Parent = "/lockservice/locks";
    private const string Lock = $"{Parent}/l";

    [Fact]
    public void A_lock_that_is_free_one_that_is_handed_over_and_one_that_was_forgotten_are_accepted() =>
        Accepted(
            new(1, [Queue("a"), Begin("a")]),
            new(2, [Queue("a:1", "b", "c")]),
            new(3, [Queue("b", "c"), End("a"), Begin("b")]),
            new(4, [Queue("c"), End("b"), Begin("c")]),
            new(5, [End("c"), End()]),
            new(6, [Queue("d"), Begin("d")])
        );

    [Fact]
    public void Two_holders_are_found()
    {
        Rejected(new(1, [Queue("a"), Begin("a")]), new(2, [Queue("a:1 b"), Begin("b")]));
        Rejected(new(1, [Queue("a+"), Begin("a")]), new(2, [Queue("a+:1 b"), Begin("b")]));
        Rejected(new(1, [Queue("a"), Begin("a")]), new(2, [Queue("a:1 b+"), Begin("b")]));
    }

    [Fact]
    public void Readers_share() => Accepted(new(1, [Queue("a+"), Begin("a")]), new(2, [Queue("a+:1 b+"), Begin("b")]));

    [Fact]
    public void Who_gets_the_lock_before_its_delay_is_over_is_found()
    {
        LoggedTransaction ended = new(2, [Queue("a!"), End("a"), Begin("a!")]);
        Accepted(new(1, [Queue("a"), Begin("a")]), ended, new(3, [Queue("b"), End("a!"), Begin("b")]));
        Rejected(new(1, [Queue("a"), Begin("a")]), ended, new(3, [Queue("a!:2 b"), Begin("b")]));
    }

    [Fact]
    public void Who_passes_a_waiter_is_found()
    {
        LoggedTransaction[] before = [new(1, [Queue("a"), Begin("a")]), new(2, [Queue("a:1", "b", "c")])];
        Rejected([.. before, new(3, [Queue("c", "b"), End("a"), Begin("c")])]);
        Rejected([.. before, new(3, [Queue("a:1", "b")]), new(4, [Queue("d", "b"), End("a"), Begin("d")])]);
        // Its caller may have gone.
        Accepted([.. before, new(3, [Queue("c", "b?"), End("a"), Begin("c")])]);
    }

    [Fact]
    public void Who_asks_again_keeps_its_place() =>
        Accepted(
            new(1, [Queue("a"), Begin("a")]),
            new(2, [Queue("a:1", "b1", "c", "b2")]),
            new(3, [Queue("b2", "c"), End("a"), Begin("b2")])
        );

    [Fact]
    public void Readers_pass_only_a_reader_whose_turn_has_come_and_who_waits_for_other_locks()
    {
        Accepted(new(1, [Queue("", "a+*")]), new(2, [Queue("b+", "a+*"), Begin("b")]));
        Rejected(new(1, [Queue("", "a+")]), new(2, [Queue("b+", "a+"), Begin("b")]));
        Rejected(new(1, [Queue("", "a*")]), new(2, [Queue("b+", "a*"), Begin("b")]));
    }

    [Fact]
    public void A_holder_without_a_lease_and_a_lease_without_a_holder_are_found()
    {
        Rejected(new LoggedTransaction(1, [Queue("a")]));
        Rejected(new(1, [Queue("a"), Begin("a")]), new(2, [Queue("", "b")]));
        Rejected(new(1, [Queue("a"), Begin("a")]), new(2, [End("a")]));
    }

    [Fact]
    public void A_token_that_is_not_the_transaction_of_the_grant_is_found() =>
        Rejected(new(1, [Queue("a"), Begin("a")]), new(2, [Queue("a", "b")]));

    [Fact]
    public void A_grant_that_ZooKeeper_does_not_know_is_found()
    {
        LoggedTransaction[] log = [new(7, [Queue("a"), Begin("a")])];
        Assert.Empty(LockLogChecker.Check(log, Parent, History(Grant("a", 0, 10, 7))).Violations);
        Assert.Single(LockLogChecker.Check(log, Parent, History(Grant("a", 0, 10, 8))).Violations);
        Assert.Single(LockLogChecker.Check(log, Parent, History(Grant("a", 0, 10, 7) with { Lock = "m" })).Violations);
    }

    /// <summary>The lock's node is written.</summary>
    /// <param name="holders">
    /// Who has the lock: a letter for its owner each, with + for a shared lock, ! for a lock delay, and the fencing token if it is from an earlier transaction.
    /// </param>
    /// <param name="waiters">Who waits: the same, with + for a shared lock, ? for one whose caller may have gone, * for one whose turn has come here but not elsewhere.</param>
    private static LoggedChange Queue(string holders, params string[] waiters) =>
        new(
            Lock,
            $$"""
            {"holders":[{{string.Join(',', holders.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Holder))}}],
             "waiters":[{{string.Join(
                ',',
                waiters.Select(one =>
                    $$"""{"node":"{{one.TrimEnd('+', '?', '*')}}","lease":{"owner":"{{one[0]}}","mode":{{Flag(one, '+')}}},"isPaused":{{Is(one, '?')}},"isCalled":{{Is(one, '*')}}}"""
                )
            )}}]}
            """
        );

    private static string Holder(string one) =>
        one.Split(':') is var parts
            ? $$"""{"node":"{{parts[0].TrimEnd('+')}}","owner":"{{one[0]}}","mode":{{Flag(one, '+')}},"isDelay":{{Is(one, '!')}},"token":{{parts.ElementAtOrDefault(1) ?? "0"}}}"""
            : "";

    private static int Flag(string text, char mark) => text.Contains(mark, StringComparison.Ordinal) ? 1 : 0;

    private static string Is(string text, char mark) => text.Contains(mark, StringComparison.Ordinal) ? "true" : "false";

    private static LoggedChange Begin(string lease) => new($"{Lock}/{lease}", "{}");

    private static LoggedChange End(string lease) => new($"{Lock}/{lease}", Data: null);

    private static LoggedChange End() => new(Lock, Data: null);

    private static void Accepted(params LoggedTransaction[] log) => Assert.Empty(LockLogChecker.Check(log, Parent, History()).Violations);

    private static void Rejected(params LoggedTransaction[] log) => Assert.Single(LockLogChecker.Check(log, Parent, History()).Violations);
}
