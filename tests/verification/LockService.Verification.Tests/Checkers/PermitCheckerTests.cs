using LockService.Testing.Histories;
using Xunit;
using static LockService.Verification.Tests.Checkers.Written;

namespace LockService.Verification.Tests.Checkers;

public sealed class PermitCheckerTests
{
    private const string Parent = "/lockservice/semaphores";

    [Fact]
    public void Grants_up_to_the_limit_are_accepted() =>
        Accepted(Set(2, 1), Take("a", 0, 10, 5), Take("b", 0, 10, 6), Release("a", 20, 30), Take("c", 20, 40, 7));

    [Fact]
    public void Grant_above_the_limit_is_reported()
    {
        Rejected(Set(2, 1), Take("a", 0, 10, 5), Take("b", 0, 10, 6), Take("c", 0, 10, 6));
        Rejected(Set(2, 1), Take("a", 0, 10, 5), Take("b", 0, 10, 6, permits: 2));
    }

    [Fact]
    public void Lowered_limit_applies_only_to_later_grants()
    {
        Accepted(Set(2, 1), Set(1, 7), Take("a", 0, 10, 5), Take("b", 0, 10, 6));
        Accepted(Set(2, 1), Set(1, 7), Take("a", 0, 10, 5), Take("b", 0, 10, 7));
        Rejected(Set(2, 1), Set(1, 7), Take("a", 0, 10, 5), Take("b", 0, 10, 8));
        Accepted(Set(2, 1), Set(1, 7), Set(2, null), Take("a", 0, 10, 5), Take("b", 0, 10, 8));
    }

    [Fact]
    public void Log_checker_reports_exceeded_limit_and_overtaking()
    {
        Assert.Empty(Log("a1", "a1 | b2 c1", "a1 b2 | c1"));
        Assert.Single(Log("a1", "a1 b2", "a1 b2 c1"));
        Assert.Single(Log("a2", "a2 | b2 c1", "a2 c1 | b2"));
        Assert.Empty(Log("a2", "a2 | b2 c1", "a2 | c1", "a2 c1"));
    }

    private static LockOperation Take(string owner, int invoked, int completed, long token, int permits = 1) =>
        Grant(owner, invoked, completed, token) with
        {
            Permits = permits,
            Shared = true,
        };

    private static PermitChange Set(int limit, long? version) => new("l", default, limit, version);

    private static void Accepted(params object[] records) => Assert.Empty(Check(records));

    private static void Rejected(params object[] records) => Assert.NotEmpty(Check(records));

    private static IReadOnlyList<string> Check(object[] records) =>
        PermitChecker.Check(History([.. records.OfType<LockOperation>()]), records.OfType<PermitChange>()).Violations;

    /// <summary>Runs the log checker on a semaphore with three permits.</summary>
    /// <param name="queues">
    /// The state after each transaction, as "holders | waiters". Each entry is an owner letter and the number of permits.
    /// </param>
    private static IReadOnlyList<string> Log(params string[] queues)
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
                    string[] begun = [.. sides[0].Where(holder => tokens.TryAdd(holder[0], i + 10))];
                    string holders = string.Join(
                        ',',
                        sides[0]
                            .Select(holder =>
                                $$"""{"node":"{{holder[0]}}","owner":"{{holder[0]}}","mode":1,"permits":{{holder[1]}},"token":{{tokens[holder[0]]}}}"""
                            )
                    );
                    string waiters = string.Join(
                        ',',
                        sides[1].Select(waiter => $$"""{"lease":{"owner":"{{waiter[0]}}"},"node":"{{waiter[0]}}"}""")
                    );
                    return new LoggedTransaction(
                        i + 10,
                        [
                            new($"{Parent}/l", $$"""{"holders":[{{holders}}],"waiters":[{{waiters}}]}"""),
                            .. begun.Select(node => new LoggedChange($"{Parent}/l/{node[0]}", "{}")),
                        ]
                    );
                }
            ),
        ];
        return PermitLogChecker.Check(log, Parent, History(), [Set(3, 1)]).Violations;
    }
}
