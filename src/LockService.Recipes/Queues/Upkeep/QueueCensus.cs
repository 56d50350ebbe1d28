using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Store;

namespace LockService.Recipes.Queueing.Upkeep;

/// <summary>
/// How many messages all queues have together, and how long the oldest one has waited, as the last sweep found it. Only the instance that sweeps knows, so
/// that the numbers of all instances can be added.
/// </summary>
internal sealed class QueueCensus(QueueServices services)
{
    private volatile Finding[] _last = [];

    /// <summary>What was found, for each label and for all other queues; nothing if this instance does not sweep, or not any more.</summary>
    internal IEnumerable<Finding> Last =>
        _last.Where(last => services.Clock.GetElapsedTime(last.CountedAt) < 3 * services.Options.SweepInterval);

    internal async Task CountAsync(CancellationToken cancellation)
    {
        var labels = new NameLabels(services.Options, "queues");
        Dictionary<string, Finding> findings = labels
            .All.Prepend("")
            .ToDictionary(label => label, label => new Finding(label, services.Clock.GetTimestamp()));
        string? after = "";
        while (after is not null)
        {
            (IReadOnlyList<QueueState> page, after) = await new QueueListing(services)
                .ReadAsync(new ListPage("", after, ListPage.MaxLimit), cancellation)
                .ConfigureAwait(false);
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
                };
            }
        }

        _last = [.. findings.Values];
    }

    /// <param name="Label">Of the queues that were counted; empty for those without one.</param>
    /// <param name="CountedAt">When it was counted, as a timestamp of the clock.</param>
    internal sealed record Finding(string Label, long CountedAt)
    {
        /// <summary>Messages that could be delivered.</summary>
        internal long Ready { get; init; }

        /// <summary>Dead letters.</summary>
        internal long Dead { get; init; }

        /// <summary>Queues that are paused.</summary>
        internal long Paused { get; init; }

        /// <summary>How long the oldest message has waited, in those queues that have some ready.</summary>
        internal TimeSpan Oldest { get; init; }
    }
}
