using LockService.Testing.Histories;
using Xunit;

namespace LockService.Verification.Tests.Checkers;

public sealed class EnsembleLogTests
{
    private const long NextEpoch = 1L << 32;

    [Fact]
    public void Merge_orders_transactions_by_zxid_across_epochs()
    {
        LoggedTransaction[] log = [At(NextEpoch - 1), At(NextEpoch + 1)];
        EnsembleLog merged = EnsembleLog.Merge([log, log, [At(NextEpoch + 1)]]);

        Assert.Equal([NextEpoch - 1, NextEpoch + 1], merged.Transactions.Select(transaction => transaction.Zxid));
        Assert.Equal((1, 0), (merged.Missing, merged.Discarded));
        Assert.Empty(merged.Violations);
    }

    [Fact]
    public void Merge_discards_a_transaction_that_only_one_server_logged()
    {
        LoggedTransaction[] log = [At(1), At(NextEpoch + 1)];
        EnsembleLog merged = EnsembleLog.Merge([log, log, [At(1), At(2), At(NextEpoch + 1)]]);

        Assert.Equal([1, NextEpoch + 1], merged.Transactions.Select(transaction => transaction.Zxid));
        Assert.Equal(1, merged.Discarded);
    }

    [Fact]
    public void Merge_keeps_a_transaction_older_than_the_other_logs() =>
        Assert.Equal(
            3,
            EnsembleLog
                .Merge([
                    [At(1), At(2), At(3)],
                    [At(2), At(3)],
                    [At(3)],
                ])
                .Transactions.Count
        );

    [Fact]
    public void Transaction_that_differs_between_logs_is_reported() =>
        Assert.Single(
            EnsembleLog
                .Merge([
                    [At(1)],
                    [At(1)],
                    [new LoggedTransaction(1, [new LoggedChange("/other", "")])],
                ])
                .Violations
        );

    [Theory]
    [InlineData(new long[] { 1, 4 }, new long[] { }, 2)]
    [InlineData(new long[] { 1, 4 }, new long[] { 1, 4 }, 2)]
    [InlineData(new long[] { 1, 4 }, new long[] { 2 }, 1)]
    [InlineData(new long[] { 1, 4 }, new long[] { 3 }, 0)]
    [InlineData(new long[] { 1, 2 }, new long[] { }, 0)]
    [InlineData(new long[] { 3, 4 }, new long[] { }, 0)]
    [InlineData(new long[] { }, new long[] { }, 0)]
    public void MissingFrom_counts_gaps_that_no_snapshot_covers(long[] logged, long[] snapshots, int gap)
    {
        LoggedTransaction[] log = [At(1), At(2), At(3), At(4)];
        LoggedTransaction[] own = [.. logged.Select(At)];

        Assert.Equal(gap, EnsembleLog.Merge([log, log, own]).MissingFrom(own, snapshots));
    }

    private static LoggedTransaction At(long zxid) => new(zxid, [new LoggedChange("/node", "")]);
}
