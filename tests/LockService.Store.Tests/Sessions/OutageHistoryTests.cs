using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Instances;
using LockService.Store.Sessions;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests.Sessions;

/// <summary>
/// Tests that <see cref="OutageHistory"/> keeps the time in which an instance is unready out of every TTL, whatever the cause and however
/// short it is.
/// </summary>
public sealed class OutageHistoryTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly AcquireOptions s_lease = new() { Owner = "holder", Ttl = 5 * s_second };

    [Fact]
    public Task Disconnections_of_less_than_a_second_extend_a_lease_but_cannot_keep_it_forever() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_lease with { Ttl = 20 * s_second }, default));
            TimeSpan granted = cluster.Now;
            TimeSpan unready = TimeSpan.Zero;

            for (int i = 0; i < 600 && (await cluster.Observer.ReadHoldersAndWaitersAsync("a")).Count > 0; i++)
            {
                if (i % 40 == 0)
                {
                    network.Refuse(0.3 * s_second);
                    network.Cut();
                }

                for (int step = 0; step < 10; step++)
                {
                    await cluster.PassAsync(0.01 * s_second);
                    unready += instance.Get<SessionManager>().IsReady ? TimeSpan.Zero : 0.01 * s_second;
                }
            }

            // Each of the 5 to 7 outages lasts 0.3 s, plus a pause of at most 0.32 s before the third reconnect. Beyond them, the lease gets
            // its TTL and at most 5 s to renew. Polling is accurate to 0.1 s for the expiry, and to 0.01 s for each outage.
            Assert.InRange(unready.TotalSeconds, 5 * 0.3, 7 * 0.65);
            Assert.InRange((cluster.Now - granted - unready).TotalSeconds, 20 - 0.1, 20 + 5 + 0.2);
        });

    /// <summary>The ZooKeeper client limits its rate of reconnects, so the instance is ready for only about a third of the time.</summary>
    [Fact]
    public Task Outages_in_quick_succession_add_their_length_and_at_most_5s_to_a_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_lease with { Ttl = 10 * s_second }, default));
            TimeSpan ready = TimeSpan.Zero;

            for (int i = 0; ready < 20 * s_second && (await cluster.Observer.ReadHoldersAndWaitersAsync("a")).Count > 0; i++)
            {
                if (i % 15 == 0)
                {
                    network.Refuse(0.3 * s_second);
                    network.Cut();
                }

                await cluster.PassAsync(0.1 * s_second);
                ready += instance.Get<SessionManager>().IsReady ? 0.1 * s_second : TimeSpan.Zero;
            }

            Assert.InRange(ready.TotalSeconds, 10, 18);
        });

    [Fact]
    public Task Overlapping_causes_are_counted_once() =>
        Scenario.RunAsync(async cluster =>
        {
            var outages = new OutageHistory(cluster.Clock);
            outages.EndIf(() => true);
            long stalledAt = cluster.Clock.GetTimestamp();

            await cluster.PassAsync(2 * s_second);
            outages.Begin(cluster.Clock.GetTimestamp());
            outages.Begin(stalledAt);
            outages.EndIf(() => false);
            await cluster.PassAsync(s_second);
            outages.EndIf(() => true);
            outages.Begin(stalledAt);
            outages.EndIf(() => true);

            Assert.Equal(3, outages.Total.TotalSeconds, precision: 1);
        });

    /// <summary>ZooKeeper's followers keep their connections while the leader is frozen, but commit nothing.</summary>
    [Fact]
    public Task Locks_and_messages_outlive_a_stall_in_which_the_connection_stays_open() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(options => options with { SessionTimeout = 60 * s_second }, network);
            SessionManager sessions = instance.Get<SessionManager>();
            sessions.StartProbing();
            await Eventually.TrueAsync("the instance is ready", () => sessions.IsReady);
            await instance.Queues.EnqueueAsync("q", [new NewMessage("1"u8.ToArray())], null, default);
            Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_lease.Ttl, null, default));
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("a", s_lease, default));
            Task disconnected = sessions.Current.Status.Next;

            network.Stall(8 * s_second);
            await Eventually.TrueAsync("the instance is unready for longer than the TTL", () => sessions.Outages.Current > 6 * s_second);
            await Eventually.TrueAsync("the instance accepts waiters again", () =>
                sessions.IsReady && instance.Get<InstanceLifetime>().Health != InstanceHealth.Unready
            );

            // Each of these calls waits for a second, in which the instance could expire the leases.
            Task<AcquireResult> rival = instance.Locks.AcquireAsync("a", new AcquireOptions { Owner = "rival", Wait = s_second }, default);
            Assert.Empty(await instance.Queues.DequeueAsync("q", 1, s_second, s_lease.Ttl, null, default));
            Assert.IsNotType<AcquireResult.Granted>(await rival);
            Assert.False(disconnected.IsCompleted);
        });
}
