using LockService.Recipes.Queues;
using LockService.Simulation.Scenarios;
using LockService.Store.Reads;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;

namespace LockService.Recipes.Tests.Queues.Listing;

/// <summary>Tests the size of a page of messages.</summary>
public sealed class MessageListingTests
{
    [Fact]
    public Task Page_ends_at_its_limit_or_before_its_bodies_exceed_4_MiB() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            for (int i = 0; i < 17; i++)
            {
                await PutAsync(queues, new NewMessage(new byte[256 * 1024]));
            }

            Page<ListedMessage> page = (await queues.Messages.ListAsync("q", MessageState.Ready, "", 100, default))!;

            Assert.Equal(16, page.Items.Count);
            Assert.Equal(page.Items[^1].MessageId, page.Next);
            Assert.Single((await queues.Messages.ListAsync("q", MessageState.Ready, "", 1, default))!.Items);
        });
}
