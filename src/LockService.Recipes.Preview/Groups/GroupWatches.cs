using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Store.Feeds;

namespace LockService.Recipes.Preview.Groups;

/// <summary>Long polls and event streams of a group's members. Thread-safe.</summary>
internal sealed class GroupWatches(
    GroupReadCoalescer stateReads,
    OverdueLeaseExpirer overdue,
    LeaseExpiryTable expiryTable,
    FeedRegistry<GroupEvent> feeds
)
{
    /// <inheritdoc cref="GroupRecipe.GetAsync"/>
    internal Task<GroupState> GetAsync(LeaseResource group, GroupCondition condition, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(condition);
        return feeds.WaitUntilAsync(
            group.Path,
            () => new MemberFeed(expiryTable, group),
            token => ReadAsync(group, token),
            condition.IsMetBy,
            condition.Wait,
            cancellationToken
        );
    }

    /// <inheritdoc cref="GroupRecipe.ListenAsync"/>
    internal async Task<Subscription<GroupEvent>> ListenAsync(LeaseResource group, string? lastEventId, CancellationToken cancellationToken)
    {
        return await feeds.SubscribeAsync(
            group.Path,
            () => new MemberFeed(expiryTable, group),
            ReadSnapshotAsync,
            lastEventId,
            cancellationToken
        );

        async Task<(GroupEvent?, long)> ReadSnapshotAsync(MemberFeed feed, CancellationToken token)
        {
            // This read supplies the generation and updates the leases' remaining times. It comes first, so that a client that waits for a
            // later generation misses no change.
            GroupState read = await ReadAsync(group, token);
            (GroupMember[] members, long position) = await feed.CaptureMembersAsync(token);
            return (new GroupEvent(GroupEventType.Resync, group.Name) { State = read with { Members = members } }, position);
        }
    }

    /// <summary>Reads a group, first expiring any members whose leases are overdue.</summary>
    private async Task<GroupState> ReadAsync(LeaseResource group, CancellationToken cancellationToken)
    {
        GroupState state = await stateReads.ReadAsync(group, cancellationToken);
        bool hasChanged = await overdue.TryExpireAsync(state.LeasePaths, cancellationToken);
        if (!hasChanged)
        {
            return state;
        }

        return await stateReads.ReadAsync(group, cancellationToken);
    }
}
