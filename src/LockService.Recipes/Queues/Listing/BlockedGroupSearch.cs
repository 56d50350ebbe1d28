using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Listing;

/// <summary>Finds the groups of a queue that wait behind a dead letter.</summary>
/// <remarks>
/// A dead letter blocks its group if the group's znode names it. That depends on the settings at the time when the message died, so the
/// search cannot rely on the current ones. It is bounded, and prefers the newest dead letters, because a queue that now stops its groups
/// may still have many older dead letters that block nothing.
/// </remarks>
internal sealed class BlockedGroupSearch(GroupIdCache groupIds)
{
    private const int MaxResults = 10;
    private const int MaxSegments = 32;
    private const int MaxGroups = 200;

    /// <summary>The number of dead letters from which it is cheaper to first count the blocked groups than to list the dead letters.</summary>
    private const int ManyDeadLetters = 512;

    /// <returns>At most ten groups, in the delivery order of their dead letters.</returns>
    internal async Task<BlockedGroup[]> FindAsync(QueueReader reader, QueueSurvey survey, long now, CancellationToken cancellationToken)
    {
        if (survey.GroupShards.Count == 0)
        {
            return [];
        }

        QueueTree tree = survey.Tree;
        SegmentSizes sizes = survey.Sizes;
        SegmentName[] segments =
        [
            .. survey
                .Segments.Where(segment => sizes.Of(QueueFolder.Dead, segment) > 0)
                .OrderByDescending(segment => segment.Index)
                .Take(MaxSegments),
        ];
        SegmentName[] unlisted = [.. segments.Except(survey.Heads.Keys)];
        if (unlisted.Sum(segment => sizes.Of(QueueFolder.Dead, segment)) >= ManyDeadLetters)
        {
            NodeData?[] shards = await reader.Session.GetDataAsync(survey.GroupShards, Freshness.Session, cancellationToken);
            if (!shards.Any(shard => shard?.Stat.ChildCount > 0))
            {
                return [];
            }
        }

        SegmentContent[] contents =
        [
            .. segments.Where(survey.Heads.ContainsKey).Select(segment => survey.Heads[segment]),
            .. await reader.ReadAsync(unlisted, [QueueFolder.Dead], sizes.Of, cancellationToken),
        ];
        MessageName[] dead =
        [
            .. contents.SelectMany(content => content.Live(MessageState.Dead, now)).Where(name => name.Group is not null),
        ];
        IEnumerable<MessageName> newest = dead.OrderByDescending(name => name.Number).DistinctBy(name => name.Group).Take(MaxGroups);
        MessageName[] blockers = await reader.ReadBlockersAsync(newest, cancellationToken);
        return await WithGroupIdsAsync(
            reader,
            tree,
            [.. blockers.Intersect(dead).Order(MessageName.DeliveryOrder).Take(MaxResults)],
            cancellationToken
        );
    }

    /// <summary>Reads the bodies of those dead letters whose group ids are not cached.</summary>
    private async Task<BlockedGroup[]> WithGroupIdsAsync(
        QueueReader reader,
        QueueTree tree,
        MessageName[] blockers,
        CancellationToken cancellationToken
    )
    {
        Dictionary<MessageName, string?> ids = blockers.ToDictionary(name => name, name => groupIds.Find(tree, name));
        MessageName[] unknown = Array.FindAll(blockers, name => ids[name] is null);
        foreach ((MessageName name, NodeData? message) in unknown.Zip(await reader.ReadBodiesAsync(unknown, cancellationToken)))
        {
            if (message is not null)
            {
                var content = MessageContent.Of(name, message);
                groupIds.Remember(tree, name, content);
                ids[name] = content.GroupId;
            }
        }

        return
        [
            .. blockers
                .Where(name => ids[name] is not null)
                .Select(name => new BlockedGroup(ids[name]!, DeliveryId.MessageId(tree.Incarnation, name))),
        ];
    }
}
