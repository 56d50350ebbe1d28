using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Turns;
using Xunit;

namespace LockService.Recipes.Tests.Locks;

/// <summary>Tests that no instance is starved on a lock that is in constant use (<see cref="TurnTaking"/>).</summary>
public sealed class LockFairnessTests
{
    private const int LatencyMs = 5;
    private static readonly AcquireOptions s_wait = new() { Owner = "holder", Wait = TimeSpan.FromMinutes(1) };
    private static readonly AcquireOptions s_briefly = new() { Owner = "other", Wait = TimeSpan.FromSeconds(5) };

    [Fact]
    public Task Busy_instance_pauses_for_another_instance_only_until_that_instance_has_written() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, LatencyMs);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            var grants = new List<TimeSpan>();
            bool isOver = false;
            Task busy = Task.WhenAll(
                Enumerable
                    .Range(0, 8)
                    .Select(async _ =>
                    {
                        while (!isOver)
                        {
                            await CycleAsync(instances[0]);
                        }
                    })
            );
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            grants.Clear();

            await CycleAsync(instances[1]);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            isOver = true;
            await busy;

            // The busy instance pauses its writes so that the other instance can write, and must resume as soon as that write is done. The
            // longest gap between two grants then covers a read and a write by each instance, and the notification that ends the pause: at
            // most seven round trips. If the busy instance waited for the pause to time out, the gap would be ten round trips.
            Assert.InRange(grants.Zip(grants.Skip(1), (previous, next) => (next - previous).TotalMilliseconds).Max(), 0, 7 * 2 * LatencyMs);

            async Task CycleAsync(CoordinationInstance instance)
            {
                LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_wait, default));
                grants.Add(cluster.Now);
                await instance.Locks.ReleaseAsync("a", grant.LeaseId);
            }
        });

    [Theory]
    [InlineData(1, 5)]
    [InlineData(1, 25)]
    [InlineData(4, 5)]
    public Task Instances_with_a_higher_latency_to_ZooKeeper_are_not_starved(int count, int latencyMs) =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance near, CoordinationInstance[] far) = (
                cluster.StartDistant(1, latencyMs: 0.5)[0],
                cluster.StartDistant(count, latencyMs)
            );

            await WhileBusyAsync(cluster, near, s_wait, () => Task.WhenAll(
                    far.Select(async instance =>
                    {
                        LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_briefly, default));
                        Assert.True(await instance.Locks.ReleaseAsync("a", grant.LeaseId));
                    })
                ));
        });

    [Fact]
    public Task Release_in_a_transaction_is_not_starved_by_continuous_readers_on_another_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, LatencyMs);
            LeaseGrant grant = await TestInstances.GrantedAsync(
                instances[1].Locks.AcquireAsync("a", s_briefly with { Mode = LockMode.Shared }, default)
            );

            await WhileBusyAsync(cluster, instances[0], s_wait with { Mode = LockMode.Shared }, async () =>
                Assert.IsType<TransactionAnswer.Done>(
                    await instances[1].Transactions.RunAsync([], [new TransactionOperation.Release(grant.LeaseId)], [], null, default)
                )
            );
        });

    /// <summary>Runs an action while eight clients of one instance acquire and release the lock continuously.</summary>
    private static async Task WhileBusyAsync(VirtualCluster cluster, CoordinationInstance instance, AcquireOptions options, Func<Task> act)
    {
        await cluster.PassAsync(TimeSpan.FromSeconds(1));
        bool isOver = false;
        Task busy = Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(async _ =>
                {
                    while (!isOver)
                    {
                        LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", options, default));
                        await instance.Locks.ReleaseAsync("a", grant.LeaseId);
                    }
                })
        );
        await cluster.PassAsync(TimeSpan.FromSeconds(0.2));
        try
        {
            await act();
        }
        finally
        {
            isOver = true;
            await busy;
        }
    }
}
