using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>
/// The message groups of a <see cref="ReadyWindow"/>. Only one message per group may be leased at a time, so the window <em>offers</em>
/// only a group's <em>head</em> to dequeues, and the group's other ready messages are held back here. This only avoids writes that would
/// fail; the group's znode (<see cref="QueueTree.Group"/>) is what enforces the rule. Not thread-safe.
/// </summary>
/// <remarks>
/// A blocked group can have a backlog of any length, and the window must read past it to find other messages. To bound the memory, only the
/// first messages of each group are held, and the rest are <em>dropped</em>. When a dropped message would be next, the window is reloaded.
/// </remarks>
internal sealed class MessageGroups
{
    /// <summary>The limit on the held-back messages of one group.</summary>
    private const int MaxHeldPerGroup = 100;

    /// <summary>The number of held-back messages in all groups beyond which a group holds only <see cref="MinHeldPerGroup"/>.</summary>
    private const int MaxHeld = 10_000;

    private const int MinHeldPerGroup = 8;

    /// <summary>The groups that have a head, by the group's digest.</summary>
    private readonly Dictionary<string, Group> _groups = [];

    private int _held;

    /// <summary>Whether no group has a head.</summary>
    internal bool IsEmpty => _groups.Count == 0;

    /// <summary>
    /// The message of the same group that is offered to dequeues, is leased, or waits for its redelivery; null if none is known.
    /// </summary>
    internal MessageName? HeadOf(MessageName name) => name.Group is { } group ? _groups.GetValueOrDefault(group)?.Head : null;

    /// <summary>Makes a message the head of its group. Does nothing if it has no group.</summary>
    internal void SetHead(MessageName name)
    {
        if (name.Group is { } group)
        {
            _groups.TryAdd(group, new Group { Head = name });
            _groups[group].Head = name;
        }
    }

    /// <summary>Holds back, or drops, a ready message whose group has another head.</summary>
    internal void Hold(ReadyMessage message)
    {
        Group group = _groups[message.Name.Group!];
        if (group.Held.ContainsKey(message.Name) || !group.IsBeforeDropped(message.Name))
        {
            return;
        }

        if (group.Held.Count >= (_held < MaxHeld ? MaxHeldPerGroup : MinHeldPerGroup))
        {
            group.FirstDropped = message.Name;
            return;
        }

        group.Held.Add(message.Name, message);
        _held++;
    }

    /// <summary>Whether the group's messages in a segment would all be dropped, so that reading them is useless.</summary>
    internal bool Drops(string group, SegmentName segment) =>
        _groups.TryGetValue(group, out Group? known)
        && !known.IsBeforeDropped(new MessageName(segment.Priority, segment.End - SegmentName.Size, 0));

    /// <summary>Records that a message no longer blocks its group, and makes the next message the head.</summary>
    /// <param name="done">The message. Nothing changes unless it is the head of a group.</param>
    /// <param name="next">The new head; null if there is none.</param>
    /// <returns>False if the next message was dropped, so that the window must be reloaded.</returns>
    internal bool TryAdvance(MessageName done, out ReadyMessage? next)
    {
        next = null;
        if (HeadOf(done) != done)
        {
            return true;
        }

        Group group = _groups[done.Group!];
        if (group.Held.Count > 0 && group.IsBeforeDropped(group.Held.Keys.First()))
        {
            group.Head = group.Held.Keys.First();
            next = group.Held[group.Head];
            group.Held.Remove(group.Head);
            _held--;
            return true;
        }

        _groups.Remove(done.Group!);
        return group.FirstDropped is null;
    }

    internal void Clear()
    {
        _groups.Clear();
        _held = 0;
    }

    private sealed class Group
    {
        internal required MessageName Head { get; set; }

        internal SortedDictionary<MessageName, ReadyMessage> Held { get; } = new(MessageName.DeliveryOrder);

        /// <summary>The earliest message, in delivery order, that was dropped; null if none was.</summary>
        internal MessageName? FirstDropped { get; set; }

        internal bool IsBeforeDropped(MessageName name) => FirstDropped is not { } dropped || name.Precedes(dropped);
    }
}
