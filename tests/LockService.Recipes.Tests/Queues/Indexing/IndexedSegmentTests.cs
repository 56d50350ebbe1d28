using LockService.Recipes.Queues.Indexing;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Indexing;

/// <summary>Tests the memory that an <see cref="IndexedSegment"/> retains.</summary>
public sealed class IndexedSegmentTests
{
    [Fact]
    public void Segment_frees_the_space_of_deleted_messages()
    {
        MessageName[] names = [.. Enumerable.Range(0, SegmentName.Size).Select(number => new MessageName(0, number, 0))];
        var segment = new IndexedSegment();
        segment.SetContent(
            new SegmentContent([.. Enum.GetValues<QueueFolder>().Select(folder => folder == QueueFolder.Messages ? names : [])])
        );

        foreach (MessageName name in names[1..])
        {
            segment.Apply(QueueFolder.Messages, name, exists: false);
        }

        HashSet<MessageName> left = Assert.IsType<HashSet<MessageName>>(segment.On(QueueFolder.Messages));
        Assert.Equal(names[0], Assert.Single(left));
        Assert.InRange(left.Capacity, 1, 16);
    }
}
