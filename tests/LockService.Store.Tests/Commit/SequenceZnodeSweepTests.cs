using LockService.Recipes;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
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
            Coordination instance = cluster.Start();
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
}
