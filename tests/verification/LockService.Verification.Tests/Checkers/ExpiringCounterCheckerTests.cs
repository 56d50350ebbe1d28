using LockService.Testing.Histories;
using Xunit;

namespace LockService.Verification.Tests.Checkers;

/// <summary>An increment has a TTL of 100 ms by default, and every call takes 5 ms.</summary>
public sealed class ExpiringCounterCheckerTests
{
    private static readonly ExpiringCounterCall s_first = Increment(1, at: 0, 1_000_001);

    [Fact]
    public void Counter_that_expires_on_time_and_starts_again_is_accepted() =>
        Assert.Empty(Check(s_first, Increment(2, at: 90, 1_000_002), Read(3, at: 110, null), Increment(4, at: 120, 4_000_001)));

    [Fact]
    public void Early_expiry_is_reported()
    {
        Reported("ended early", s_first, Read(2, at: 50, null));
        Reported("ended early", s_first, Increment(2, at: 50, 2_000_001));
    }

    [Fact]
    public void Late_expiry_is_reported_unless_there_was_a_fault()
    {
        ExpiringCounterCall[] calls = [s_first, Read(2, at: 110, 1_000_001)];

        Reported("outlived", calls);
        Assert.Empty(ExpiringCounterChecker.Check(calls, _ => TimeSpan.Zero, (_, _) => true).Violations);
    }

    [Fact]
    public void Counter_without_a_TTL_gets_that_of_the_first_increment_that_sends_one()
    {
        ExpiringCounterCall lasting = s_first with { Ttl = Timeout.InfiniteTimeSpan };
        ExpiringCounterCall second = Increment(2, at: 500, 1_000_002);

        Assert.Empty(Check(lasting, second, Read(3, at: 590, 1_000_002), Read(4, at: 610, null)));
        Assert.Empty(Check(lasting, second with { Outcome = CallOutcome.Unknown, Value = null }, Read(3, at: 610, null)));
        Reported("ended early", lasting, Read(2, at: 500, null));
        Reported("ended early", lasting, second, Read(3, at: 550, null));
        Reported("outlived", lasting, second, Increment(3, at: 590, 1_000_003), Read(4, at: 610, 1_000_003));
    }

    [Fact]
    public void Replaced_incarnation_that_returns_is_reported() =>
        Reported("returned after", s_first, Increment(2, at: 96, 2_000_001), Read(3, at: 102, 1_000_001));

    [Fact]
    public void Lost_increment_and_stale_read_are_reported()
    {
        Reported("did not rise", s_first, Increment(2, at: 10, 1_000_002), Increment(3, at: 11, 1_000_002));
        Reported("did not rise", s_first, Increment(2, at: 10, 1_000_002), Read(3, at: 20, 1_000_001));
    }

    [Fact]
    public void Incarnation_of_a_rejected_increment_or_of_one_that_was_applied_twice_is_reported()
    {
        Reported("not created", s_first with { Outcome = CallOutcome.Rejected, Value = null }, Read(2, at: 10, 1_000_001));
        Reported("not created", Increment(1, at: 0, 1_000_002));
    }

    private static void Reported(string expected, params ExpiringCounterCall[] calls) =>
        Assert.Contains(Check(calls), violation => violation.Contains(expected, StringComparison.Ordinal));

    private static IEnumerable<string> Check(params ExpiringCounterCall[] calls) =>
        ExpiringCounterChecker.Check(calls, _ => TimeSpan.Zero, (_, _) => false).Violations;

    private static ExpiringCounterCall Increment(long id, int at, long value) =>
        Read(id, at, value) with
        {
            Ttl = TimeSpan.FromMilliseconds(100),
        };

    private static ExpiringCounterCall Read(long id, int at, long? value) =>
        new(id, Ttl: null, TimeSpan.FromMilliseconds(at), TimeSpan.FromMilliseconds(at + 5), CallOutcome.Done, value);
}
