using LockService.Testing.Histories;
using Xunit;

namespace LockService.Verification.Tests.Checkers;

public sealed class TransactionCheckerTests
{
    [Fact]
    public void Transfers_that_keep_the_sum_are_accepted() =>
        Assert.Empty(Check(Seen(0, 100, 100), Moved(1, 30, 70, 130), Seen(1, 70, 130), Moved(2, -5, 75, 125), Seen(4, 0, 200)));

    [Fact]
    public void Partially_applied_transfer_is_reported()
    {
        Assert.NotEmpty(Check(Seen(0, 100, 100), Seen(1, 70, 100)));
        Assert.NotEmpty(Check(Seen(0, 100, 100), Moved(1, 30, 70, 130), Moved(2, 30, 70, 130)));
    }

    [Fact]
    public void Two_transfers_with_one_sequence_number_are_reported() =>
        Assert.NotEmpty(Check(Moved(1, 30, 70, 130), Moved(1, 30, 70, 130)));

    [Fact]
    public void Different_balances_at_one_sequence_number_are_reported() => Assert.NotEmpty(Check(Seen(1, 70, 130), Seen(1, 60, 140)));

    [Fact]
    public void ResultChecker_requires_exactly_one_result_per_message()
    {
        var sent = new Dictionary<string, CallOutcome>
        {
            ["a"] = CallOutcome.Done,
            ["b"] = CallOutcome.Unknown,
            ["c"] = CallOutcome.Rejected,
        };
        Assert.Empty(ResultChecker.Check(sent, ["a"], 1).Violations);
        Assert.Empty(ResultChecker.Check(sent, ["b", "a"], 2).Violations);
        Assert.NotEmpty(ResultChecker.Check(sent, ["b"], 1).Violations);
        Assert.NotEmpty(ResultChecker.Check(sent, ["a", "a"], 2).Violations);
        Assert.NotEmpty(ResultChecker.Check(sent, ["a", "c"], 2).Violations);
        Assert.NotEmpty(ResultChecker.Check(sent, ["a", "b"], 1).Violations);
    }

    private static IReadOnlyList<string> Check(params Transfer[] transfers) =>
        TransferChecker.Check(transfers, accounts: 2, sum: 200).Violations;

    private static Transfer Seen(long number, long one, long other) => new(number, null, Both(one, other));

    private static Transfer Moved(long number, long amount, long one, long other) => new(number, Both(-amount, amount), Both(one, other));

    private static Dictionary<string, long> Both(long one, long other) => new() { ["one"] = one, ["other"] = other };
}
