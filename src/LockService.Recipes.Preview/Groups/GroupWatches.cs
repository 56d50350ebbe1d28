using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Batching;
using LockService.Store.Feeds;

namespace LockService.Recipes.Preview.Groups;

/// <summary>Long polls and event streams of a group's members. Thread-safe.</summary>
internal sealed class GroupWatches(
    ZnodeStore store,
    GroupReader reader,
    BackgroundWork background,
    OverdueLeaseExpirer overdue,
    LeaseExpiryTable expiryTable,
    FeedRegistry<GroupEvent> feeds
)
{
    /// <summary>Without this, every join would cause one full read of the group for each member that is long-polling it.</summary>
    private readonly ReadCoalescer<GroupState> _reads = new(background);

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
        FeedRegistry<GroupEvent>.Listener listener = await feeds.ListenAsync(
            group.Path,
            () => new MemberFeed(expiryTable, group),
            cancellationToken
        );
        var feed = (MemberFeed)listener.Feed;
        var withoutMembers = new GroupState(group.Name, 0, []);
        Dictionary<(string Member, DateTimeOffset JoinedAt), long?>? tokens = null;
        return new Subscription<GroupEvent>(listener, PrepareAsync, _ => Task.FromResult(ReadSnapshot()), lastEventId);

        async Task PrepareAsync(CancellationToken token)
        {
            // This read supplies the generation, the delays and the tokens, and updates the leases' remaining times. It comes first, so that a client
            // that waits for a later generation misses no change. It does not wait for overdue members to expire: thousands of streams
            // would each set watches for that, and the expiry follows as an event.
            GroupState state = await ReadSharedAsync(group, token);
            withoutMembers = withoutMembers with { Generation = state.Generation, Delays = state.Delays };
            tokens = state.Members.ToDictionary(member => (member.Member, member.JoinedAt), member => member.FencingToken);
            await feed.CatchUpAsync(token);
        }

        (GroupEvent?, long) ReadSnapshot()
        {
            (GroupMember[] members, long position) = feed.ReadSnapshot(tokens);

            // A stream can stay open for days, and must not keep a table of all members.
            tokens = null;
            return (new GroupEvent(GroupEventType.Resync, group.Name) { State = withoutMembers with { Members = members } }, position);
        }
    }

    /// <summary>Reads a group, first expiring any members whose leases are overdue.</summary>
    private async Task<GroupState> ReadAsync(LeaseResource group, CancellationToken cancellationToken)
    {
        GroupState state = await ReadSharedAsync(group, cancellationToken);
        bool hasChanged = await overdue.TryExpireAsync(state.LeasePaths, cancellationToken);
        if (!hasChanged)
        {
            return state;
        }

        return await ReadSharedAsync(group, cancellationToken);
    }

    private Task<GroupState> ReadSharedAsync(LeaseResource group, CancellationToken cancellationToken) =>
        _reads.ReadAsync(
            group.Path,
            () => store.InSessionAsync((session, token) => reader.ReadAsync(session, group, GroupRecipe.MaxMembers, token)),
            cancellationToken
        );
}
