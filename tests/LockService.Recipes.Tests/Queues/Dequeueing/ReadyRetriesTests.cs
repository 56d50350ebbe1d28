using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Dequeueing;

/// <summary>Tests which retries <see cref="ReadyRetries"/> offers without a read.</summary>
public sealed class ReadyRetriesTests
{
    [Fact]
    public Task Retries_are_offered_only_up_to_the_known_tail_and_never_ahead_of_one_that_did_not_fit() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            var retries = new ReadyRetries(instance.Get<TtlTimers>());
            for (int number = 1; number <= SegmentName.Size; number++)
            {
                retries.Add(Retry(number));
            }

            Assert.Equal([Retry(1), Retry(2)], retries.InOrder(next: 3));
            retries.Add(Retry(0));
            Assert.Null(Assert.Single(retries.InOrder(next: 3)));

            static VersionedDelivery Retry(int number) => new(new MessageName(0, number, 0), 1, new DeliveryRecord());
        });
}
