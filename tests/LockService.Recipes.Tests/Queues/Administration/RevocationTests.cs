using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Administration;
using LockService.Recipes.Testing;
using LockService.Simulation.Clients;
using LockService.Simulation.Scenarios;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Administration;

/// <summary>Tests how <see cref="MessageEditor"/> revokes a delivery.</summary>
public sealed class RevocationTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task Group_waits_for_the_revoked_lease_and_the_delivery_counts(int maxDeliveries) =>
        Scenario.RunAsync(async cluster =>
        {
            (QueueRecipe consumer, QueueRecipe admin) = (cluster.Start().Queues, cluster.Start().Queues);
            await ConfigureAsync(admin, new QueueSettings { MaxDeliveries = maxDeliveries, Backoff = TimeSpan.Zero });
            IReadOnlyList<string> ids = await PutAsync(admin, Message(1) with { GroupId = "g" }, Message(2) with { GroupId = "g" });
            string[] lease = [Assert.Single(await DequeueWithKeyAsync()).LeaseId];
            string version = (await admin.Messages.FindAsync("q", ids[0], default))!.Version;
            TimeSpan revokedAt = cluster.Now;

            Assert.True(await admin.Messages.RevokeAsync("q", ids[0], version, isForced: false, null, default));

            // Nothing that follows restarts the lease, not even a second revocation.
            await cluster.PassAsync(s_lease / 3);
            Assert.Empty(await DequeueWithKeyAsync());
            Assert.Equal(lease, (await consumer.ExtendAsync("q", lease, null, default)).Lost);
            Assert.Equal(lease, await consumer.NackAsync("q", lease, null, default));
            Assert.Equal(lease, await consumer.AckAsync("q", lease, default));
            Assert.True(await consumer.Messages.RevokeAsync("q", ids[0], version, isForced: false, null, default));
            ListedMessage revoked = (await consumer.Messages.FindAsync("q", ids[0], default))!;
            Assert.Equal((MessageState.Leased, true), (revoked.State, revoked.IsRevoked));
            Assert.InRange(revoked.Remaining!.Value.TotalSeconds, 19, 20);

            LeasedMessage next = Assert.Single(await consumer.DequeueAsync("q", 2, s_lease, s_lease, default));
            Assert.InRange(cluster.Now - revokedAt, s_lease, s_lease + s_late);
            Assert.Equal(maxDeliveries == 1 ? (ids[1], 1) : (ids[0], 2), (next.MessageId, next.DeliveryCount));
            ListedMessage after = (await admin.Messages.FindAsync("q", ids[0], default))!;
            Assert.Equal(
                (false, DeliveryEnd.Expired, "Revoked by an operator."),
                (after.IsRevoked, after.Deliveries[0].Ended, after.Deliveries[0].Reason)
            );

            Task<IReadOnlyList<LeasedMessage>> DequeueWithKeyAsync() =>
                consumer.DequeueAsync("q", 1, TimeSpan.Zero, s_lease, Caller.Key("dequeue", "key"), default);
        });

    [Fact]
    public Task Extension_at_any_moment_of_a_revocation_keeps_its_whole_lease() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 6, async (slow, fast, pause) =>
            {
                string id = (await PutAsync(fast.Queues, Message(1)))[0];
                string[] lease = await LeaseAsync(fast.Queues, lease: s_lease);
                string version = (await fast.Queues.Messages.FindAsync("q", id, default))!.Version;

                Task<bool> revocation = slow.Queues.Messages.RevokeAsync("q", id, version, isForced: false, null, default);
                await cluster.PassAsync(pause);
                TimeSpan sentAt = cluster.Now;
                bool isExtended = (await fast.Queues.ExtendAsync("q", lease, 2 * s_lease, default)).Lost is [];

                Assert.True(await revocation);
                Assert.Single(await fast.Queues.DequeueAsync("q", 1, 3 * s_lease, s_lease, default));
                Assert.InRange((cluster.Now - sentAt) / s_lease, isExtended ? 2 : 1, isExtended ? 2.1 : 1.1);
            }));
}
