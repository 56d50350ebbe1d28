using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>
/// Remembers the groups of segments that contain only messages with a group, so that a <see cref="ReadyWindow"/> can skip the backlog of
/// blocked groups without reading it. A segment whose numbers are all used can only lose messages, so an entry stays valid when the window
/// is reset. Not thread-safe.
/// </summary>
internal sealed class SegmentGroupCache
{
    /// <summary>The limit on the sum of the segments' group counts. When it is exceeded, all entries are forgotten.</summary>
    private const int MaxEntries = 50_000;

    private readonly Dictionary<(string Incarnation, SegmentName Segment), string[]> _groups = [];
    private int _entries;

    /// <summary>Records the messages, in any state, of a segment whose numbers were all used before it was listed.</summary>
    internal void Remember(QueueTree tree, SegmentName segment, IReadOnlyCollection<MessageName> messages)
    {
        if (messages.Count == 0 || messages.Any(message => message.Group is null))
        {
            return;
        }

        string[] groups = [.. messages.Select(message => message.Group!).Distinct()];
        _entries += groups.Length - (Of(tree, segment)?.Length ?? 0);
        if (_entries > MaxEntries)
        {
            _groups.Clear();
            _entries = groups.Length;
        }

        _groups[(tree.Incarnation, segment)] = groups;
    }

    /// <summary>The digests of groups that together include every message of the segment; null if they are not known.</summary>
    internal string[]? Of(QueueTree tree, SegmentName segment) => _groups.GetValueOrDefault((tree.Incarnation, segment));
}
