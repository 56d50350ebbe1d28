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
}
