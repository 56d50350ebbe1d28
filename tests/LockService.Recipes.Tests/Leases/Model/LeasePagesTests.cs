using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Sessions;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Model;

/// <summary>Tests documents that are stored in <see cref="LeasePages"/>, combined with latency, lost znodes and a restore.</summary>
public sealed class LeasePagesTests
{
    private const string Root = "/lockservice";

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly AcquireOptions s_try = new() { Owner = "try", Ttl = TimeSpan.FromMinutes(10) };

    [Fact]
    public Task Distant_instance_lists_many_locks_with_pages_within_the_deadline() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance near = cluster.Start(WithSmallPages);
            CoordinationInstance far = cluster.StartDistant(1, latencyMs: 20)[0];
            _ = Enumerable.Range(0, 300).Select(i => near.Locks.AcquireAsync($"l{i % 100}", Waiting(i), default)).ToList();
            await cluster.PassAsync(s_second / 2);

            Assert.Equal(200, (await far.Locks.ListAsync("", "", 100, default)).Items.Sum(state => state.QueueLength));
        });

    [Fact]
    public Task Lock_that_has_lost_all_children_is_force_released_by_an_instance_that_has_cached_its_pages() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start(WithSmallPages);
            await ShareAsync(instance, holders: 5);
            await instance.Locks.GetAsync("l", default);
            await DeleteChildrenAsync(cluster, $"{Root}/locks/l");

            await instance.Locks.ForceReleaseAsync("l", new ForceReleaseOptions { Caller = "test" });

            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_try, default));
        });

    [Fact]
    public Task Restore_ends_paged_holders_grants_nothing_to_old_waiters_and_leaves_no_page() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance old = cluster.Start(WithSmallPages, network);
            await ShareAsync(old, holders: 40);
            await TestInstances.GrantedAsync(old.Locks.AcquireAsync("table", s_try, default));
            _ = Enumerable.Range(0, 400).Select(i => old.Locks.AcquireAsync("l", Waiting(i), default)).ToList();
            await cluster.PassAsync(s_second);
            network.Refuse(TimeSpan.FromHours(1));
            network.Cut();
            await DeleteChildrenAsync(cluster, $"{Root}/sessions");
            await cluster.Observer.SetDataAsync(Root, StoreLayout.AfterRestore(StoreLayout.Mark.ToArray(), keepsLeases: false), -1);

            CoordinationInstance[] restored = [cluster.Start(), cluster.Start()];
            await Task.WhenAll(restored.Select(instance => instance.Layout));

            Assert.Empty((await restored[0].Locks.ListAsync("", "", 10, default)).Items);
            LeaseGrant grant = await TestInstances.GrantedAsync(restored[1].Locks.AcquireAsync("l", s_try, default));
            await restored[0].Locks.ReleaseAsync("l", grant.LeaseId);
            await cluster.PassAsync(120 * s_second);
            Assert.Empty((await cluster.Observer.GetChildrenAsync($"{Root}/locks"))!.Names);
        });

    [Fact]
    public Task Try_gets_a_free_lock_although_more_dead_waiters_are_left_than_one_write_can_pause() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (CoordinationInstance crashing, CoordinationInstance staying) = (
                cluster.Start(network: network),
                cluster.StartDistant(1, latencyMs: 20)[0]
            );
            LeaseGrant held = await TestInstances.GrantedAsync(staying.Locks.AcquireAsync("l", s_try, default));
            _ = Enumerable.Range(0, 600).Select(i => crashing.Locks.AcquireAsync("l", Waiting(i), default)).ToList();
            await cluster.PassAsync(s_second);
            network.Refuse(TimeSpan.FromHours(1));
            network.Cut();
            await DeleteChildrenAsync(cluster, $"{Root}/sessions");

            Assert.True(await staying.Locks.ReleaseAsync("l", held.LeaseId));

            await TestInstances.GrantedAsync(staying.Locks.AcquireAsync("l", s_try, default));
        });

    [Fact]
    public Task Distant_instances_hand_over_a_paged_lock_without_errors_or_overlap() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = [cluster.Start(), .. cluster.StartDistant(2, latencyMs: 20)];
            int holders = 0;

            await Task.WhenAll(Enumerable.Range(0, 90).Select(CycleAsync));

            Assert.Null(await cluster.Observer.ExistsAsync($"{Root}/locks/l"));

            async Task CycleAsync(int client)
            {
                for (int round = 0; round < 3; round++)
                {
                    LeaseGrant grant = await TestInstances.GrantedAsync(
                        instances[client % 3].Locks.AcquireAsync("l", Waiting((client * 3) + round), default)
                    );
                    Assert.Equal(1, ++holders);
                    await cluster.PassAsync(s_second / 1000);
                    holders--;
                    Assert.True(await instances[(client + round) % 3].Locks.ReleaseAsync("l", grant.LeaseId));
                }
            }
        });

    private static async Task ShareAsync(CoordinationInstance instance, int holders)
    {
        for (int i = 0; i < holders; i++)
        {
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_try with { Mode = LockMode.Shared }, default));
        }
    }

    private static async Task DeleteChildrenAsync(VirtualCluster cluster, string path) =>
        await Task.WhenAll(
            (await cluster.Observer.GetChildrenAsync(path))!.Names.Select(name => cluster.Observer.DeleteAsync($"{path}/{name}"))
        );

    private static CoordinationOptions WithSmallPages(CoordinationOptions options) => options with { PageEntries = 2 };

    private static AcquireOptions Waiting(int number) =>
        s_try with
        {
            Owner = $"worker-{number}",
            Wait = TimeSpan.FromMinutes(10),
            Key = TestKeys.Request($"{number}"),
        };
}
