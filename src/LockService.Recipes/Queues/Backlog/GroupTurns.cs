namespace LockService.Recipes.Queueing.Backlog;

/// <summary>
/// The ready messages of groups, as far as an instance knows them. One message of each group at a time is offered to callers; the others wait until it is
/// done with. That is not relied on: the lease of a second one would be refused (<see cref="QueueTree.Group"/>).
/// </summary>
internal sealed class GroupTurns
{
    /// <summary>Messages that wait behind others. Further ones are not looked for, so that a long queue of a few groups does not fill the memory.</summary>
    private const int MaxWaiting = 10_000;

    private static readonly Comparer<MessageName> s_order = Comparer<MessageName>.Create(
        (one, other) => one.Priority != other.Priority ? other.Priority.CompareTo(one.Priority) : one.Number.CompareTo(other.Number)
    );

    /// <summary>The groups of which a message is offered, or on lease, or comes back later; and those that wait for it.</summary>
    private readonly Dictionary<string, SortedDictionary<MessageName, ReadyMessage>> _waiting = [];

    private int _count;

    /// <summary>Whether no further messages should be looked for.</summary>
    internal bool IsFull => _count >= MaxWaiting;

    /// <summary>A message was found to be ready.</summary>
    /// <returns>Whether it is its turn; if not, it waits.</returns>
    internal bool IsNext(ReadyMessage message)
    {
        if (message.Name.Group is not { } group)
        {
            return true;
        }

        bool isFirst = _waiting.TryAdd(group, new(s_order));
        if (isFirst || message.LeadsGroup)
        {
            return true;
        }

        _count += _waiting[group].TryAdd(message.Name, message) ? 1 : 0;
        return false;
    }

    /// <summary>Whether anything is known of a message's group.</summary>
    internal bool Knows(MessageName name) => name.Group is not { } group || _waiting.ContainsKey(group);

    /// <summary>A message of the group is on lease, or comes back later.</summary>
    internal void Occupy(MessageName name) => _waiting.TryAdd(name.Group!, new(s_order));

    /// <summary>The message that the group waited for is done with.</summary>
    /// <returns>The next one; null if none is known.</returns>
    internal ReadyMessage? End(MessageName name)
    {
        if (
            name.Group is not { } group
            || !_waiting.TryGetValue(group, out SortedDictionary<MessageName, ReadyMessage>? others)
            || others.Count == 0
        )
        {
            _waiting.Remove(name.Group ?? "");
            return null;
        }

        ReadyMessage next = others.First().Value;
        others.Remove(next.Name);
        _count--;
        return next;
    }

    internal void Clear()
    {
        _waiting.Clear();
        _count = 0;
    }
}
