using LockService.Testing.Histories;
using Xunit;
using static LockService.Verification.Tests.Checkers.Written;

namespace LockService.Verification.Tests.Checkers;

public sealed class ExclusionCheckerTests
{
    [Fact]
    public void Consecutive_holders_are_accepted() =>
        Accepted(
            Grant("a", 0, 10, 1),
            Release("a", 100, 130),
            // The next grant may arrive before the response to the release.
            Grant("b", 20, 110, 2).After(80),
            Grant("c", 30, 1_120, 3).After(1_070)
        );

    [Fact]
    public void Overlapping_exclusive_holders_are_reported() => Rejected(Grant("a", 0, 10, 1), Grant("b", 20, 900, 2));

    [Fact]
    public void Overlapping_shared_and_exclusive_holders_are_reported()
    {
        Rejected(Grant("a", 0, 10, 1).Shared(), Grant("b", 20, 900, 2));
        Rejected(Grant("a", 0, 10, 1), Grant("b", 20, 900, 2).Shared());
    }

    [Fact]
    public void Shared_holders_are_accepted() =>
        Accepted(Grant("a", 0, 10, 1).Shared(), Grant("b", 0, 10, 1).Shared(), Grant("c", 20, 30, 2).Shared());

    [Fact]
    public void Conflict_with_an_older_shared_holder_is_reported_after_a_newer_one_releases() =>
        Rejected(Grant("a", 0, 10, 1).Shared(), Grant("b", 0, 10, 2).Shared(), Release("b", 20, 30), Grant("c", 40, 50, 3));

    [Fact]
    public void Lease_deadline_is_send_time_plus_waited_time_plus_TTL()
    {
        Accepted(Grant("a", 0, 800, 1), Grant("b", 20, 1_001, 2).After(950));
        Rejected(Grant("a", 0, 800, 1).After(500), Grant("b", 20, 1_001, 2).After(950));
    }

    [Fact]
    public void Renewal_moves_the_deadline_later_but_never_earlier()
    {
        Rejected(Grant("a", 0, 10, 1), Renewal("a", 500, 510, 1), Grant("b", 20, 1_400, 2).After(1_350));
        Accepted(Grant("a", 0, 10, 1), Renewal("a", 500, 510, 1), Grant("b", 20, 1_501, 2).After(1_450));
        Rejected(Grant("a", 0, 10, 1), Renewal("a", 100, 110, 1) with { Ttl = Ms(500) }, Grant("b", 20, 601, 2));
        Rejected(Grant("a", 0, 10, 1), (Renewal("a", 100, 110, 1) with { Ttl = Ms(500) }).Unknown(), Grant("b", 20, 601, 2));
    }

    [Fact]
    public void Rejected_renewal_does_not_extend_the_lease() =>
        Accepted(
            Grant("a", 0, 10, 1),
            Renewal("a", 500, 510, 1) with
            {
                Outcome = CallOutcome.Rejected,
                Status = 503,
            },
            Grant("b", 20, 1_001, 2).After(950)
        );

    [Fact]
    public void Hold_ends_when_the_release_is_sent_even_if_its_outcome_is_unknown() =>
        Accepted(Grant("a", 0, 10, 1), Release("a", 100, 5_000).Unknown(), Grant("b", 20, 101, 2));

    [Fact]
    public void Holders_of_different_locks_do_not_conflict() => Accepted(Grant("a", 0, 10, 1), Grant("b", 0, 10, 2) with { Lock = "m" });

    private static void Accepted(params object[] records) => Assert.Empty(ExclusionChecker.Check(History(records)).Violations);

    private static void Rejected(params object[] records) => Assert.Single(ExclusionChecker.Check(History(records)).Violations);
}
