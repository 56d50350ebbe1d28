using System.Text;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Reading;

/// <summary>Tests how <see cref="QueueStore"/> finds a queue, and the delivery that a timer refers to.</summary>
public sealed class QueueStoreTests
{
    [Fact]
    public Task Timer_finds_its_delivery_only_with_the_current_version_and_state() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await PutAsync(instance.Queues, Message(1));
            Assert.Empty((await instance.Queues.ExtendAsync("q", await LeaseAsync(instance.Queues), null, default)).Lost);
            string path = Assert.Single(await new QueueNodes(cluster.Observer, "q").PathsAsync(QueueFolder.Deliveries));
            QueueStore store = instance.Get<QueueStore>();

            Assert.NotNull(await store.FindDeliveryAsync(store.Znodes.Session, path, version: 1, DeliveryState.Leased, default));
            Assert.Null(await store.FindDeliveryAsync(store.Znodes.Session, path, version: 0, DeliveryState.Leased, default));
            Assert.Null(await store.FindDeliveryAsync(store.Znodes.Session, path, version: 1, DeliveryState.Delayed, default));
        });

    [Theory]
    [InlineData("abc")]
    [InlineData("sixteen-letters!")]
    public Task Malformed_incarnation_is_reported_as_an_unreadable_pointer(string incarnation) =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await PutAsync(queues, Message(1));
            QueueTree tree = await TreeAsync(cluster);
            await cluster.Observer.SetDataAsync(tree.Pointer, Encoding.ASCII.GetBytes(incarnation), -1);

            var error = await Assert.ThrowsAsync<UnreadableDataException>(() => queues.GetAsync("q", default));

            Assert.Equal(tree.Pointer, error.Znode);
        });
}
