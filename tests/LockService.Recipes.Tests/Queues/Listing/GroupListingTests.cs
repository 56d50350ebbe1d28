using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Listing;
using LockService.Simulation.Scenarios;
using LockService.Store.Reads;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Listing;

/// <summary>Tests how <see cref="MessageListing"/> lists one message group.</summary>
public sealed class GroupListingTests
{
    [Fact]
    public Task Pages_of_a_sparse_group_have_a_bounded_cost_and_together_hold_each_message_once() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            List<string> expected = [];
            foreach (int[] numbers in Enumerable.Range(0, 18_500).Chunk(100))
            {
                IReadOnlyList<string> ids = await PutAsync(instance.Queues, [.. numbers.Select(MessageOf)]);
                expected.AddRange(ids.Where((_, i) => MessageOf(numbers[i]).GroupId == "g"));
            }

            Assert.Equal(
                [
                    [.. expected[..3]],
                    [.. expected[3..]],
                ],
                await ListAsync("g", limit: 100)
            );
            Assert.Equal(expected, (await ListAsync("g", limit: 1)).SelectMany(page => page));
            Assert.Equal(
                [
                    [],
                    [],
                ],
                await ListAsync("unknown", limit: 100)
            );

            // The first page ends between the third and the fourth.
            static NewMessage MessageOf(int number) =>
                Message(number) with
                {
                    GroupId = number is 0 or 5_000 or 16_383 or 16_384 or 18_499 ? "g" : "other",
                };

            async Task<List<string[]>> ListAsync(string group, int limit)
            {
                List<string[]> pages = [];
                for (string? after = ""; after is not null; )
                {
                    int roundTrips = await cluster.CountRoundTripsAsync(network, async () =>
                    {
                        Page<ListedMessage> page = (
                            await instance.Queues.Messages.ListAsync("q", MessageState.Ready, after, limit, default, group)
                        )!;
                        pages.Add([.. page.Items.Select(message => message.MessageId)]);
                        after = page.Next;
                    });
                    Assert.InRange(roundTrips, 1, 20);
                }

                return pages;
            }
        });

    [Theory]
    [InlineData(null)]
    [InlineData(MessageState.Ready)]
    public Task Cost_of_a_page_does_not_grow_with_the_segments_after_it(MessageState? state) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance writer = cluster.StartWithoutSweeps();
            await using CoordinationInstance reader = cluster.StartWithoutSweeps(network: network);
            await reader.Layout;

            long before = await AddSegmentsAndListAsync(40);
            long after = await AddSegmentsAndListAsync(100);

            Assert.InRange(after, 1, before * 1.1);
            Page<ListedMessage> whole = (await reader.Queues.Messages.ListAsync("q", state, "", 1_000, default, "g"))!;
            Assert.Equal((140, null), (whole.Items.Count, whole.Next));

            async Task<long> AddSegmentsAndListAsync(int segments)
            {
                for (int i = 0; i < segments; i++)
                {
                    await PutAsync(writer.Queues, Message(i) with { GroupId = "g" });
                    await SkipToNextSegmentAsync(cluster);
                }

                long sent = network.BytesSent;
                Assert.Equal(5, (await reader.Queues.Messages.ListAsync("q", state, "", 5, default, "g"))!.Items.Count);
                return network.BytesSent - sent;
            }
        });
}
