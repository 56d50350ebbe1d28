using LockService.Testing.Histories;
using Xunit;
using static LockService.Verification.Tests.Checkers.Written;

namespace LockService.Verification.Tests.Checkers;

public sealed class LeaseCheckerTests
{
    [Fact]
    public void Renewal_and_release_rejected_after_expiry_are_accepted() =>
        Accepted(
            Grant("a", 0, 10, 1),
            Grant("b", 20, 1_100, 2).After(1_050),
            Renewal("a", 1_110, 1_120, 1).Lost(),
            Release("a", 1_130, 1_140).Lost()
        );

    [Fact]
    public void Grant_before_the_previous_deadline_is_reported()
    {
        CheckReport report = Rejected(Grant("a", 0, 10, 1), Grant("b", 20, 900, 2));
        Assert.Equal(100, report.Figures["undershoot max ms"]);
        Rejected(Grant("a", 0, 10, 1), Renewal("a", 500, 510, 1), Grant("b", 20, 1_400, 2));
    }

    [Fact]
    public void Early_expiry_is_reported_even_if_the_first_grant_response_arrived_late() =>
        Rejected(Grant("a", 0, 600, 1), Grant("b", 20, 500, 2), Release("b", 510, 520));

    [Fact]
    public void Early_end_of_an_older_shared_lease_is_reported_after_a_newer_one_is_released() =>
        Rejected(Grant("a", 0, 10, 1).Shared(), Grant("b", 0, 10, 2).Shared(), Release("b", 20, 30), Grant("c", 40, 50, 3));

    [Fact]
    public void Lease_lost_before_its_deadline_is_reported()
    {
        Rejected(Grant("a", 0, 10, 1), Renewal("a", 900, 910, 1).Lost());
        Rejected(Grant("a", 0, 10, 1), Release("a", 900, 910).Lost());
        Rejected(Grant("a", 0, 10, 1), Renewal("a", 500, 510, 1), Renewal("a", 1_200, 1_210, 1).Lost());
    }

    [Fact]
    public void Lease_lost_after_a_possible_release_is_accepted()
    {
        Accepted(Grant("a", 0, 10, 1), Release("a", 100, 110).Unknown(), Release("a", 120, 130).Lost());
        Accepted(Grant("a", 0, 10, 1), Release("a", 100, 110), Renewal("a", 120, 130, 1).Lost());
    }

    [Fact]
    public void Lease_used_after_a_conflicting_grant_is_reported()
    {
        Rejected(
            Grant("a", 0, 10, 1),
            Grant("b", 20, 1_100, 2).After(1_050),
            Renewal("a", 1_110, 1_120, 1),
            Release("a", 1_050, 1_060).Unknown()
        );
        Rejected(Grant("a", 0, 10, 1), Grant("b", 20, 1_100, 2).After(1_050), Release("a", 1_110, 1_120));
        Rejected(Grant("a", 0, 10, 1).Shared(), Grant("b", 20, 1_100, 2).After(1_050), Release("a", 1_110, 1_120));
    }

    [Fact]
    public void Shared_lease_can_be_renewed_after_another_shared_grant() =>
        Accepted(Grant("a", 0, 10, 1).Shared(), Grant("b", 20, 30, 2).Shared(), Renewal("a", 40, 50, 1));

    [Fact]
    public void Overshoot_is_measured_only_for_clients_already_waiting_at_expiry()
    {
        CheckReport report = Accepted(
            Grant("a", 0, 10, 1),
            Grant("b", 500, 1_110, 2).After(560),
            Release("b", 1_120, 1_130),
            Grant("c", 2_000, 2_010, 3),
            Renewal("c", 2_020, 2_030, 3),
            Grant("d", 2_500, 3_330, 4).After(800),
            // Requested after the previous lease expired, so it is not measured.
            Grant("e", 8_000, 8_010, 5)
        );
        Assert.Equal((2, 300, 4), (report.Figures["overshoots"], report.Figures["overshoot max ms"], report.Figures["ran out"]));
    }

    [Fact]
    public void Overshoot_is_not_measured_after_a_renewal_with_unknown_outcome() =>
        Assert.Equal(
            0,
            Accepted(Grant("a", 0, 10, 1), Renewal("a", 900, 910, 1).Unknown(), Grant("b", 500, 1_950, 2).After(1_400)).Figures[
                "overshoots"
            ]
        );

    [Fact]
    public void Overshoot_above_the_limit_is_reported() => Rejected(Grant("a", 0, 10, 1), Grant("b", 500, 6_100, 2).After(5_500));

