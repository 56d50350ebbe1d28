using LockService.Testing.Histories;
using Xunit;
using static LockService.Api.Tests.Histories.Written;

namespace LockService.Api.Tests.Histories;

public sealed class PermitCheckerTests
{
    private const string Parent = "/lockservice/semaphores";

    [Fact]
    public void As_many_as_there_are_permits_are_accepted() =>
        Accepted(Set(2, 1), Take("a", 0, 10, 5), Take("b", 0, 10, 6), Release("a", 20, 30), Take("c", 20, 40, 7));

    [Fact]
    public void One_holder_too_many_is_found()
    {
        Rejected(Set(2, 1), Take("a", 0, 10, 5), Take("b", 0, 10, 6), Take("c", 0, 10, 6));
        Rejected(Set(2, 1), Take("a", 0, 10, 5), Take("b", 0, 10, 6, permits: 2));
    }

    [Fact]
    public void Who_was_granted_permits_before_the_limit_was_lowered_keeps_them_and_nobody_else_is_granted_any()
    {
        Accepted(Set(2, 1), Set(1, 7), Take("a", 0, 10, 5), Take("b", 0, 10, 6));
        Accepted(Set(2, 1), Set(1, 7), Take("a", 0, 10, 5), Take("b", 0, 10, 7));
        Rejected(Set(2, 1), Set(1, 7), Take("a", 0, 10, 5), Take("b", 0, 10, 8));
        Accepted(Set(2, 1), Set(1, 7), Set(2, null), Take("a", 0, 10, 5), Take("b", 0, 10, 8));
    }

    [Fact]
    public void A_member_that_two_have_is_found()
    {
        PermitChange pool = Set(2, 1) with { Members = ["x", "y"] };
        Accepted(
            pool,
            Take("a", 0, 10, 5, members: "x"),
            Take("b", 0, 10, 6, members: "y"),
            Release("a", 20, 30),
            Take("c", 20, 40, 7, members: "x")
        );
        Rejected(pool, Take("a", 0, 10, 5, members: "x"), Take("b", 0, 10, 6, members: "x"));
        Rejected(pool, Take("a", 0, 10, 5, members: "z"));
    }

    [Fact]
    public void The_log_shows_who_was_granted_too_much_or_overtook_somebody()
    {
        Assert.Empty(Log("a1", "a1 | b2 c1", "a1 b2 | c1"));
        Assert.Single(Log("a1", "a1 b2", "a1 b2 c1"));
        Assert.Single(Log("a2", "a2 | b2 c1", "a2 c1 | b2"));
        Assert.Empty(Log("a2", "a2 | b2 c1", "a2 | c1", "a2 c1"));
    }

    [Fact]
    public void The_log_shows_a_member_that_two_have()
    {
        PermitChange pool = Set(2, 1) with { Members = ["x", "y"] };
        Assert.Empty(Log([pool], "a1x", "a1x b1y"));
        Assert.NotEmpty(Log([pool], "a1x", "a1x b1x"));
    }

    private static LockOperation Take(string owner, int invoked, int completed, long token, int permits = 1, params string[] members) =>
        Grant(owner, invoked, completed, token) with
        {
            Permits = permits,
            Members = members,
            Shared = true,
        };

    private static PermitChange Set(int limit, long? version) => new("l", default, limit, null, version);

    private static void Accepted(params object[] records) => Assert.Empty(Check(records));

    private static void Rejected(params object[] records) => Assert.NotEmpty(Check(records));

    private static IReadOnlyList<string> Check(object[] records) =>
        PermitChecker.Check(History([.. records.OfType<LockOperation>()]), records.OfType<PermitChange>()).Violations;

    /// <summary>What the log checker finds in these transactions, of a semaphore with three permits.</summary>
    private static IReadOnlyList<string> Log(params string[] queues) => Log([Set(3, 1)], queues);

    /// <param name="changes">What was set.</param>
    /// <param name="queues">What each transaction wrote: who holds and, behind a bar, who waits. A letter, the number of permits, and the member of a pool.</param>
    private static IReadOnlyList<string> Log(PermitChange[] changes, params string[] queues)
    {
        var tokens = new Dictionary<char, int>();
        LoggedTransaction[] log =
        [
            .. queues.Select(
                (queue, i) =>
                {
                    string[][] sides =
                    [
                        .. queue.Split('|').Append("").Select(side => side.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
                    ];
                    string[] begun = [.. sides[0].Where(one => tokens.TryAdd(one[0], i + 10))];
                    string holders = string.Join(
                        ',',
                        sides[0]
                            .Select(one =>
                                $$"""{"node":"{{one[0]}}","owner":"{{one[0]}}","mode":1,"permits":{{one[1]}},"members":[{{(one.Length > 2 ? $"\"{one[2]}\"" : "")}}],"token":{{tokens[one[0]]}}}"""
                            )
                    );
                    string waiters = string.Join(',', sides[1].Select(one => $$"""{"lease":{"owner":"{{one[0]}}"},"node":"{{one[0]}}"}"""));
                    return new LoggedTransaction(
                        i + 10,
                        [
                            new($"{Parent}/l", $$"""{"holders":[{{holders}}],"waiters":[{{waiters}}]}"""),
                            .. begun.Select(one => new LoggedChange($"{Parent}/l/{one[0]}", "{}")),
                        ]
                    );
                }
            ),
        ];
        return PermitLogChecker.Check(log, Parent, History(), changes).Violations;
    }
}
