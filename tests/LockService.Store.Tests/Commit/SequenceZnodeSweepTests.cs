using LockService.Recipes;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;
using static LockService.Store.Tests.Idempotency.KeyedIncrements;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests when <see cref="SequenceZnodeSweep"/> deletes the sequence znode of a crashed instance.</summary>
public sealed class SequenceZnodeSweepTests
{
    private static readonly TimeSpan s_retention = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(100);

    [Fact]
    public Task Sequence_znode_of_a_crashed_instance_is_deleted_once_it_is_unchanged_for_the_retention() =>
        Scenario.RunAsync(async cluster =>
        {
            const string Markers = "/lockservice/commit";
            CoordinationInstance instance = cluster.Start();
            await IncrementAsync(instance, "k");
            await cluster.PassAsync(s_moment);
            await cluster.Observer.CreateAsync("/lockservice/instances/zzalive");
            foreach (string name in (string[])["zzalive-0.0", "crashed-0.3", "disconnected-0.0"])
            {
                await cluster.Observer.CreateAsync($"{Markers}/{name}");
            }

            await cluster.PassAsync(s_retention - s_moment);
            Assert.NotNull(await cluster.Observer.ExistsAsync($"{Markers}/crashed-0.3"));
            await cluster.Observer.SetDataAsync($"{Markers}/disconnected-0.0", default, -1);
            await cluster.PassAsync(s_retention - s_moment);

            IEnumerable<string> left = (await cluster.Observer.GetChildrenAsync(Markers))!.Names;
            Assert.Equal(
                ["disconnected-0.0", "zzalive-0.0"],
                left.Where(name => !name.StartsWith(instance.InstanceId, StringComparison.Ordinal)).Order()
            );
        });

    [Theory]
    [InlineData(false, "continues with a new znode")]
    [InlineData(true, "is unknown")]
    public Task Instance_that_returns_from_a_long_partition_logs_a_warning_that_names_the_outage(bool isWriting, string consequence) =>
        Scenario.RunAsync(async cluster =>
        {
            var log = new FakeLogCollector();
            VirtualNetwork network = cluster.NewNetwork();
            await using var partitioned = new CoordinationInstance(
                cluster.Options(network),
                cluster.Clock,
                cluster.NewLogs(log.NewFactory())
            );
            await IncrementAsync(partitioned, "before");
            await IncrementAsync(cluster.Start(), "other");

            network.Refuse(3 * s_retention);
            if (isWriting)
            {
                network.DropNextReply(RequestKind.Multi);
                await Assert.ThrowsAsync<OutcomeUnknownException>(() => IncrementAsync(partitioned, "during"));
            }

            network.Cut();
            await cluster.PassAsync(4 * s_retention);
            await IncrementAsync(partitioned, "after");

            FakeLogRecord line = log.GetSnapshot().First(line => line.Message.Contains("znode was lost", StringComparison.Ordinal));
            Assert.Equal(LogLevel.Warning, line.Level);
            Assert.Matches($"after an outage.*{consequence}", line.Message);
            Assert.DoesNotContain(log.GetSnapshot(), DataLossTests.IsDataLoss);
        });
}