    [Fact]
    public void Overshoot_starts_when_an_earlier_waiter_leaves_the_queue()
    {
        // The lease ended at 1,010 ms; the limit is 5 s.
        LockOperation[] lease = [Grant("a", 0, 10, 1), Grant("b", 500, 6_500, 2).After(5_990)];
        Assert.Equal((0, 1), Measured(Accepted([.. lease, Held("c", 400, 1_505, wait: 1_100)])));
        Assert.Equal((0, 1), Measured(Accepted([.. lease, HungUp("c", 400, hungUp: 600, completed: 600)])));

        Rejected([.. lease, Held("tries only", 400, 1_505, wait: 0)]);
        Rejected([.. lease, Held("left before", 400, 1_005, wait: 600)]);
        Rejected([.. lease, HungUp("left before, too", 0, hungUp: 5, completed: 5)]);
        Rejected([.. lease, Held("came far behind", 1_501, 6_000, wait: 4_000)]);
        Rejected([.. lease, Held("still waited", 400, 7_000, wait: 6_200)]);
        Rejected([.. lease, Held("long gone", 400, 1_400, wait: 900)]);
        Rejected([
            Grant("a", 0, 10, 1),
            Grant("b", 500, 6_500, 2).After(5_990).Shared(),
            Held("shares it", 400, 1_505, wait: 1_100).Shared(),
        ]);

        static (double, double) Measured(CheckReport report) => (report.Figures["overshoots"], report.Figures["behind departed waiters"]);
    }

    [Fact]
    public void Waiter_that_disconnects_after_the_expiry_may_block_the_lock_for_its_TTL_if_it_was_seen_holding_it()
    {
        // The lease ended between 1,000 and 1,010 ms; the limit is 5 s.
        object[] lease = [Grant("a", 0, 10, 1), Grant("b", 500, 8_500, 2).After(7_990)];
        var seen = new QueueSighting("l", Ms(1_500), Ms(1_510), ["b"]) { Holders = ["c"] };
        LockOperation gone = HungUp("c", 400, 1_020, 1_020) with { Ttl = Ms(3_000) };

        Accepted([.. lease, seen, gone]);
        Rejected([.. lease, gone]);
        Rejected([.. lease, seen with { Holders = ["a"] }, gone]);
        Rejected([.. lease, seen, gone with { Ttl = Ms(2_000) }]);
        Rejected([.. lease, seen, HungUp("c", 400, 990, 990) with { Ttl = Ms(3_000) }]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1_000)]
    public void Unreceived_shared_lease_may_outlast_the_shared_lease_beside_which_it_was_granted(int waitMs)
    {
        // The lease ended between 1,000 and 1,010 ms; the limit is 5 s.
        LockOperation holder = Grant("a", 0, 10, 1);
        LockOperation next = Grant("b", 500, 8_000, 3).After(7_490);
        var seen = new QueueSighting("l", Ms(900), Ms(910), ["b"]) { Holders = ["c"] };
        LockOperation gone = HungUp("c", 400, 410, 410) with { Ttl = Ms(3_000), Wait = Ms(waitMs) };

        Accepted(holder.Shared(), next, seen, gone.Shared());
        Rejected(holder.Shared(), next, gone.Shared());
        Rejected(holder.Shared(), next, seen, gone.Shared() with { Ttl = Ms(2_000) });
        Rejected(holder.Shared(), next, seen, gone);
        Rejected(holder, next, seen, gone.Shared());
    }

    [Fact]
    public void Grant_in_the_transaction_log_is_evidence_of_a_lease_that_its_client_never_received()
    {
        LockHistory history = History(
            Grant("a", 0, 10, 1),
            Grant("b", 500, 8_500, 2).After(7_990),
            HungUp("c", 400, 1_020, 1_020) with
            {
                Ttl = Ms(3_000),
            }
        );
        var limit = new OvershootLimit(Ms(5_000), AllowsForFaults: false);

        Assert.Empty(LeaseChecker.Check(history, _ => limit, ["a", "c", "b"]).Violations);
        Assert.Single(LeaseChecker.Check(history, _ => limit, ["a", "b"]).Violations);
    }

    [Fact]
    public void Overshoot_during_faults_has_its_own_limit_and_statistics()
    {
        LockHistory history = History(
            Grant("a", 0, 10, 1),
            Grant("b", 500, 1_110, 2).After(560),
            Release("b", 1_120, 1_130),
            Grant("c", 2_000, 2_010, 3),
            Grant("d", 2_500, 4_010, 4).After(1_500)
        );
        Func<RunOutLease, OvershootLimit> Limit(int faulty) =>
            lease =>
                lease.End < Ms(2_000)
                    ? new OvershootLimit(Ms(200), AllowsForFaults: false)
                    : new OvershootLimit(lease.Ttl + Ms(faulty), AllowsForFaults: true);

        CheckReport report = LeaseChecker.Check(history, Limit(faulty: 0));
        Assert.Empty(report.Violations);
        Assert.Equal(
            (1, 100, 1, 1_000),
            (
                report.Figures["overshoots"],
                report.Figures["overshoot max ms"],
                report.Figures["faulty overshoots"],
                report.Figures["faulty overshoot max ms"]
            )
        );
        Assert.Single(LeaseChecker.Check(history, Limit(faulty: -1)).Violations);
    }

    private static CheckReport Accepted(params object[] records)
    {
        CheckReport report = LeaseChecker.Check(History(records), mostOvershoot: Ms(5_000));
        Assert.Empty(report.Violations);
        return report;
    }

    private static CheckReport Rejected(params object[] records)
    {
        CheckReport report = LeaseChecker.Check(History(records), mostOvershoot: Ms(5_000));
        Assert.Single(report.Violations);
        return report;
    }
}
