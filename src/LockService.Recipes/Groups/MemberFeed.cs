using LockService.Recipes.Engine.Feeds;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Groups;

/// <summary>
/// What happens among the members of a group. Only the nodes that bear their names count: leases come and go while a member restarts, and change with
/// every renewal.
/// </summary>
internal sealed class MemberFeed(LeaseObserver observer, TimeProvider clock, LeaseResource group) : Feed<GroupEvent>(group.Path)
{
    private readonly Dictionary<string, (MemberRecord Record, long Zxid)> _members = [];

    /// <summary>Nodes whose deletion is about to be reported, and was no member's own doing.</summary>
    private readonly HashSet<string> _expired = [];

    private Deadline _nextPrioritization;

    /// <summary>Whether it also tells that the work is shared in another way.</summary>
    internal bool TellsOfWork { get; init; }

    protected override GroupEvent Resync => new(GroupEventType.Resync, group.Name);

    protected override bool IsWanted(string name) => MemberRecord.MemberOf(name) is not null;

    protected override void Reset(IReadOnlyDictionary<string, NodeData> nodes)
    {
        _members.Clear();
        _expired.Clear();
        foreach ((string name, NodeData node) in nodes)
        {
            if (IsWanted(name) && MemberRecord.Parse(node.Data) is { } record)
            {
                _members[name] = (record, node.Stat.ModifiedZxid);
            }
        }
    }

    protected override void Apply(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes)
    {
        if (name.Length == 0)
        {
            if (TellsOfWork && type == WatchEventType.NodeDataChanged)
            {
                Log.Append(new GroupEvent(GroupEventType.Shared, group.Name));
            }
        }
        else if (EndingNotice.Parse(name) is (var ending, LockEventType.Expired))
        {
            if (type == WatchEventType.NodeCreated && IsWanted(ending))
            {
                _expired.Add(ending);
            }
        }
        else if (IsWanted(name))
        {
            // One that is there although it was deleted has come again since, and is told as changed.
            bool hasExpired = type == WatchEventType.NodeDeleted && _expired.Remove(name);
            if (nodes.TryGetValue(name, out NodeData? node) && MemberRecord.Parse(node.Data) is { } record)
            {
                bool isKnown = _members.TryGetValue(name, out (MemberRecord Record, long Zxid) before);
                _members[name] = (record, node.Stat.ModifiedZxid);
                observer.Prioritize(group.Child(record.Lease));
                if (before.Zxid != node.Stat.ModifiedZxid)
                {
                    Tell(isKnown ? GroupEventType.Updated : GroupEventType.Joined, name, record);
                }
            }
            else if (type == WatchEventType.NodeDeleted && _members.Remove(name, out (MemberRecord Record, long Zxid) left))
            {
                Tell(hasExpired ? GroupEventType.Expired : GroupEventType.Left, name, left.Record);
            }
        }
    }

    /// <summary>Subscribers wait for members to expire, so their leases are prioritized. This method runs at least every 5 s.</summary>
    protected override TimeSpan? EmitDueEvents()
    {
        if (_nextPrioritization.HasPassed(clock))
        {
            _nextPrioritization = Deadline.After(LeaseTable.PriorityRefreshInterval, clock);
            foreach ((MemberRecord record, _) in _members.Values)
            {
                observer.Prioritize(group.Child(record.Lease));
            }
        }

        return null;
    }

    private void Tell(GroupEventType type, string node, MemberRecord record) =>
        Log.Append(
            new GroupEvent(type, group.Name)
            {
                Member = MemberRecord.MemberOf(node),
                Data = GroupState.ToUtf8(record.Data),
                Weight = record.Weight,
            }
        );
}
