using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Listing;

/// <summary>Finds the oldest message and the oldest work among the messages of one priority. An instance runs one search.</summary>
/// <remarks>
/// Delayed messages become due out of order, so the search continues up to the first message that was neither delayed nor postponed. If it
/// reaches its limits before that, the result can be too late, but never too early.
/// </remarks>
/// <param name="survey">The queue's directories.</param>
/// <param name="savesReads">
/// Whether to try the first message alone, which usually ends the search but otherwise costs a round trip. That suits a page of queues.
/// </param>
internal sealed class OldestMessageSearch(StoreSession session, QueueReader reader, QueueSurvey survey, bool savesReads)
{
    /// <summary>The number of due messages to examine in a segment, separately for the retrying messages and for the others.</summary>
    private const int MaxSearchedMessages = 16;

    private readonly Dictionary<MessageName, Task<Stat?>> _stats = [];
    private readonly List<long?> _dueTimes = [];
    private readonly List<long?> _workTimes = [];

    /// <summary>The earliest time at which a message first became due, in Unix milliseconds; null if no message has become due.</summary>
    internal long? DueSinceMs => _dueTimes.Min();

    /// <summary>The same, but a postponed message counts from the end of its delay, which can be in the future.</summary>
    internal long? WorkSinceMs => _workTimes.Min();

    internal async Task<OldestMessageSearch> RunAsync(IEnumerable<SegmentName> segments, long now, CancellationToken cancellationToken)
    {
        foreach (SegmentName segment in segments)
        {
            if (!survey.Heads.TryGetValue(segment, out SegmentContent? content))
            {
                content = await reader.ReadAsync(segment, cancellationToken);
            }

            MessageName[] due =
            [
                .. content
                    .Due(now)
                    .GroupBy(content.On(QueueFolder.Retrying).ToHashSet().Contains)
                    .SelectMany(names => names.Take(MaxSearchedMessages))
                    .OrderBy(name => name.Number),
            ];
            MessageName[][] steps = savesReads && due.Length > 1 ? [due[..1], due[1..]] : [due];
            foreach (MessageName[] names in steps)
            {
                if (await ExamineAsync(names, content.On(QueueFolder.Deliveries), cancellationToken))
                {
                    return this;
                }
            }
        }

        return this;
    }

    /// <returns>Whether one of the messages has been work since its enqueue, so that no later message can be older.</returns>
    private async Task<bool> ExamineAsync(MessageName[] due, IReadOnlyCollection<MessageName> recorded, CancellationToken cancellationToken)
    {
        // Read the likely enqueue times together with the records, which show whether they are the right ones.
        StartReadingEnds(due, cancellationToken);
        StartReadingEnds([.. due.Except(recorded)], cancellationToken);
        List<MessageName> dueSinceEnqueue = [.. due];
        List<MessageName> workSinceEnqueue = [.. due];
        foreach (var (name, _, record) in await reader.ReadDeliveriesAsync([.. due.Where(recorded.Contains)], cancellationToken))
        {
            if (record.DueSinceMs > 0)
            {
                _dueTimes.Add(record.DueSinceMs);
                dueSinceEnqueue.Remove(name);
            }

            if (record.DueSinceMs > 0 || record.PostponedUntilMs > 0)
            {
                _workTimes.Add(Math.Max(record.DueSinceMs, record.PostponedUntilMs));
                workSinceEnqueue.Remove(name);
            }
        }

        long?[] enqueuedAt = await Task.WhenAll(
            FirstEnqueueAsync(dueSinceEnqueue, cancellationToken),
            FirstEnqueueAsync(workSinceEnqueue, cancellationToken)
        );
        _dueTimes.Add(enqueuedAt[0]);
        _workTimes.Add(enqueuedAt[1]);
        return enqueuedAt[1] is not null;
    }

    private async Task<long?> FirstEnqueueAsync(IReadOnlyList<MessageName> names, CancellationToken cancellationToken)
    {
        Stat?[] found = await Task.WhenAll(StartReadingEnds(names, cancellationToken));
        return found.Min(message => message?.CreatedAt);
    }

    /// <summary>Reads the last message too, because in a busy queue the first may have been acknowledged since it was listed.</summary>
    private Task<Stat?>[] StartReadingEnds(IReadOnlyList<MessageName> names, CancellationToken cancellationToken)
    {
        MessageName[] ends = [.. names.Take(1).Union(names.TakeLast(1))];
        foreach (MessageName name in ends.Where(name => !_stats.ContainsKey(name)))
        {
            _stats.Add(name, session.Direct.ExistsAsync(survey.Tree.Message(name), Freshness.Session, cancellationToken).MayBeAbandoned());
        }

        return [.. ends.Select(name => _stats[name])];
    }
}
