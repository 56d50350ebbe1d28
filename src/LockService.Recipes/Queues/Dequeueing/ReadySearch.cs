using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>
/// Finds the next segment of a queue that has ready messages other than retries, with few reads however many segments lie in between.
/// </summary>
/// <param name="reader">Reads the queue.</param>
/// <param name="onListed">Receives the content of each segment that the search lists.</param>
internal sealed class ReadySearch(QueueReader reader, Action<SegmentName, SegmentContent> onListed)
{
    /// <summary>
    /// If the search spans at most this many segments, they are listed directly. Otherwise their child counts are read first, to skip the
    /// segments without ready messages.
    /// </summary>
    private const int MaxDirectlyListedSegments = 2;

    /// <summary>The number of segments whose sizes are read together.</summary>
    private const int SizesAtOnce = 100;

    /// <param name="priority">The priority.</param>
    /// <param name="bound">The message number from which to search. The caller already knows all ready messages with lower numbers.</param>
    /// <param name="next">
    /// The tail's next message number. Later messages are left out. They may have been enqueued after a message with a higher priority that
    /// the caller does not know yet, and would overtake it.
    /// </param>
    /// <param name="listed">
    /// The content of the segment of <paramref name="bound"/>, if the caller has listed it after reading the tail. Only that segment is
    /// then searched.
    /// </param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <returns>The ready messages of the segment found, and the <paramref name="bound"/> for the caller's next search.</returns>
    internal async Task<(IReadOnlyList<ReadyMessage> Ready, long Bound)> FindNextAsync(
        int priority,
        long bound,
        long next,
        SegmentContent? listed,
        CancellationToken cancellationToken
    )
    {
        SegmentName first = new MessageName(priority, bound, 0).Segment;
        SegmentName last = listed is not null ? first : new MessageName(priority, next - 1, 0).Segment;
        if (last.Index - first.Index < MaxDirectlyListedSegments)
        {
            SegmentName[] all =
            [
                .. Enumerable.Range(0, (int)(last.Index - first.Index) + 1).Select(i => first with { Index = first.Index + i }),
            ];
            return await FindInAsync(all, next, listed, cancellationToken);
        }

        // If the caller has just used up a segment of a backlog, the next one probably has ready messages.
        if (bound > 0 && await FindInAsync([first], next, listed: null, cancellationToken) is { Ready.Count: > 0 } found)
        {
            return found;
        }

        return await FindInAsync(await FindFilledAsync(first, last, cancellationToken), next, listed: null, cancellationToken);
    }

    /// <summary>Lists the candidates in order, until one has ready messages.</summary>
    private async Task<(IReadOnlyList<ReadyMessage> Ready, long Bound)> FindInAsync(
        IReadOnlyList<SegmentName> candidates,
        long next,
        SegmentContent? listed,
        CancellationToken cancellationToken
    )
    {
        foreach (SegmentName segment in candidates)
        {
            SegmentContent content;
            if (listed is null)
            {
                content = await reader.ReadAsync(segment, cancellationToken);
            }
            else
            {
                content = listed;
            }

            onListed(segment, content);
            IReadOnlyList<ReadyMessage> found = await reader.ReadReadyAsync(content, cancellationToken);
            ReadyMessage[] ready = [.. found.Where(message => message.Name.Number < next)];
            if (ready.Length > 0)
            {
                return (ready, Math.Min(segment.End, next));
            }
        }

        return ([], candidates.Count == 0 ? next : Math.Min(candidates[^1].End, next));
    }

    /// <summary>
    /// Uses the segments' child counts to find the first segments with ready messages. The last segment is returned even if its counts show
    /// none. The counts are not a snapshot, so a message that is enqueued and leased between two of the reads makes the number of ready
    /// messages too low.
    /// </summary>
    private async Task<IReadOnlyList<SegmentName>> FindFilledAsync(SegmentName first, SegmentName last, CancellationToken cancellationToken)
    {
        SegmentName[] segments = await reader.ListAsync(QueueFolder.Messages, cancellationToken);
        foreach (
            SegmentName[] chunk in segments
                .Where(segment => segment.Priority == first.Priority && segment.Index >= first.Index)
                .Chunk(SizesAtOnce)
        )
        {
            SegmentSizes sizes = await reader.ReadSizesAsync(
                chunk,
                cancellationToken,
                QueueFolder.Messages,
                QueueFolder.Deliveries,
                QueueFolder.Returned
            );
            SegmentName[] found = [.. chunk.Where(segment => sizes.ReadyExceptRetries(segment) > 0 || segment.Index >= last.Index)];
            if (found.Length > 0)
            {
                return found;
            }
        }

        return [];
    }
}
