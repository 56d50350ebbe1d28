using LockService.Store;
using LockService.Store.Reads;
using LockService.Store.Telemetry;

namespace LockService.Recipes.Queues.Listing;

/// <summary>
/// The message counts of all queues, as of the last periodic sweep. Only the one instance that runs the sweeps reports them, so summing the
/// metric over all instances counts no message twice.
/// </summary>
internal sealed class QueueStatistics(QueueListing listing, CoordinationOptions options, TimeProvider clock)
{
    private volatile Finding[] _last = [];

    /// <summary>The queues that had ready messages but no leased ones at the last sweep, by name. Only the sweep uses it.</summary>
    private Dictionary<string, Stall> _stalls = [];

    /// <summary>
    /// One total for each configured label (see <see cref="NameLabels"/>), and one for all queues without a label. Empty if this instance
    /// has not counted within the last three sweep intervals.
    /// </summary>
    internal IEnumerable<Finding> Last => _last.Where(last => clock.GetElapsedTime(last.CountedAt) < 3 * options.SweepInterval);

    internal async Task CountAsync(CancellationToken cancellationToken)
    {
        if (!Last.Any())
        {
            // Another instance has been counting, so consumers may have worked without this instance noticing.
            _stalls = [];
        }

        var labels = new NameLabels(options, "queues");
        Dictionary<string, Finding> findings = labels
            .All.Prepend("")
            .ToDictionary(label => label, label => new Finding(label, clock.GetTimestamp()));
        var stalls = new Dictionary<string, Stall>();
        string? after = "";
        while (after is not null)
        {
            (IReadOnlyList<QueueState> page, after) = await listing.ReadAsync(
                new ListPage("", after, ListPage.MaxLimit),
                cancellationToken
            );
            foreach (IGrouping<string, QueueState> queues in page.GroupBy(queue => labels.Find(queue.Name) ?? ""))
            {
                Finding found = findings[queues.Key];
                findings[queues.Key] = found with
                {
                    Ready = found.Ready + queues.Sum(queue => queue.Ready),
                    Paused = found.Paused + queues.Count(queue => queue.IsPaused),
                    Dead = found.Dead + queues.Sum(queue => queue.DeadLettered),
                    Oldest = queues
                        .Where(queue => queue.Ready > 0)
                        .Select(queue => queue.OldestAge ?? TimeSpan.Zero)
                        .Append(found.Oldest)
                        .Max(),
                    Stalled = queues.Select(queue => TrackStall(queue, stalls)).Append(found.Stalled).Max(),
                };
            }
        }

        _last = [.. findings.Values];
        _stalls = stalls;
    }

    /// <summary>
    /// Returns for how long a queue has had ready messages but no consumer, and adds it to <paramref name="stalls"/> if that is so now. The
    /// time of the last dequeue is not stored, because that would cost every dequeue a write. So consumers are inferred from consecutive
    /// sweeps: a message is leased, the backlog has shrunk, or the oldest message is younger than the supposed stall.
    /// </summary>
    private TimeSpan TrackStall(QueueState queue, Dictionary<string, Stall> stalls)
    {
        if (queue is not { Ready: > 0, Leased: 0, OldestAge: { } oldest })
        {
            return TimeSpan.Zero;
        }

        long now = clock.GetTimestamp();
        long since = _stalls.TryGetValue(queue.Name, out Stall before) && queue.Ready >= before.Ready ? before.Since : now;
        stalls[queue.Name] = new Stall(since, queue.Ready);
        TimeSpan observed = clock.GetElapsedTime(since, now);
        return observed < oldest ? observed : oldest;
    }

    /// <param name="Since">The monotonic timestamp of the first sweep that saw no sign of a consumer.</param>
    /// <param name="Ready">The number of ready messages at the last sweep.</param>
    private readonly record struct Stall(long Since, long Ready);

    /// <param name="Label">The metric label of the queues that were counted; empty for the unlabelled queues.</param>
    /// <param name="CountedAt">When the queues were counted, as a monotonic timestamp.</param>
    internal sealed record Finding(string Label, long CountedAt)
    {
        /// <summary>The number of ready messages.</summary>
        internal long Ready { get; init; }

        /// <summary>The number of dead letters.</summary>
        internal long Dead { get; init; }

        /// <summary>The number of paused queues.</summary>
        internal long Paused { get; init; }

        /// <summary>The age of the oldest message among the queues that have ready messages.</summary>
        internal TimeSpan Oldest { get; init; }

        /// <summary>The longest time for which one of the queues has had ready messages but no consumer.</summary>
        internal TimeSpan Stalled { get; init; }
    }
}
