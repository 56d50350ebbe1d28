using LockService.FaultTests.Nemeses;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.FaultTests.Workloads;

public sealed class LeaseAllowanceTests
{
    /// <summary>A lease with a TTL of 2 s that expired at 50 s. The next grant came 600 ms later.</summary>
    private static readonly RunOutLease s_lease = new(Ms(50_000), Ms(50_600), Ms(2_000));

    private readonly FaultTimeline _timeline = new() { WarmedUp = Ms(10_000) };

    [Fact]
    public void Limit_is_one_second_without_nearby_faults()
    {
        Broken(from: 30_000, to: 43_999);
        Broken(from: 50_601, to: 60_000);
        _timeline.Silences = [(Ms(47_000), Ms(47_999)), (Ms(50_601), Ms(51_000))];

        Assert.Equal(new OvershootLimit(Ms(1_000), AllowsForFaults: false), LeaseAllowance.For(_timeline)(s_lease));
    }

    [Fact]
    public void Limit_after_a_fault_allows_reconnect_plus_TTL_plus_one_second()
    {
        Broken(from: 44_000, to: 49_500);

        Assert.Equal(
            new OvershootLimit(Ms(49_500 + 4_000 + 2_000 + 1_000 - 50_000), AllowsForFaults: true),
            LeaseAllowance.For(_timeline)(s_lease)
        );
    }

    [Fact]
    public void Warm_up_counts_as_a_fault() =>
        Assert.Equal(
            new OvershootLimit(Ms(10_000 + 4_000 + 2_000 + 1_000 - 14_000), AllowsForFaults: true),
            LeaseAllowance.For(_timeline)(s_lease with { End = Ms(14_000), Granted = Ms(14_600) })
        );

    [Fact]
    public void Limit_shrinks_to_about_one_second_for_a_fault_that_is_barely_in_range()
    {
        Broken(from: 30_000, to: 44_001);

        Assert.Equal(new OvershootLimit(Ms(1_001), AllowsForFaults: true), LeaseAllowance.For(_timeline)(s_lease));
    }

    [Fact]
    public void ZooKeeper_silence_between_expiry_and_grant_is_added_to_the_limit()
    {
        _timeline.Silences = [(Ms(49_900), Ms(50_100)), (Ms(50_200), Ms(50_320)), (Ms(50_500), Ms(51_400))];

        Assert.Equal(new OvershootLimit(Ms(1_000 + 100 + 120 + 100), AllowsForFaults: true), LeaseAllowance.For(_timeline)(s_lease));
    }

    [Fact]
    public void Silence_longer_than_a_second_counts_as_a_fault()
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
