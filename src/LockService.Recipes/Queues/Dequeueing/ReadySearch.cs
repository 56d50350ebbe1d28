using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>
/// Finds the next ready messages other than retries, in one segment of each given priority. The priorities share their reads, and the
/// search takes few of them however many emptied segments lie in between.
/// </summary>
internal sealed class ReadySearch(QueueReader reader)
{
    /// <summary>The number of ready messages from which a priority has a <em>backlog</em>: dequeues will not get past it soon.</summary>
    internal const int MinBacklog = 100;

    /// <summary>The number of segments, of all priorities together, whose sizes are read at once.</summary>
    private const int SizesAtOnce = 100;

    /// <summary>Searches the ranges, which start with the highest priority.</summary>
    /// <remarks>With <paramref name="mayMeetBacklog"/>, the search may spend a round trip to avoid the listings below a backlog.</remarks>
    /// <returns>Up to two results for each range, in order. A range below a backlog may have none.</returns>
    internal async Task<SearchResult[]> FindNextAsync(SearchRange[] ranges, bool mayMeetBacklog, CancellationToken cancellationToken)
    {
        // If the caller has just used up a segment of a backlog, the next one probably has ready messages, and is listed on that guess.
        SearchResult[] results = await SearchAsync(ranges, range => range is { IsLong: true, Bound: 0 }, mayMeetBacklog, cancellationToken);
        SearchRange[] missed =
        [
            .. results
                .Where(result => result.Ready.Length == 0 && result.Bound < result.Range.Next)
                .Select(result => result.Range with { Bound = result.Bound }),
        ];
        if (missed.Length == 0)
        {
            return results;
        }

        return [.. results, .. await SearchAsync(missed, range => range.IsLong, mayMeetBacklog: false, cancellationToken)];
    }

    /// <summary>Searches segments that the caller has listed after it read the tail.</summary>
    internal async Task<SearchResult[]> FindInAsync(
        (SearchRange Range, SegmentName Segment, SegmentContent Content)[] listed,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<VersionedDelivery> deliveries = await reader.ReadDeliveriesAsync(
            [.. listed.SelectMany(listing => listing.Content.On(QueueFolder.Returned))],
            cancellationToken
        );
        ILookup<int, VersionedDelivery> returned = deliveries.ToLookup(delivery => delivery.Name.Priority);
        var results = new List<SearchResult>();
        foreach ((SearchRange range, SegmentName segment, SegmentContent content) in listed)
        {
            IEnumerable<ReadyMessage> ready = ReadyMessage
                .FirstDeliveries(content.On(QueueFolder.Messages), content.On(QueueFolder.Deliveries), returned[range.Priority])
                .Where(message => message.Name.Number < range.Next);
            results.Add(new SearchResult(range, [.. ready], Math.Min(segment.End, range.Next), (segment, content)));
        }

        return [.. results];
    }

    /// <summary>Lists one segment of each range: its first, or with <paramref name="mustLocate"/> its first that has ready messages.</summary>
    private async Task<SearchResult[]> SearchAsync(
        SearchRange[] ranges,
        Predicate<SearchRange> mustLocate,
        bool mayMeetBacklog,
        CancellationToken cancellationToken
    )
    {
        // The tail's numbers also count acknowledged messages, so they do not show a backlog. But a priority is delivered in order, so a
        // backlog includes its newest messages, and the child counts of its last segments show it. Reading those counts costs no extra
        // round trip if the directory of segments must be listed too.
        bool listsSegments = Array.Exists(ranges, mustLocate);
        bool mayBeLarge = mayMeetBacklog && ranges.Skip(1).Sum(range => range.Next - range.Bound) > SegmentName.Size;
        SegmentName[] ends = ranges.Length > 1 && (listsSegments || mayBeLarge) ? [.. ranges.SelectMany(range => range.LastSegments)] : [];
        Task<SegmentName[]> listing = listsSegments
            ? reader.ListAsync(QueueFolder.Messages, cancellationToken)
            : Task.FromResult<SegmentName[]>([]);
        Task<SegmentSizes> counting = reader.ReadSizesAsync(ends, cancellationToken, QueueReader.FoldersOfFirstDeliveries);
        await Task.WhenAll(listing, counting);
        SegmentSizes sizes = await counting;
        int aboveBacklog = ranges.TakeWhile(range => range.LastSegments.Sum(sizes.ReadyExceptRetries) < MinBacklog).Count();
        SearchRange[] reached = [.. ranges.Take(aboveBacklog + 1)];

        Dictionary<SearchRange, SegmentName> chosen = await LocateAsync(
            Array.FindAll(reached, mustLocate),
            await listing,
            (ends, sizes),
            cancellationToken
        );
        foreach (SearchRange range in reached.Where(range => !mustLocate(range)))
        {
            chosen.Add(range, range.First);
        }

        SearchRange[] toList = Array.FindAll(reached, chosen.ContainsKey);
        SegmentContent[] contents = await reader.ListForDequeueAsync(
            [.. toList.Select(range => (chosen[range], range.Next))],
            cancellationToken
        );
        SearchResult[] found = await FindInAsync([.. toList.Select((range, i) => (range, chosen[range], contents[i]))], cancellationToken);
        return [.. found, .. reached.Except(toList).Select(range => new SearchResult(range, [], range.Next, Listed: null))];
    }

