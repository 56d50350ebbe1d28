using LockService.Recipes;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static LockService.Store.Tests.Idempotency.KeyedIncrements;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests when a <see cref="SequenceZnode"/> proves that ZooKeeper has lost acknowledged writes.</summary>
public sealed class DataLossTests
{
    internal static bool IsDataLoss(FakeLogRecord line) =>
        line is { Level: LogLevel.Error, Id.Name: "DataLost" }
        && line.Message.Contains("lost acknowledged writes", StringComparison.Ordinal);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public Task Missing_or_older_sequence_znode_is_logged_as_an_error_and_the_instance_keeps_serving(bool isOlder, bool losesReply) =>
        Scenario.RunAsync(async cluster =>
        {
            var log = new FakeLogCollector();
            VirtualNetwork network = cluster.NewNetwork();
            await using var instance = new CoordinationInstance(cluster.Options(network), cluster.Clock, cluster.NewLogs(log.NewFactory()));
            await IncrementAsync(instance, "before");
            foreach (string name in (await cluster.Observer.GetChildrenAsync("/lockservice/commit"))!.Names)
            {
                await cluster.Observer.DeleteAsync($"/lockservice/commit/{name}");
                if (isOlder)
                {
                    await cluster.Observer.CreateAsync($"/lockservice/commit/{name}");
                }
            }

            if (losesReply)
            {
                network.DropNextReply(RequestKind.Multi);
                await Assert.ThrowsAsync<OutcomeUnknownException>(() => IncrementAsync(instance, "during"));
                Assert.Contains(log.GetSnapshot(), IsDataLoss);
            }

            await IncrementAsync(instance, "after");
            Assert.Contains(log.GetSnapshot(), IsDataLoss);
        });

    [Theory]
    [InlineData(null, 120, 59, 59, true)]
    [InlineData(null, 3600, 61, 61, false)]
    [InlineData(null, 20, 11, 11, false)]
    [InlineData(null, 120, 1, 600, false)] // The machine was suspended.
    [InlineData(null, 120, 600, 1, false)] // The wall clock was set back.
    [InlineData(0, 120, 600, 600, true)]
    [InlineData(1, 120, 1, 1, false)]
    [InlineData(2, 120, 1, 1, false)]
    public void Only_a_state_that_the_sweep_cannot_have_caused_proves_a_loss(
        int? storedVersion,
        int retentionSeconds,
        int monotonicSeconds,
        int wallSeconds,
        bool isLoss
    )
    {
        var clock = new FakeTimeProvider();
        var options = new CoordinationOptions { IdempotencyRetention = TimeSpan.FromSeconds(retentionSeconds) };
        var sequence = new SequenceZnode("/a", options, clock);
        long timestamp = clock.GetTimestamp() - (monotonicSeconds * clock.TimestampFrequency);
        sequence.Advance(new SendTime(timestamp, clock.GetUtcNow().AddSeconds(-wallSeconds)));

        Assert.Equal(isLoss, sequence.ProvesDataLoss(storedVersion));
    }
}
