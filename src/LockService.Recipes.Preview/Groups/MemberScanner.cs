using LockService.Recipes.Leases.Expiry;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Store;
using LockService.Store.Reads;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>Finds the leases of members among the children of their groups.</summary>
internal sealed class MemberScanner(LeaseZnodeReader znodes, StoreReader store, CoordinationOptions options) : ILeaseScanner
{
    private const int ListedAtOnce = 256;

    private readonly string _parent = LeaseResource.Parent(options.Root, LeaseKind.Group);

    public LeaseKind Kind => LeaseKind.Group;

    public async Task ScanAsync(IEnumerable<string> nodes, SweepErrors errors, CancellationToken cancellationToken)
    {
        foreach (string[] names in nodes.Chunk(ListedAtOnce))
        {
            ReadBatchResult listed = await store.ReadAsync(
                (client, token) =>
                    client.ReadAsync(names.Aggregate(new ReadBatch(), (batch, name) => batch.GetChildren($"{_parent}/{name}")), token),
                cancellationToken
            );
            await znodes.ObserveAsync(
                names.SelectMany(
                    (name, i) => (listed.Children(i) ?? []).Where(node => Lease.IsNode(node)).Select(node => $"{_parent}/{name}/{node}")
                ),
                repairsMissing: false,
                cancellationToken
            );
        }
    }
}
