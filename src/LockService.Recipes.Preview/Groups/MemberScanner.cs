using LockService.Recipes.Leases.Expiry;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Store;
using LockService.Store.Reads;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>Finds the leases of members, and the delays after replaced leases, among the children of their groups.</summary>
internal sealed class MemberScanner(LeaseZnodeReader znodes, ZnodeStore store, CoordinationOptions options) : ILeaseScanner
{
    private const int ListedAtOnce = 256;

    private readonly string _parent = LeaseResource.DirectoryOf(options.Root, LeaseKind.Group);

    public LeaseKind Kind => LeaseKind.Group;

    public async Task ScanAsync(IEnumerable<string> nodes, SweepErrors errors, CancellationToken cancellationToken)
    {
        foreach (string[] names in nodes.Chunk(ListedAtOnce))
        {
            ReadBatchResult listed = await store.InSessionAsync(
                (session, token) =>
                    session.Direct.ReadAsync(
                        names.Aggregate(new ReadBatch(), (batch, name) => batch.GetChildren($"{_parent}/{name}")),
                        Freshness.Session,
                        token
                    ),
                cancellationToken
            );
            await znodes.StartTrackingAsync(
                names.SelectMany(
                    (name, i) =>
                        (listed.Children(i) ?? [])
                            .Where(node => LeaseId.IsNodeName(node) || PartitionDelay.IsNode(node))
                            .Select(node => $"{_parent}/{name}/{node}")
                ),
                repairsMissing: false,
                cancellationToken
            );
        }
    }
}
