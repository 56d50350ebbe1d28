using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Indexing;

/// <summary>One segment of a <see cref="QueueIndex"/>: the names of its messages, once they have been listed. Not thread-safe.</summary>
internal sealed class IndexedSegment
{
    /// <summary>A message is in at most three of the <see cref="Folders"/>.</summary>
    private const int MaxNames = 3 * SegmentName.Size;

    /// <summary>The folders that show which messages are ready.</summary>
    internal static readonly QueueFolder[] Folders =
    [
        QueueFolder.Messages,
        QueueFolder.Deliveries,
        QueueFolder.Returned,
        QueueFolder.Retryable,
    ];

    private readonly Dictionary<QueueFolder, HashSet<MessageName>> _names = [];

    internal bool IsListed => _names.Count > 0;

    /// <summary>The number of messages; 0 until the segment is listed.</summary>
    internal int Count => IsListed ? _names[QueueFolder.Messages].Count : 0;

    /// <summary>About the most names that a listing of the <see cref="Folders"/> would return. Only used until the segment is listed.</summary>
    internal int ExpectedNames { get; set; }

    /// <summary>Whether the segment is listed and has first deliveries, which may be blocked.</summary>
    internal bool HasFirstDeliveries => IsListed && Count + On(QueueFolder.Returned).Count > On(QueueFolder.Deliveries).Count;

    /// <summary>Whether the segment is known to have no first delivery that can be leased, so that a search skips it.</summary>
    internal bool IsSkipped { get; set; }

    /// <summary>The result of <see cref="SelectCandidates"/>; null if the segment has changed since.</summary>
    internal ReadyMessage[]? Candidates { get; private set; }

    internal IReadOnlyCollection<MessageName> On(QueueFolder folder) => _names[folder];

    internal void SetContent(SegmentContent content)
    {
        foreach (QueueFolder folder in Folders)
        {
            _names[folder] = [.. content.On(folder)];
        }
    }

    /// <summary>Records that a message's znode in a folder was created or deleted.</summary>
    /// <remarks>
    /// A change of a ready message can delete its marker and create the same marker again. A search between these two events must still
    /// find the message, or the next message of its group would overtake it. So a marker is kept until the event that shows the new state:
    /// the creation of a marker, or the deletion of the delivery record.
    /// </remarks>
    internal void Apply(QueueFolder folder, MessageName name, bool exists)
    {
        bool isMarker = folder is not (QueueFolder.Messages or QueueFolder.Deliveries);
        bool showsNewState = isMarker ? exists : !exists;
        if (showsNewState)
        {
            Remove(QueueFolder.Returned, name);
            Remove(QueueFolder.Retryable, name);
        }

        if (exists)
        {
            _names.GetValueOrDefault(folder)?.Add(name);
            ExpectedNames = Math.Min(ExpectedNames + 1, MaxNames);
        }
        else if (!isMarker)
        {
            Remove(folder, name);
        }

        if (folder is QueueFolder.Messages or QueueFolder.Deliveries or QueueFolder.Returned)
        {
            Candidates = null;
            IsSkipped = false;
        }
    }

    /// <summary>
    /// Selects the unexpired first deliveries that no other message of this segment holds back, in enqueue order. A message that already
    /// blocks its group is never held back, because the rest of its group waits for it.
    /// </summary>
    /// <param name="returned">The delivery records of the messages in <see cref="QueueFolder.Returned"/>.</param>
    /// <param name="now">The time on the shared clock.</param>
    internal ReadyMessage[] SelectCandidates(IEnumerable<VersionedDelivery> returned, long now)
    {
        IEnumerable<ReadyMessage> ready = ReadyMessage.FirstDeliveries(On(QueueFolder.Messages), On(QueueFolder.Deliveries), returned);
        HashSet<string> groups = [];
        List<ReadyMessage> candidates = [];
        foreach (ReadyMessage message in ready.Where(message => !message.Name.HasExpired(now)).OrderBy(message => message.Name.Number))
        {
            if (message.Name.Group is not { } group || message.BlocksGroup)
            {
                candidates.Add(message);
            }
            else if (groups.Add(group))
            {
                candidates.Add(message);
            }
        }

        Candidates = [.. candidates];
        return Candidates;
    }

    private void Remove(QueueFolder folder, MessageName name)
    {
        if (!_names.TryGetValue(folder, out HashSet<MessageName>? names))
        {
            return;
        }

        names.Remove(name);

        // A busy queue leaves many segments behind that are empty or nearly so.
        if (names.Count < names.Capacity / 8)
        {
            names.TrimExcess();
        }
    }
}
