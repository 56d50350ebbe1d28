namespace LockService.Recipes.Queueing.Backlog;

/// <summary>Finds the next segment of a queue that has ready messages, with few reads however many segments lie in between.</summary>
internal sealed class ReadySearch(QueueReader reader)
{
    /// <summary>Segments that are simply read; of more than that the sizes are looked at first.</summary>
    private const int Few = 2;

    /// <summary>Segments whose sizes are read at once.</summary>
    private const int SizesAtOnce = 100;

    /// <param name="priority">The priority.</param>
    /// <param name="bound">What is known already: ready messages with lower numbers are not looked for.</param>
    /// <param name="next">The number of the next message; messages with lower numbers were all created.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>The ready messages of the segment, and the number below which every ready message is known now.</returns>
    internal async Task<(IReadOnlyList<ReadyMessage> Ready, long Bound)> FindNextAsync(
        int priority,
        long bound,
        long next,
        CancellationToken cancellation
    )
    {
        SegmentName first = new MessageName(priority, bound, 0).Segment;
        SegmentName last = new MessageName(priority, next - 1, 0).Segment;
        IReadOnlyList<SegmentName> candidates =
            last.Index - first.Index < Few
                ? [.. Enumerable.Range(0, (int)(last.Index - first.Index) + 1).Select(i => first with { Index = first.Index + i })]
                : await FindFilledAsync(first, last, cancellation).ConfigureAwait(false);
        foreach (SegmentName segment in candidates)
        {
            IReadOnlyList<ReadyMessage> ready = await reader.ReadReadyAsync(segment, cancellation).ConfigureAwait(false);
            if (ready.Count > 0)
            {
                return (ready, Math.Max(Math.Min(segment.End, next), ready.Max(message => message.Name.Number) + 1));
            }
        }

        return ([], candidates.Count == 0 ? next : Math.Min(candidates[^1].End, next));
    }

    /// <summary>
    /// The first segments that have ready messages by their sizes, in order; none if there are none. The sizes of the last segment say nothing: it may
    /// grow between the readings of two of them.
    /// </summary>
    private async Task<IReadOnlyList<SegmentName>> FindFilledAsync(SegmentName first, SegmentName last, CancellationToken cancellation)
    {
        SegmentName[] segments = await reader.ListAsync(Shelf.Messages, cancellation).ConfigureAwait(false);
        foreach (
            SegmentName[] chunk in segments
                .Where(segment => segment.Priority == first.Priority && segment.Index >= first.Index)
                .Chunk(SizesAtOnce)
        )
        {
            SegmentSizes sizes = await reader
                .ReadSizesAsync(chunk, cancellation, Shelf.Messages, Shelf.Deliveries, Shelf.Returned)
                .ConfigureAwait(false);
            SegmentName[] found = [.. chunk.Where(segment => sizes.Of(MessageState.Ready, segment) > 0 || segment.Index >= last.Index)];
            if (found.Length > 0)
            {
                return found;
            }
        }

        return [];
    }
}
