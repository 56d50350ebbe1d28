using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.RateLimits;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Feeds;
using Xunit;

namespace LockService.Store.Tests.Sessions;

/// <summary>Tests that an instance that stays cut off from ZooKeeper ends every wait, and serves again afterwards.</summary>
public sealed class UnreadyInstanceTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(5);

    [Theory]
    [InlineData("lock")]
    [InlineData("lock with a key")]
    [InlineData("dequeue")]
    [InlineData("counter")]
    [InlineData("configuration")]
    [InlineData("rate limit")]
    [InlineData("stream")]
    public Task Wait_survives_an_election_and_ends_in_every_longer_outage(string kind) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            for (int outage = 0; outage < 2; outage++)
            {
                Task waiting = WaitAsync(instance, kind, "name");
                await cluster.PassAsync(3 * s_second);
                network.Stall(2 * s_second);
                network.Cut();
                await cluster.PassAsync(10 * s_second);
                Assert.False(waiting.IsCompleted, waiting.Exception?.ToString());

                using Subscription<LeaseEvent> withoutSnapshot = await instance.Locks.ListenAsync("name", null, default);
                network.Refuse(20 * s_second);
                network.Cut();
                await cluster.PassAsync(11 * s_second);
                Assert.True(waiting.IsCompleted);
                Exception? failure = waiting.Exception?.InnerException;
                Assert.True(failure is DrainingException or OutcomeUnknownException or StoreUnavailableException, failure?.ToString());
                await Assert.ThrowsAsync<DrainingException>(() => instance.Locks.ListenAsync("name", null, default));
                await Assert.ThrowsAsync<DrainingException>(() => withoutSnapshot.PrepareSnapshotAsync(default));
                await cluster.PassAsync(25 * s_second);
            }
        });

    private static Task<AcquireResult> AcquireAsync(CoordinationInstance instance, string owner) =>
        instance.Locks.AcquireAsync(
            "name",
            new AcquireOptions
            {
                Owner = owner,
                Ttl = s_long,
                Wait = s_long,
                Key = TestKeys.Request(owner),
            },
            default
        );

    private static async Task WaitAsync(CoordinationInstance instance, string kind, string name)
    {
        await AcquireAsync(instance, "holder");
        var oneToken = new TakeOptions
        {
            Limit = 1,
            Window = s_long / 2,
            Burst = 1,
        };
        await instance.RateLimits.TakeAsync(name, oneToken, null, default);
        await (
            kind switch
            {
                "lock" => instance.Locks.AcquireAsync(
                    name,
                    new AcquireOptions
                    {
                        Owner = "ann",
                        Ttl = s_long,
                        Wait = s_long,
                    },
                    default
                ),
                "lock with a key" => AcquireAsync(instance, "ann"),
                "dequeue" => instance.Queues.DequeueAsync(name, 1, s_long, s_long, null, default),
                "counter" => instance.Counters.WaitAsync(name, 1, long.MaxValue, null, s_long, default),
                "configuration" => instance.Configuration.GetAsync(name, null, null, s_long, default),
                "rate limit" => instance.RateLimits.TakeAsync(name, oneToken with { Wait = s_long }, null, default),
                _ => ReadStreamAsync(instance, name),
            }
        );
    }

    private static async Task ReadStreamAsync(CoordinationInstance instance, string name)
    {
        using Subscription<LeaseEvent> events = await instance.Locks.ListenAsync(name, null, default);
        while (true)
        {
            await events.ReadAsync(s_long, default);
        }
    }
}
