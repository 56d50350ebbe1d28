using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Reading;

/// <summary>The child counts of segments in each folder. It is not a snapshot, because the folders are read one after another.</summary>
internal sealed class SegmentSizes(IReadOnlyDictionary<(QueueFolder Folder, SegmentName Segment), int> sizes)
{
    /// <summary>The folders in which the segment's directory exists.</summary>
    internal IEnumerable<QueueFolder> Directories(SegmentName segment) =>
        Enum.GetValues<QueueFolder>().Where(folder => sizes.ContainsKey((folder, segment)));

    internal int Of(QueueFolder folder, SegmentName segment) => sizes.GetValueOrDefault((folder, segment));

    internal int ReadyExceptRetries(SegmentName segment) =>
        Of(QueueFolder.Messages, segment) - Of(QueueFolder.Deliveries, segment) + Of(QueueFolder.Returned, segment);

    /// <summary>The number of a segment's messages in a state.</summary>
    internal int Of(MessageState state, SegmentName segment) =>
        state switch
        {
            MessageState.Ready => ReadyExceptRetries(segment) + Of(QueueFolder.Retryable, segment),
            MessageState.Delayed => Of(QueueFolder.Delayed, segment) + Of(QueueFolder.Retrying, segment),
            MessageState.Dead => Of(QueueFolder.Dead, segment),
            _ => Of(QueueFolder.Leased, segment),
        };
}
