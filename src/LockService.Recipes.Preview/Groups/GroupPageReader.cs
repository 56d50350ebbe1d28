using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// Reads a page of groups in four steps, each for all groups together: their stats, their children, their members and the members' leases.
/// The result is not a snapshot.
/// </summary>
internal sealed class GroupPageReader(
    GroupReader reader,
    ZnodeStore store,
    DirectoryIndexes indexes,
    UnreadableDataLogger unreadable,
    CoordinationOptions options
)
{
    /// <summary>The maximum number of members per group in a page.</summary>
    private const int MaxListedMembers = 100;

    /// <summary>The fewest names to read at a time, so that a short page gets past many empty groups quickly.</summary>
    private const int MinNamesAtOnce = 32;

    /// <summary>Lists the groups that have members, sorted by name, each with its first 100 members.</summary>
    /// <param name="prefix">The prefix that names must have; empty for all.</param>
    /// <param name="after">The name after which the page starts; empty for the first page.</param>
    /// <param name="limit">The page size, 1 to <see cref="PageRequest.MaxLimit"/>.</param>
    internal Task<Page<GroupState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        var page = new PageRequest(prefix, after, limit);
        return store.InSessionAsync(
            (session, token) =>
                page.ReadAsync(
                    indexes,
                    session,
                    LeaseResource.DirectoryOf(options.Root, LeaseKind.Group),
                    names =>
                        names
                            .Chunk(Math.Max(page.ReadAtOnce, MinNamesAtOnce))
                            .ToAsyncEnumerable()
                            .SelectMany((chunk, stop) => ReadAsync(session, chunk, page, stop)),
                    group => group.Name,
                    token
                ),
            cancellationToken
        );
    }

    /// <remarks>The read of the names was linearizable, so these later reads on the same session need no sync.</remarks>
    private async ValueTask<IEnumerable<GroupState>> ReadAsync(
        StoreSession session,
        string[] names,
        PageRequest page,
        CancellationToken cancellationToken
    )
    {
        // A batch can read a stat only together with the data, and the data of a group is its assignment, which can be large.
        LeaseResource[] resources = [.. names.Select(name => new LeaseResource(options.Root, LeaseKind.Group, name))];
        Stat?[] stats = await Task.WhenAll(
            resources.Select(group => session.Direct.ExistsAsync(group.Path, Freshness.Session, cancellationToken))
        );

        var plan = session.NewPlan();
        List<ListedGroup> groups = [];
        foreach ((LeaseResource resource, Stat? stat) in resources.Zip(stats))
        {
            if (stat is { ChildCount: > 0 } directory)
            {
                long generation = GroupListing.GenerationOf(directory);
                plan.GetChildren(resource.Path, children => groups.Add(new(resource, generation, children)), directory.ChildCount);
            }
        }

        await plan.RunAsync(cancellationToken);
        List<(ListedGroup Group, string Name, MemberRecord Record)> members = [];
        foreach (ListedGroup group in groups)
        {
            foreach (string delay in group.Children.Where(PartitionDelay.IsNode).Order(StringComparer.Ordinal).Take(MaxListedMembers))
            {
                Plan(group, delay, 0, node => group.Delays.Add(reader.DelayOf(group.Resource.ChildPath(delay), node)));
            }

            foreach (
                string name in group
                    .Children.Select(MemberRecord.MemberOf)
                    .OfType<string>()
                    .Order(ResourceName.Order)
                    .Take(MaxListedMembers)
            )
            {
                Plan(group, MemberRecord.NodeOf(name), GroupRecipe.MaxDataBytes, node =>
                    members.Add((group, name, MemberRecord.ParseOrThrow(node.Data)))
                );
            }
        }

        await plan.RunAsync(cancellationToken);
        foreach ((ListedGroup group, string name, MemberRecord record) in members)
        {
            Plan(group, record.Lease, 0, node => group.Members.Add(reader.MemberOf(group.Resource, name, record, node)));
        }

        await plan.RunAsync(cancellationToken);
        return groups
            .Where(group => !group.IsUnreadable && group.Members.Count > 0)
            .Select(group => new GroupState(group.Resource.Name, group.Generation, group.Members) { Delays = group.Delays });

        // A damaged group is reported and left out, so that it does not fail the whole page.
        void Plan(ListedGroup group, string child, int expectedBytes, Action<NodeData> take) =>
            plan.GetData(
                group.Resource.ChildPath(child),
                node =>
                {
                    try
                    {
                        take(node);
                    }
                    catch (UnreadableDataException e)
                    {
                        group.IsUnreadable = true;
                        unreadable.Report(group.Resource.Path, e.Message);
                        page.AddUnreadable(group.Resource.Name, e.Message);
                    }
                },
                expectedBytes
            );
    }

    private sealed record ListedGroup(LeaseResource Resource, long Generation, IReadOnlyList<string> Children)
    {
        internal List<GroupMember> Members { get; } = [];

        internal List<GroupDelay> Delays { get; } = [];

        internal bool IsUnreadable { get; set; }
    }
}
