using System.Text;
using LockService.Recipes;
using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Feeds;
using Xunit;

namespace LockService.Store.Tests.Feeds;

/// <summary>Tests that the events of a <see cref="Subscription{TEvent}"/> agree with the snapshot that precedes them.</summary>
/// <remarks>
/// A client subscribes at an instance that is far from ZooKeeper, while another instance changes the resource and changes it back. The
/// snapshot can show the state in between although the instance's feed never reads that state. Each test tries many offsets.
/// </remarks>
public sealed class SubscriptionTests
{
    private const int LatencyMs = 100;
    private static readonly TimeSpan s_brief = TimeSpan.FromMilliseconds(LatencyMs);
    private static readonly TimeSpan s_quiet = TimeSpan.FromSeconds(3);

    [Fact]
    public Task Election_stream_ends_with_the_value_that_the_leader_proclaimed_last() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance far, CoordinationInstance near) = Start(cluster);
            var campaign = new CampaignOptions
            {
                Candidate = "ann",
                Ttl = TimeSpan.FromHours(1),
                Value = "1"u8.ToArray(),
            };
            string lease = Assert
                .IsType<CampaignResult.Elected>(await near.Elections.CampaignAsync("e", campaign, default))
                .Leadership.LeaseId;

            await AtEveryOffsetAsync(
                cluster,
                () => far.Elections.ListenAsync("e", null, default),
                async () =>
                {
                    await near.Elections.ProclaimAsync("e", lease, "0"u8.ToArray(), null, default);
                    await cluster.PassAsync(s_brief);
                    await near.Elections.ProclaimAsync("e", lease, "1"u8.ToArray(), null, default);
                },
                events => Assert.Equal("1", Encoding.UTF8.GetString((events[^1].State?.Leader!.Value ?? events[^1].Value).Span))
            );
        });

    [Fact]
    public Task Group_stream_reports_a_join_in_the_snapshot_or_as_an_event_but_not_both() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance far, CoordinationInstance near) = Start(cluster);

            await AtEveryOffsetAsync(
                cluster,
                () => far.Groups.ListenAsync("g", null, default),
                async () =>
                {
                    MemberLease lease = (await near.Groups.JoinAsync("g", new JoinOptions { Member = "ann" }, default))!;
                    await cluster.PassAsync(20 * s_brief);
                    await near.Groups.LeaveAsync("g", lease.LeaseId);
                },
                events => Assert.Single(events, change => change is { Type: GroupEventType.Joined } or { State.Members: [_] })
            );
        });

    [Fact]
    public Task Configuration_stream_does_not_keep_a_key_that_was_set_and_removed() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance far, CoordinationInstance near) = Start(cluster);

            await AtEveryOffsetAsync(
                cluster,
                () => far.Configuration.ListenAsync("", _ => true, null, default),
                async () =>
                {
                    await near.Configuration.PutAsync(
                        "k",
                        new NewConfig("v"u8.ToArray(), "text/plain", "", null),
                        StateCondition.None,
                        null
                    );
                    await cluster.PassAsync(s_brief);
                    await near.Configuration.RemoveAsync("k", StateCondition.None, null);
                },
                events => Assert.True(events[^1] is { Type: ConfigEventType.Removed } or { All: [] }, events[^1].ToString())
            );
        });

    [Fact]
    public Task Stream_of_a_lease_ends_even_if_the_feed_never_read_the_lease() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance far, CoordinationInstance near) = Start(cluster);
            using Subscription<LeaseEvent> earlier = await far.Locks.ListenAsync("l", null, default);
            int streams = 0;
            for (int heldMs = 0; heldMs < 6 * LatencyMs; heldMs += LatencyMs / 4)
            {
                LeaseGrant held = await TestInstances.GrantedAsync(
                    near.Locks.AcquireAsync("l", new AcquireOptions { Owner = "ann" }, default)
                );
                Task<Subscription<LeaseEvent>?> subscribing = far.Locks.ListenToLeaseAsync(held.LeaseId, default);
                await cluster.PassAsync(TimeSpan.FromMilliseconds(heldMs));
                await near.Locks.ReleaseAsync("l", held.LeaseId);

                using Subscription<LeaseEvent>? stream = await subscribing;
                if (stream is not null)
                {
                    streams++;
                    await ReadUntilQuietAsync(cluster, stream);
                    Assert.True(stream.IsOver, $"The stream of a lease that was held for {heldMs} ms has not ended.");
                }

                await cluster.PassAsync(s_quiet);
            }

            Assert.NotEqual(0, streams);
        });

    private static (CoordinationInstance Far, CoordinationInstance Near) Start(VirtualCluster cluster) =>
        (cluster.StartDistant(1, LatencyMs)[0], cluster.Start());

    private static async Task AtEveryOffsetAsync<TEvent>(
        VirtualCluster cluster,
        Func<Task<Subscription<TEvent>>> subscribe,
        Func<Task> changeAndRestore,
        Action<List<TEvent>> assert
    )
        where TEvent : CoordinationEvent
    {
        await changeAndRestore();
        await cluster.PassAsync(s_quiet);
        using Subscription<TEvent> earlier = await subscribe();
        for (int offsetMs = 0; offsetMs < 6 * LatencyMs; offsetMs += LatencyMs / 4)
        {
            using Subscription<TEvent> stream = await subscribe();
            Task<List<TEvent>> reading = ReadUntilQuietAsync(cluster, stream);
            await cluster.PassAsync(TimeSpan.FromMilliseconds(offsetMs));
            await changeAndRestore();

            assert(await reading);
        }
    }

    private static async Task<List<TEvent>> ReadUntilQuietAsync<TEvent>(VirtualCluster cluster, Subscription<TEvent> stream)
        where TEvent : CoordinationEvent
    {
        List<TEvent> events = [];
        for (TimeSpan end = cluster.Now + s_quiet; cluster.Now < end && !stream.IsOver; )
        {
            events.AddRange(await stream.ReadAsync(s_brief, default));
        }

        return events;
    }
}
