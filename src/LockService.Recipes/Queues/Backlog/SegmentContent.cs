namespace LockService.Recipes.Queueing.Backlog;

/// <summary>The messages that have nodes in the directories of a segment. No snapshot: they were read one after the other, in the order of the shelves.</summary>
internal sealed class SegmentContent(IReadOnlyList<IReadOnlyCollection<MessageName>> shelves)
{
    internal IReadOnlyCollection<MessageName> On(Shelf shelf) => shelves[(int)shelf];

    /// <summary>The messages in a state, in the order in which they leave.</summary>
    internal IEnumerable<MessageName> In(MessageState state) =>
        (
            state switch
            {
                MessageState.Ready => On(Shelf.Messages).Except(On(Shelf.Deliveries)).Union(On(Shelf.Returned)),
                MessageState.Delayed => On(Shelf.Delayed),
                MessageState.Dead => On(Shelf.Dead),
                _ => On(Shelf.Deliveries).Except(On(Shelf.Returned)).Except(On(Shelf.Delayed)).Except(On(Shelf.Dead)),
            }
        ).OrderBy(name => name.Number);
}
