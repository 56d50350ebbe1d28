using LockService.Testing.Histories;
using Xunit;
using static LockService.Verification.Tests.Checkers.Written;

namespace LockService.Verification.Tests.Checkers;

public sealed class FifoCheckerTests
{
    [Fact]
    public void Waiters_served_in_their_order_are_accepted() =>
        Accepted(Grant("a", 0, 100, 1), Grant("b", 20, 200, 2), Seen(10, 15, "a"), Seen(25, 30, "a", "b"), Grant("c", 40, 300, 3));

    [Fact]
    public void Request_sent_before_the_queue_observation_completed_may_go_first() =>
        Accepted(Grant("a", 0, 200, 2), Seen(10, 15, "a"), Grant("b", 14, 100, 1));

    [Fact]
    public void Later_request_that_overtakes_an_observed_waiter_is_reported()
    {
        Rejected(Grant("a", 0, 200, 2), Seen(10, 15, "a"), Grant("b", 20, 100, 1));
        Rejected(Grant("a", 0, 200, 2).Shared(), Seen(10, 15, "a"), Grant("b", 20, 100, 1));
        Rejected(Grant("a", 0, 200, 2), Seen(10, 15, "a"), Grant("b", 20, 100, 1).Shared());
    }

    [Fact]
    public void Waiter_served_before_the_waiter_ahead_of_it_is_reported() =>
        Rejected(Grant("a", 0, 200, 2), Grant("b", 0, 100, 1), Seen(10, 15, "a", "b"));

    [Fact]
    public void Shared_requests_may_overtake_each_other() =>
        Accepted(Grant("a", 0, 200, 2).Shared(), Seen(10, 15, "a"), Grant("b", 20, 100, 1).Shared());

    [Fact]
    public void Overtaking_a_waiter_that_later_gives_up_is_reported()
    {
        Rejected(Held("a", 0, 510, wait: 500), Seen(10, 15, "a"), Grant("b", 20, 400, 1));
        Rejected(HungUp("a", 0, 500, 510), Seen(10, 15, "a"), Grant("b", 20, 400, 1));
    }

    [Fact]
    public void Waiter_that_has_left_the_queue_may_be_overtaken()
    {
        Accepted(Held("a", 0, 510, wait: 500), Seen(10, 15, "a"), Grant("b", 20, 505, 1));
        Accepted(HungUp("a", 0, 500, 510), Seen(10, 15, "a"), Grant("b", 20, 505, 1));
        Accepted(HungUp("a", 0, 500, 510) with { Wait = Ms(300) }, Seen(10, 15, "a"), Grant("b", 20, 400, 1));
    }

    [Fact]
    public void Waiter_that_retried_may_lose_its_position() =>
        Accepted(Grant("a", 0, 200, 2) with { Repeated = Ms(50) }, Seen(10, 15, "a"), Grant("b", 20, 100, 1));

    [Fact]
    public void Retried_waiter_listed_twice_counts_at_its_first_position() =>
        Accepted(Grant("a", 0, 100, 1) with { Repeated = Ms(50) }, Grant("b", 10, 200, 2), Seen(60, 65, "a", "b", "a"));

    [Fact]
    public void Too_many_waiters_with_unknown_outcome_are_reported()
    {
        CheckReport report = FifoChecker.Check(History(Grant("a", 0, 200, 0).Unknown(), Seen(10, 15, "a"), Grant("b", 20, 100, 1)));
        Assert.Equal(1, report.Figures["excluded"]);
        Assert.Single(report.Violations);
    }

    [Fact]
    public void Allowed_fraction_of_unchecked_waiters_is_configurable()
    {
        LockHistory history = History(Grant("a", 0, 200, 0).Unknown(), Grant("b", 0, 100, 1), Seen(10, 15, "a", "b"));
        Assert.Empty(FifoChecker.Check(history, mostExcluded: 0.5).Violations);
        Assert.Single(FifoChecker.Check(history, mostExcluded: 0.4).Violations);
    }

    private static void Accepted(params object[] records) => Assert.Empty(FifoChecker.Check(History(records)).Violations);

    private static void Rejected(params object[] records) => Assert.Single(FifoChecker.Check(History(records)).Violations);
}