    /// <summary>Uses the segments' child counts to find each range's first segment with ready messages. A range without one is left out.</summary>
    /// <remarks>
    /// A range's last segment is chosen even if its counts show no ready message. The counts are not a snapshot, so a message that is
    /// enqueued and leased between two of the reads makes the number of ready messages too low.
    /// </remarks>
    private async Task<Dictionary<SearchRange, SegmentName>> LocateAsync(
        SearchRange[] ranges,
        SegmentName[] existing,
        (SegmentName[] Segments, SegmentSizes Sizes) counted,
        CancellationToken cancellationToken
    )
    {
        Dictionary<SearchRange, SegmentName> chosen = [];
        List<(SearchRange Range, SegmentName[] Segments)> open = [];
        foreach (SearchRange range in ranges)
        {
            SegmentName[] segments = Array.FindAll(existing, segment =>
                segment.Priority == range.Priority && segment.Index >= range.First.Index
            );
            if (segments is [SegmentName only])
            {
                chosen.Add(range, only);
            }
            else if (segments.Length > 0)
            {
                open.Add((range, segments));
            }
        }

        int skipped = 0;
        while (open.Count > 0)
        {
            int each = SizesAtOnce / open.Count;
            SegmentName[] wanted = [.. open.SelectMany(candidates => candidates.Segments.Skip(skipped).Take(each))];
            SegmentSizes sizes = counted.Sizes;
            if (wanted.Except(counted.Segments).Any())
            {
                sizes = await reader.ReadSizesAsync(wanted, cancellationToken, QueueReader.FoldersOfFirstDeliveries);
            }

            foreach ((SearchRange range, SegmentName[] segments) in open)
            {
                IEnumerable<SegmentName> filled = segments
                    .Skip(skipped)
                    .Take(each)
                    .Where(segment => sizes.ReadyExceptRetries(segment) > 0 || segment.End >= range.Next);
                if (filled.ToArray() is [SegmentName first, ..])
                {
                    chosen.Add(range, first);
                }
            }

            skipped += each;
            open.RemoveAll(candidates => chosen.ContainsKey(candidates.Range) || candidates.Segments.Length <= skipped);
        }

        return chosen;
    }
}

/// <summary>The message numbers of one priority in which a <see cref="ReadySearch"/> looks for ready messages.</summary>
/// <param name="Bound">The number from which to search. The caller already knows all ready messages with lower numbers.</param>
/// <param name="Next">
/// The tail's next message number. Later messages are left out. They may have been enqueued after a message with a higher priority that
/// the caller does not know yet, and would overtake it.
/// </param>
internal readonly record struct SearchRange(int Priority, long Bound, long Next)
{
    internal SegmentName First => new(Priority, Bound / SegmentName.Size);

    /// <summary>Whether the range spans more than two segments, so that counting their messages is faster than listing each.</summary>
    internal bool IsLong => Next > First.End + SegmentName.Size;

    /// <summary>The last two segments, or the only one.</summary>
    internal SegmentName[] LastSegments
    {
        get
        {
            var last = new SegmentName(Priority, (Next - 1) / SegmentName.Size);
            return last == First ? [last] : [last with { Index = last.Index - 1 }, last];
        }
    }
}

/// <summary>What a <see cref="ReadySearch"/> has found in one range.</summary>
/// <param name="Ready">The ready messages of the listed segment.</param>
/// <param name="Bound">The <see cref="SearchRange.Bound"/> of the next search.</param>
/// <param name="Listed">The segment that was listed; null if the range has no segment with ready messages.</param>
internal sealed record SearchResult(
    SearchRange Range,
    ReadyMessage[] Ready,
    long Bound,
    (SegmentName Segment, SegmentContent Content)? Listed
);
