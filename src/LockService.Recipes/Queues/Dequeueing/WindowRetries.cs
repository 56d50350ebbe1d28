using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>Holds the <see cref="ReadyRetries"/> of all priorities of a <see cref="ReadyWindow"/>, and reads them. Not thread-safe.</summary>
internal sealed class WindowRetries(TtlTimers ttls)
{
    /// <summary>How many delivery records one load reads. A return at another instance clears the cache, so more would be wasted.</summary>
    private const int RecordsAtOnce = 100;

    /// <summary>The limit on <see cref="_knownSegments"/>, which keeps a refresh small.</summary>
    private const int MaxKnownSegments = 32;

    private readonly ReadyRetries[] _priorities = [.. Enumerable.Range(0, MessageName.Priorities).Select(_ => new ReadyRetries(ttls))];

    /// <summary>
    /// The segments of <see cref="QueueFolder.Retryable"/> at the last reset. They outlast their retries, so a refresh reads their sizes in
    /// the same round trip as the tail, and a queue whose retries are over needs no round trip for them.
    /// </summary>
    private SegmentName[] _knownSegments = [];

    /// <summary>The highest priority that had a backlog of retries at the last reset, or else 0.</summary>
    internal int BacklogPriority { get; private set; }

    internal bool IsEmpty => Array.TrueForAll(_priorities, retries => retries.IsEmpty);

    /// <inheritdoc cref="ReadyRetries.HasPosition"/>
    internal bool HasPosition => Array.Exists(_priorities, retries => retries.HasPosition);

    /// <inheritdoc cref="ReadyRetries.BlockAnyGroup"/>
    internal bool BlockAnyGroup => Array.Exists(_priorities, retries => retries.BlockAnyGroup);

    internal ReadyRetries this[int priority] => _priorities[priority];

    /// <inheritdoc cref="ReadyRetries.Clear"/>
    internal void Clear()
    {
        foreach (ReadyRetries retries in _priorities)
        {
            retries.Clear();
        }
    }

    /// <summary>Counts the retries in the segments that existed at the last reset.</summary>
    internal Task<SegmentSizes> CountKnownAsync(QueueReader reader, CancellationToken cancellationToken) =>
        reader.ReadSizesAsync(_knownSegments, cancellationToken, QueueFolder.Retryable);

    /// <summary>Selects the listed segments that have ready retries, given the result of <see cref="CountKnownAsync"/>.</summary>
    internal async Task<SegmentName[]> FindSegmentsAsync(
        QueueReader reader,
        IEnumerable<string>? listed,
        SegmentSizes sizes,
        CancellationToken cancellationToken
    )
    {
        SegmentName[] segments = [.. (listed ?? []).Select(SegmentName.Parse).OfType<SegmentName>()];
        if (segments.Except(_knownSegments).Any())
        {
            sizes = await reader.ReadSizesAsync(segments, cancellationToken, QueueFolder.Retryable);
        }

        _knownSegments = segments.Length <= MaxKnownSegments ? segments : [];
        ILookup<int, int> counts = segments.ToLookup(segment => segment.Priority, segment => sizes.Of(QueueFolder.Retryable, segment));
        BacklogPriority = Enumerable
            .Range(0, MessageName.Priorities)
            .LastOrDefault(priority => counts[priority].Sum() >= ReadySearch.MinBacklog);
        return [.. segments.Where(segment => sizes.Of(QueueFolder.Retryable, segment) > 0)];
    }

    /// <summary>Lists the next segment of each priority that needs it, and then reads the next delivery records of all of them.</summary>
    /// <param name="reader">Reads the queue, or its index.</param>
    /// <param name="priorities">The priorities, highest first.</param>
    /// <param name="next">The tail's next message number of each priority.</param>
    internal async Task LoadAsync(IRetryReader reader, QueueTree tree, int[] priorities, long[] next, CancellationToken cancellationToken)
    {
        SegmentName[] segments = [.. priorities.Select(priority => this[priority].NextToList(next[priority])).OfType<SegmentName>()];
        MessageName[] listed = await reader.ListRetriesAsync(segments, cancellationToken);
        await ttls.ObserveAsync(tree, listed, cancellationToken);
        foreach (SegmentName segment in segments)
        {
            this[segment.Priority].OnListed(segment, listed.Where(name => name.Priority == segment.Priority));
        }

        MessageName[] names = [.. priorities.SelectMany(priority => this[priority].WithoutRecord(next[priority])).Take(RecordsAtOnce)];
        IEnumerable<VersionedDelivery> found = await reader.ReadDeliveriesAsync(names, cancellationToken);
        Dictionary<MessageName, VersionedDelivery> records = found.ToDictionary(delivery => delivery.Name);
        foreach (MessageName name in names)
        {
            this[name.Priority].OnRead(name, records.GetValueOrDefault(name));
        }
    }
}
