using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Commit;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Storage;

/// <summary>Tests how <see cref="QueueWriter"/> reports a permanent error, and the limit on its cache of directories.</summary>
public sealed class QueueWriterTests
{
    [Fact]
    public Task Purge_that_an_acl_rejects_fails_instead_of_skipping_the_message() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await PutAsync(instance.Queues, Message(1));
            QueueTree tree = await TreeAsync(cluster);
            await cluster.Observer.AllowOnlyAsync(tree.Segment(QueueFolder.Messages, new SegmentName(0, 0)), Permissions.Read);

            StoreUnavailableException failure = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                instance.Queues.Messages.PurgeAsync("q", null, null, default)
            );

            Assert.Contains("NoAuth", failure.Message, StringComparison.Ordinal);
        });

    [Fact]
    [Trait("Category", "Integration")]
    public Task Directory_is_forgotten_after_20000_others_and_still_accepts_messages() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await PutAsync(instance.Queues, Message(1));
            QueueTree tree = await TreeAsync(cluster);
            QueueWriter writer = instance.Get<QueueWriter>();
            string directory = tree.Segment(QueueFolder.Messages, new SegmentName(0, 0));
            Assert.DoesNotContain(WriteTo(segment: 0).Operations, operation => operation.Path == directory);

            for (int segment = 1; segment <= 20_000; segment++)
            {
                writer.OnCommitted(WriteTo(segment));
            }

            Assert.Contains(WriteTo(segment: 0).Operations, operation => operation.Path == directory);
            await PutAsync(instance.Queues, Message(2));
            Assert.Equal([1, 2], await NumbersAsync(instance.Queues));

            AtomicWrite WriteTo(long segment)
            {
                AtomicWrite write = tree.NewWrite();
                writer.AddCreation(write, tree.Message(new MessageName(0, segment * SegmentName.Size, 0)));
                return write;
            }
        });
}
