using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;
using Xunit;

namespace LockService.Verification.Tests.Faults.Workloads;

public sealed class LeaseAllowanceTests
{
    /// <summary>A lease with a TTL of 2 s that expired at 50 s. The next grant came 600 ms later.</summary>
    private static readonly RunOutLease s_lease = new(Ms(50_000), Ms(50_600), Ms(2_000));

    private readonly FaultTimeline _timeline = new() { WarmedUp = Ms(10_000) };

    [Fact]
    public void Lease_may_expire_at_most_one_second_late_if_no_fault_is_near()
    {
        Broken(from: 30_000, to: 43_999);
        Broken(from: 50_601, to: 60_000);
        _timeline.Silences = [(Ms(47_000), Ms(47_999)), (Ms(50_601), Ms(51_000))];

        Assert.Equal(new OvershootLimit(Ms(1_000), AllowsForFaults: false), LeaseAllowance.For(_timeline)(s_lease));
    }

    [Fact]
    public void Lease_may_expire_as_late_as_fault_end_plus_reconnect_time_plus_TTL_plus_one_second()
    {
        Broken(from: 44_000, to: 49_500);

        Assert.Equal(
            new OvershootLimit(Ms(49_500 + 4_000 + 2_000 + 1_000 - 50_000), AllowsForFaults: true),
            LeaseAllowance.For(_timeline)(s_lease)
        );
    }

    [Fact]
    public void Lease_that_expires_just_after_the_warm_up_gets_the_same_allowance_as_after_a_fault() =>
        Assert.Equal(
            new OvershootLimit(Ms(10_000 + 4_000 + 2_000 + 1_000 - 14_000), AllowsForFaults: true),
            LeaseAllowance.For(_timeline)(s_lease with { End = Ms(14_000), Granted = Ms(14_600) })
        );

    [Fact]
    public void Lease_that_began_1_ms_before_the_reconnect_time_ended_may_expire_only_1_ms_later_than_usual()
    {
        Broken(from: 30_000, to: 44_001);

        Assert.Equal(new OvershootLimit(Ms(1_001), AllowsForFaults: true), LeaseAllowance.For(_timeline)(s_lease));
    }

    [Fact]
    public void ZooKeeper_outages_between_expiry_and_the_next_grant_are_added_to_the_allowance()
    {
        _timeline.Silences = [(Ms(49_900), Ms(50_100)), (Ms(50_200), Ms(50_320)), (Ms(50_500), Ms(51_400))];

        Assert.Equal(new OvershootLimit(Ms(1_000 + 100 + 120 + 100), AllowsForFaults: true), LeaseAllowance.For(_timeline)(s_lease));
    }

    [Fact]
    public void ZooKeeper_outage_longer_than_a_second_gives_the_same_allowance_as_a_fault()
    {
        _timeline.Silences = [(Ms(47_000), Ms(48_001))];

        Assert.Equal(
            new OvershootLimit(Ms(48_001 + 4_000 + 2_000 + 1_000 - 50_000), AllowsForFaults: true),
            LeaseAllowance.For(_timeline)(s_lease)
        );
    }

    private void Broken(int from, int to) =>
        _timeline.Add(new Fault("fault", NemesisTarget.Servers, Ms(from), Ms(to), EndedService: false, Alone: true));

    private static TimeSpan Ms(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);
}
