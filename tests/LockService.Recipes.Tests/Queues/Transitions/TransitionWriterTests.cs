using System.Diagnostics.Metrics;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Transitions;

/// <summary>Tests that a write that <see cref="TransitionWriter"/> could not commit has no effect.</summary>
public sealed class TransitionWriterTests
{
    [Fact]
    public Task Deletion_that_loses_to_a_dequeue_is_not_counted_and_the_lease_still_expires() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = StartWithClock(cluster);
            using var events = new MetricCollector<long>(instance.Get<Meter>(), "lockservice.queues.messages");
            await PutAsync(instance.Queues, Message(1));
            string[] lease = await LeaseAsync(instance.Queues, lease: TimeSpan.FromSeconds(1));
            var stale = new DeliveryTransition(DeliveryId.Parse(lease[0])!.Value.Message, Before: null, To: null);

            Assert.False(await instance.Get<TransitionWriter>().TryCommitAsync(await TreeAsync(cluster), [stale], default));

            Assert.Single(await instance.Queues.DequeueAsync("q", 1, TimeSpan.FromSeconds(10), TimeSpan.FromHours(1), default));
            events.RecordObservableInstruments();
            Assert.Equal(0, Assert.Single(events.GetMeasurementSnapshot(), count => count.Tags["event"] is "removed").Value);
        });
}
