using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Queues.Storage;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Dequeueing;

/// <summary>Tests that <see cref="SegmentGroupCache"/> is bounded.</summary>
public sealed class SegmentGroupCacheTests
{
    [Fact]
    public void Earlier_segments_are_forgotten_beyond_50000_entries()
    {
        var cache = new SegmentGroupCache();
        var tree = new QueueTree("/root", "q", "incarnation");
        MessageName[] messages = [.. Enumerable.Range(0, 1_000).Select(i => new MessageName(0, i, 0, $"{i}"))];

        for (int index = 0; index <= 50; index++)
        {
            cache.Remember(tree, new SegmentName(0, index), messages);
        }

        Assert.Null(cache.Of(tree, new SegmentName(0, 0)));
        Assert.NotNull(cache.Of(tree, new SegmentName(0, 50)));
    }
}
