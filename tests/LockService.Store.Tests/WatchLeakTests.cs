using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.RateLimits;
using LockService.Recipes.Queues;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests;

/// <summary>Tests that the server keeps no watch for a name that is no longer used, because no quota counts watches.</summary>
public sealed class WatchLeakTests
{
    /// <summary>The watches of an idle instance. ZooKeeper 3.8 counts each of the two recursive ones twice.</summary>
    private const int OwnWatches = 11;

    /// <summary>The names for each use. One leaked watch for each name exceeds the limit by itself.</summary>
    private const int Names = OwnWatches + 1;

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly AcquireOptions s_lease = new()
    {
        Owner = "ann",
        Ttl = 30 * s_second,
        Wait = 40 * s_second,
    };

    private static readonly Dictionary<string, Func<CoordinationInstance, string, Task>> s_uses = new()
    {
        ["queue that is deleted"] = async (instance, name) =>
        {
            await DrainAsync(instance, name);
            await instance.Queues.RemoveAsync(name, StateCondition.None, null, default);
        },
        ["queue that is kept"] = DrainAsync,
        ["queue that never exists"] = (instance, name) => instance.Queues.DequeueAsync(name, 1, s_second, s_second, default),
        ["lock"] = async (instance, name) =>
        {
            using IDisposable events = await instance.Locks.ListenAsync(name, null, default);
            await TwiceAsync(() => instance.Locks.AcquireAsync(name, s_lease, default));
        },
        ["semaphore"] = async (instance, name) =>
        {
            using IDisposable events = await instance.Semaphores.ListenAsync(name, null, default);
            await instance.Semaphores.SetAsync(name, 1, StateCondition.None, null, default);
            var permit = new PermitOptions
            {
                Owner = "ann",
                Ttl = s_lease.Ttl,
                Wait = s_lease.Wait,
            };
            await TwiceAsync(() => instance.Semaphores.AcquireAsync(name, permit, default));
        },
        ["election"] = async (instance, name) =>
        {
            using IDisposable events = await instance.Elections.ListenAsync(name, null, default);
            await instance.Elections.WaitForLeaderAsync(name, 0, s_second, default);
            await instance.Elections.CampaignAsync(name, TestElections.Candidate("ann"), default);
        },
        ["counter"] = (instance, name) => instance.Counters.WaitAsync(name, 1, long.MaxValue, null, s_second, default),
        ["group"] = async (instance, name) =>
        {
            using IDisposable events = await instance.Groups.ListenAsync(name, null, default);
            await instance.Groups.JoinAsync(name, new JoinOptions { Member = "ann", Ttl = s_lease.Ttl }, default);
        },
        ["once"] = (instance, name) => TwiceAsync(() => instance.Once.GetAsync(name, s_lease, default)),
        ["rate limit"] = (instance, name) =>
            TwiceAsync(() =>
                instance.RateLimits.TakeAsync(
                    name,
                    new TakeOptions
                    {
                        Limit = 1,
                        Window = s_second,
                        Wait = s_lease.Wait,
                    },
                    null,
                    default
                )
            ),
        ["configuration"] = async (instance, name) =>
        {
            using IDisposable events = await instance.Configuration.ListenAsync(name, _ => true, null, default);
            await instance.Configuration.GetAsync(name, null, null, s_second, default);
        },
    };

    [Fact]
    public Task Embedded_store_keeps_no_watch_for_the_unused_names_of_any_primitive() =>
        Scenario.RunAsync(cluster => CheckAsync(cluster.Start(), s_uses.Keys, () => Task.FromResult(cluster.WatchCount)));

    [Fact]
    public Task Queue_whose_tail_cannot_be_parsed_leaves_no_watch() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await DrainAsync(instance, "q");
            await cluster.PassAsync(10 * s_second);
            int before = cluster.WatchCount;
            Task waiting = instance.Queues.DequeueAsync("q", 1, 5 * s_second, s_second, default);
            await cluster.PassAsync(s_second);
            string backlog = Assert.Single((await cluster.Observer.GetChildrenAsync("/lockservice/backlogs"))!.Names);

            await cluster.Observer.SetDataAsync($"/lockservice/backlogs/{backlog}/tail", "damaged"u8.ToArray(), -1);

            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            await cluster.PassAsync(10 * s_second);
            Assert.Equal(before, cluster.WatchCount);
        });

    /// <summary>The other primitives take too long for this tier, because their feeds stay open for a minute.</summary>
    [Fact]
    [Trait("Category", "Integration")]
    public Task ZooKeeper_keeps_no_watch_for_unused_queues() =>
        CheckOnZooKeeperAsync(s_uses.Keys.Where(use => use.StartsWith("queue", StringComparison.Ordinal)));

    [Fact]
    [Trait("Category", "Long")]
    public Task ZooKeeper_keeps_no_watch_for_the_unused_names_of_any_primitive() => CheckOnZooKeeperAsync(s_uses.Keys);

    private static async Task CheckOnZooKeeperAsync(IEnumerable<string> uses)
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync();
        await using TestInstances instances = TestInstances.On(server);
        await CheckAsync(instances.Start(), uses, server.CountWatchesAsync);
    }

    private static async Task CheckAsync(CoordinationInstance instance, IEnumerable<string> uses, Func<Task<int>> countWatches)
    {
        await Task.WhenAll(
            uses.SelectMany((use, kind) => Enumerable.Range(0, Names).Select(i => s_uses[use](instance, $"name-{kind}-{i}")))
        );

        await Eventually.TrueAsync(
            "only the instance's own watches remain",
            async () => await countWatches() is > 0 and <= OwnWatches,
            TimeSpan.FromMinutes(3)
        );
    }

    private static async Task DrainAsync(CoordinationInstance instance, string name)
    {
        await instance.Queues.EnqueueAsync(name, TestMessages.Bodies(1), default);
        while (await instance.Queues.DequeueAsync(name, 1, s_second, 60 * s_second, default) is [LeasedMessage message])
        {
            await instance.Queues.AckAsync(name, [message.LeaseId], default);
        }
    }

    /// <summary>Makes a call twice, so that the second call must wait.</summary>
    private static Task TwiceAsync(Func<Task> call) => Task.WhenAll(call(), call());
}
