using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Administration;

/// <summary>The messages that one purge or redrive means, and the leased messages that it has met. Not thread-safe.</summary>
/// <param name="state">The messages' state; null for every state except leased.</param>
/// <param name="moment">The moment after which changed or new messages are left alone.</param>
internal sealed class MessageSelection(QueueTree tree, MessageState? state, QueueMoment moment)
{
    private readonly HashSet<MessageName> _leased = [];

    internal QueueTree Tree => tree;

    internal MessageState? State => state;

    /// <summary>The only messages to change; null for any.</summary>
    internal HashSet<MessageName>? Names { get; set; }

    /// <summary>The digest of the only group to change; null for any.</summary>
    internal string? Group { get; set; }

    /// <summary>The number of the <see cref="Group"/>'s messages that were found leased.</summary>
    internal int Leased => _leased.Count;

    /// <summary>The folder that has a directory for each segment to read. A group's leased message can be in any segment.</summary>
    internal QueueFolder Root => state == MessageState.Dead && Group is null ? QueueFolder.Dead : QueueFolder.Messages;

    /// <summary>The folders that <see cref="Candidates"/> and <see cref="NoteLeased"/> need, in the order in which to list them.</summary>
    internal QueueFolder[] Folders =>
        [
            .. (state is { } only ? SegmentContent.FoldersOf(only) : [QueueFolder.Messages, QueueFolder.Deliveries])
                .Concat(Group is null ? [] : [QueueFolder.Leased])
                .Order(),
        ];

    internal bool Includes(SegmentName segment) => Names?.Any(name => name.Segment == segment) != false;

    /// <summary>The messages of a segment that are selected, as far as their names and markers show.</summary>
    internal MessageName[] Candidates(SegmentContent content)
    {
        // Without a state, ignore the markers: a message that changes while the folders are listed can appear in none of them.
        IEnumerable<MessageName> listed = state is { } only ? content.In(only) : content.On(QueueFolder.Messages);
        return [.. listed.Where(name => (Group is null || name.Group == Group) && moment.Includes(name) && Names?.Contains(name) != false)];
    }

    /// <summary>Whether a candidate is known to have a delivery record.</summary>
    internal bool HasRecord(SegmentContent content, MessageName name) =>
        state is MessageState.Delayed or MessageState.Dead || content.On(QueueFolder.Deliveries).Contains(name);

    /// <summary>Keeps the candidates that their delivery records confirm, and notes those that are leased.</summary>
    internal ReadyMessage[] Confirm(IReadOnlyCollection<ReadyMessage> candidates)
    {
        NoteLeased(candidates.Where(message => StateOf(message) == MessageState.Leased).Select(message => message.Name));
        return [.. candidates.Where(Includes)];
    }

    internal void NoteLeased(IEnumerable<MessageName> leased) =>
        _leased.UnionWith(leased.Where(name => Group is not null && name.Group == Group));

    private static MessageState StateOf(ReadyMessage message) => DeliveryRecord.StateOf(message.Delivery?.Record);

    private bool Includes(ReadyMessage message)
    {
        MessageState current = StateOf(message);
        return current != MessageState.Leased && (state is null || current == state) && (message.Delivery?.Zxid ?? 0) <= moment.Zxid;
    }
}
