using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Reading;

/// <summary>Tests <see cref="QueueTailCache"/> with results that arrive out of order.</summary>
public sealed class QueueTailCacheTests
{
    [Fact]
    public Task Neither_an_older_version_nor_the_deletion_of_an_older_incarnation_replaces_the_tail() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            var cache = new QueueTailCache("q", instance.Get<QueueStore>());
            var current = new VersionedTail(QueueTree.New("/root", "q"), 2, new TailRecord());
            cache.Update(current);

            cache.Update(current with { Version = 1 });
            cache.Invalidate(current with { Tree = QueueTree.New("/root", "q") });

            Assert.Same(current, cache.Tail);
        });
}
