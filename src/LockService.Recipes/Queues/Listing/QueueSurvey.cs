using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Listing;

/// <summary>
/// The directories of one queue, as far as its message counts need them. They are read in steps: <see cref="PlanOutline"/>,
/// <see cref="PlanSizes"/> and <see cref="PlanHeads"/>. Each step only plans its reads, so that all queues of a page share its round trips,
/// and skips the directories that an earlier step has shown to be empty. Not thread-safe.
/// </summary>
internal sealed class QueueSurvey(QueueTree tree)
{
    /// <summary>The limit of the search for the oldest message of one priority, separately for active and for retrying messages.</summary>
    private const int MaxSearchedSegments = 8;

    private readonly Dictionary<(QueueFolder, SegmentName), int> _sizes = [];
    private bool _hasDeliveries;

    internal QueueTree Tree => tree;

    /// <summary>The tail znode; null if it does not exist.</summary>
    internal NodeData? Tail { get; private set; }

    /// <summary>The segments, in delivery order.</summary>
    internal SegmentName[] Segments { get; private set; } = [];

    /// <summary>The time of the last acknowledgement or change of <see cref="QueueTree.DeliveryRulesVersion"/>, in Unix milliseconds.</summary>
    internal long RestartedAtMs { get; private set; }

    /// <summary>The zxid of the latest change of a message's state that the <see cref="Sizes"/> include.</summary>
    internal long Zxid { get; private set; }

    internal SegmentSizes Sizes => new(_sizes);

    /// <summary>The paths of the directories of blocked groups, after <see cref="PlanGroups"/>. Empty if no group was ever blocked.</summary>
    internal IReadOnlyList<string> GroupShards { get; private set; } = [];

    /// <summary>The segments that have been listed.</summary>
    internal Dictionary<SegmentName, SegmentContent> Heads { get; } = [];

    /// <summary>The folders that can have messages. A message has a marker only if it also has a delivery znode.</summary>
    private QueueFolder[] Folders => _hasDeliveries ? Enum.GetValues<QueueFolder>() : [QueueFolder.Messages];

    internal void PlanOutline(ReadPlan plan)
    {
        plan.GetData(tree.Tail, tail => Tail = tail);
        plan.GetChildren(tree.Folder(QueueFolder.Messages), names =>
            Segments = [.. names.Select(SegmentName.Parse).OfType<SegmentName>().Order(SegmentName.DeliveryOrder)]
        );
        plan.GetData(tree.LastAck, lastAck => RestartedAtMs = Math.Max(RestartedAtMs, lastAck.Stat.ModifiedAt));
        plan.GetData(tree.DeliveryRulesVersion, deliveries =>
        {
            RestartedAtMs = Math.Max(RestartedAtMs, deliveries.Stat.ModifiedAt);
            _hasDeliveries = deliveries.Stat.ChildCount > 0;
        });
    }

    internal void PlanGroups(ReadPlan plan) =>
        plan.GetChildren(tree.Groups, shards => GroupShards = [.. shards.Select(shard => $"{tree.Groups}/{shard}")]);

    /// <param name="plan">The plan of this step.</param>
    /// <param name="guessesHeads">
    /// Whether to list the first segment of each priority too, which usually leaves nothing to do for <see cref="PlanHeads"/>. That saves a
    /// round trip but costs reads, so it suits a single queue.
    /// </param>
    internal void PlanSizes(ReadPlan plan, bool guessesHeads)
    {
        foreach (QueueFolder folder in Folders)
        {
            foreach (SegmentName segment in Segments)
            {
                plan.GetData(tree.Segment(folder, segment), directory =>
                {
                    _sizes[(folder, segment)] = directory.Stat.ChildCount;
                    Zxid = Math.Max(Zxid, directory.Stat.ChildrenZxid);
                });
            }
        }

        if (!guessesHeads)
        {
            return;
        }

        // A message appears in at most three folders, so on average a folder is less than half full.
        foreach (SegmentName first in Segments.DistinctBy(segment => segment.Priority))
        {
            Heads.Add(first, SegmentContent.Plan(plan, tree, first, Folders.Select(folder => (folder, SegmentName.Size / 2))));
        }
    }

    /// <summary>Plans to list, for each priority, the first segment with messages, with messages that are not dead, and with due ones.</summary>
    internal void PlanHeads(ReadPlan plan)
    {
        SegmentSizes sizes = Sizes;
        foreach (IGrouping<int, SegmentName> segments in Segments.GroupBy(segment => segment.Priority))
        {
            SegmentName[] heads =
            [
                .. segments.Where(segment => sizes.Of(QueueFolder.Messages, segment) > 0).Take(1),
                .. segments.Where(segment => sizes.Of(QueueFolder.Messages, segment) > sizes.Of(QueueFolder.Dead, segment)).Take(1),
                .. SelectDue(segments).Take(1),
            ];
            foreach (SegmentName head in heads.Where(head => !Heads.ContainsKey(head)))
            {
                Heads.Add(head, SegmentContent.Plan(plan, tree, head, Folders.Select(folder => (folder, sizes.Of(folder, head)))));
            }
        }
    }

    /// <summary>
    /// Selects the first segments of one priority that can have due messages. The segments with retrying messages have their own limit, so
    /// that postponed messages cannot hide the ready and leased ones behind them.
    /// </summary>
    internal IEnumerable<SegmentName> SelectDue(IGrouping<int, SegmentName> segments)
    {
        SegmentSizes sizes = Sizes;
        IEnumerable<SegmentName> retrying = segments.Where(segment => sizes.Of(QueueFolder.Retrying, segment) > 0);
        IEnumerable<SegmentName> active = segments.Where(segment =>
            sizes.Of(QueueFolder.Messages, segment) > sizes.Of(MessageState.Delayed, segment) + sizes.Of(MessageState.Dead, segment)
        );
        return segments.Intersect([.. retrying.Take(MaxSearchedSegments), .. active.Take(MaxSearchedSegments)]);
    }

    /// <summary>Counts the messages in a state.</summary>
    /// <remarks>
    /// The counts come from the child counts of the segments, so the messages need not be listed. But a child count includes expired
    /// messages that are not deleted yet. Those of the <see cref="Heads"/> are subtracted, and those of later segments are still counted.
    /// </remarks>
    internal long Count(MessageState state, long now)
    {
        SegmentSizes sizes = Sizes;
        long stored = Segments.Sum(segment => (long)sizes.Of(state, segment));
        long expired = state == MessageState.Leased ? 0 : Heads.Values.Sum(head => head.In(state).Count(name => name.HasExpired(now)));
        return Math.Max(0, stored - expired);
    }
}
