namespace LockService.Recipes.Queueing.Backlog;

/// <summary>How many nodes the directories of segments have. No snapshot: they were read one after the other, in the order of the shelves.</summary>
internal sealed class SegmentSizes(IReadOnlyDictionary<(Shelf Shelf, SegmentName Segment), int> sizes)
{
    /// <summary>The directories of a segment that exist.</summary>
    internal IEnumerable<Shelf> Directories(SegmentName segment) =>
        Enum.GetValues<Shelf>().Where(shelf => sizes.ContainsKey((shelf, segment)));

    internal int Of(Shelf shelf, SegmentName segment) => sizes.GetValueOrDefault((shelf, segment));

    /// <summary>The number of a segment's messages in a state.</summary>
    internal int Of(MessageState state, SegmentName segment) =>
        state switch
        {
            MessageState.Ready => Of(Shelf.Messages, segment) - Of(Shelf.Deliveries, segment) + Of(Shelf.Returned, segment),
            MessageState.Delayed => Of(Shelf.Delayed, segment),
            MessageState.Dead => Of(Shelf.Dead, segment),
            _ => Of(Shelf.Deliveries, segment) - Of(Shelf.Returned, segment) - Of(Shelf.Delayed, segment) - Of(Shelf.Dead, segment),
        };
}
