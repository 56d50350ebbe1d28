using System.Text;
using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Reads;
using LockService.Store.Sessions;
using LockService.Store.Sweeping;
using LockService.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>
/// Tests how <see cref="DocumentReader"/> and <see cref="DocumentCleanup"/> treat data that this version cannot read, as another program or
/// a newer version may leave it.
/// </summary>
public sealed class UnreadableResourceTests
{
    private static readonly ForceReleaseOptions s_force = new() { Caller = "operator" };

    [Theory]
    [InlineData("counters", "1.5")]
    [InlineData("config", "garbage")]
    [InlineData("locks", "garbage")]
    [InlineData("semaphores", "garbage")]
    [InlineData("elections", "garbage")]
    [InlineData("rate-limits", "1\nx 1 1 0 5 1000")]
    [InlineData("rate-limits", "1\nb 1 1 0 5 0 5 0 0 0")]
    [InlineData("queues", "garbage")]
    public Task Unreadable_resource_is_listed_with_its_error_logged_and_removable(string kind, string data) =>
        Scenario.RunAsync(async cluster =>
        {
            var log = new FakeLogCollector();
            await using var instance = new CoordinationInstance(cluster.Options(), cluster.Clock, cluster.NewLogs(log.NewFactory()));
            string path = await StoreAsync(cluster, instance, kind, data);

            UnreadableResource listed = Assert.Single(await ListUnreadableAsync(instance, kind));

            Assert.Equal("bad", listed.Name);
            Assert.Contains("DELETE", listed.Error, StringComparison.Ordinal);
            Assert.Single(log.GetSnapshot(), line =>
                line.Level == LogLevel.Warning && line.Message.Contains(path, StringComparison.Ordinal)
            );
            await RemoveAsync(instance, kind);
            Assert.Empty(await ListUnreadableAsync(instance, kind));
        });

    [Fact]
    public Task Unreadable_value_of_the_once_recipe_is_logged_by_the_sweep_and_can_be_removed() =>
        Scenario.RunAsync(async cluster =>
        {
            var log = new FakeLogCollector();
            await using var instance = new CoordinationInstance(cluster.Options(), cluster.Clock, cluster.NewLogs(log.NewFactory()));
            string path = await StoreAsync(cluster, instance, "once-values", "garbage");

            await instance.Get<SweepRunner>().RunAsync(default);
            await instance.Once.RemoveAsync("bad", s_force, default);

            Assert.Single(log.GetSnapshot(), line => line.Message.Contains(path, StringComparison.Ordinal));
            Assert.True((await cluster.Observer.GetDataAsync(path))!.Data.IsEmpty);
        });

    [Fact]
    public Task Counter_that_is_repaired_during_its_removal_is_removed_with_an_idempotency_record() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            string path = await StoreAsync(cluster, instance, "counters", "garbage");
            network.StallAtNext(RequestKind.MultiRead, TimeSpan.FromSeconds(0.2));
            Task<RemoveResult> removal = RemoveWithKeyAsync();
            await cluster.PassAsync(TimeSpan.FromSeconds(0.1));
            await cluster.Observer.SetDataAsync(path, "1"u8.ToArray(), -1);

            Assert.Equal(RemoveResult.Removed, await removal);
            Assert.Null(await instance.Counters.GetAsync("bad", default));
            Assert.Equal(RemoveResult.Removed, await RemoveWithKeyAsync());

            Task<RemoveResult> RemoveWithKeyAsync() =>
                instance.Counters.RemoveAsync("bad", StateCondition.None, TestKeys.Request("k"), default);
        });

    [Fact]
    public Task Conditional_removal_does_not_discard_unreadable_data() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await StoreAsync(cluster, instance, "counters", "garbage");

            foreach (StateCondition condition in (StateCondition[])[new(Exists: false), new(Versions: [1])])
            {
                await Assert.ThrowsAsync<UnreadableDataException>(() => instance.Counters.RemoveAsync("bad", condition, null, default));
            }
        });

    /// <summary>
    /// Creates a resource named "bad" of the given kind, overwrites its data, and returns the path of the overwritten znode.
    /// </summary>
    private static async Task<string> StoreAsync(VirtualCluster cluster, CoordinationInstance instance, string kind, string data)
    {
        await instance.Get<SessionManager>().WaitForClientAsync(default);
        string path = $"/lockservice/{kind}/bad";
        if (kind == "queues")
        {
            await instance.Queues.SetAsync("bad", new QueueSettings(), StateCondition.None, null, default);
            path = (await new QueueNodes(cluster.Observer, "bad").TreeAsync())!.Value.Tail;
        }

        await ZnodeCreator.EnsureAsync(cluster.Observer, path, default, default);
        await cluster.Observer.SetDataAsync(path, Encoding.ASCII.GetBytes(data), -1);
        if (kind == "locks")
        {
            await cluster.Observer.CreateAsync($"{path}/lease");
        }

        return path;
    }

    private static async Task<IReadOnlyList<UnreadableResource>> ListUnreadableAsync(CoordinationInstance instance, string kind) =>
        kind switch
        {
            "counters" => (await instance.Counters.ListAsync("", "", 10, default)).Unreadable,
            "config" => (await instance.Configuration.ListAsync("", "", 10, withBodies: false, default)).Unreadable,
            "locks" => (await instance.Locks.ListAsync("", "", 10, default)).Unreadable,
            "semaphores" => (await instance.Semaphores.ListAsync("", "", 10, default)).Unreadable,
            "elections" => (await instance.Elections.ListAsync("", "", 10, default)).Unreadable,
            "rate-limits" => (await instance.RateLimits.ListAsync("", "", 10, default)).Unreadable,
            _ => (await instance.Queues.ListAsync("", "", 10, default)).Unreadable,
        };

    private static Task RemoveAsync(CoordinationInstance instance, string kind) =>
        kind switch
        {
            "counters" => instance.Counters.RemoveAsync("bad", StateCondition.None, null, default),
            "config" => instance.Configuration.RemoveAsync("bad", StateCondition.None, null),
            "locks" => instance.Locks.ForceReleaseAsync("bad", s_force),
            "semaphores" => instance.Semaphores.RemoveAsync("bad", s_force, StateCondition.None, null),
            "elections" => instance.Elections.DeposeAsync("bad", s_force),
            "rate-limits" => instance.RateLimits.RemoveAsync("bad", StateCondition.None, null, default),
            _ => instance.Queues.RemoveAsync("bad", StateCondition.None, null, default),
        };
}
