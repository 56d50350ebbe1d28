using LockService.Recipes.Engine.Documents;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Instances;
using LockService.Recipes.Store.Reads;
using LockService.Recipes.Store.Sweeping;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Expiry;

/// <summary>Reads the resources that a <see cref="LeaseSweep"/> has chosen, tracks their leases and removes their dead waiters.</summary>
internal sealed class LeaseScanner(
    LeaseStore leaseStore,
    LeaseZnodeReader znodes,
    WaiterRecovery recovery,
    StoreReader store,
    CommitPipelines pipelines,
    InstanceLiveness liveness
)
{
    private const int GroupsAtOnce = 256;

    internal async Task ScanQueuesAsync(LeaseKind kind, IEnumerable<string> nodes, SweepErrors errors, CancellationToken cancellationToken)
    {
        DocumentDirectory<LeaseDocument?, bool> directory = leaseStore.Of(kind).Documents;
        IReadOnlySet<string>? sessions = null;
        await foreach (var batch in directory.ReadAllAsync(nodes.Select(ResourceName.OfNode), OnRejected, cancellationToken))
        {
            (string Path, LeaseDocument Document)[] current =
            [
                .. batch.Select(entry => (directory.PathOf(entry.Name), entry.Document.Content!)),
            ];
            IEnumerable<string> leases = current.SelectMany(entry =>
                ExpiringChildren(entry.Document).Select(node => $"{entry.Path}/{node}")
            );
            await znodes.ObserveAsync(leases, repairsMissing: true, cancellationToken);
            foreach ((string path, LeaseDocument document) in current.Where(entry => entry.Document.Waiters.Length > 0))
            {
                sessions ??= await liveness.ListAliveAsync(pipelines.NewDeadline());
                if (document.Waiters.Any(waiter => !sessions.Contains(waiter.Session)))
                {
                    await recovery.RecoverAsync(LeaseResource.At(path));
                }
            }
        }

        void OnRejected(string name, ErrorCode error) => errors.Add($"the {kind.Name} '{name}'", $"ZooKeeper rejected the read: {error}.");
    }

    internal async Task ScanGroupsAsync(string parent, IEnumerable<string> nodes, CancellationToken cancellationToken)
    {
        foreach (string[] groups in nodes.Chunk(GroupsAtOnce))
        {
            ReadBatchResult listed = await store.ReadAsync(
                (client, token) =>
                    client.ReadAsync(groups.Aggregate(new ReadBatch(), (batch, name) => batch.GetChildren($"{parent}/{name}")), token),
                cancellationToken
            );
            await znodes.ObserveAsync(
                groups.SelectMany(
                    (name, i) => (listed.Children(i) ?? []).Where(node => Lease.IsNode(node)).Select(node => $"{parent}/{name}/{node}")
                ),
                repairsMissing: false,
                cancellationToken
            );
        }
    }

    private static IEnumerable<string> ExpiringChildren(LeaseDocument document)
    {
        IEnumerable<string> leases = document.Holders.Select(holder => holder.Node);
        return document.Placeholder is { } placeholder && Placeholder.IsTimed(placeholder) ? leases.Append(placeholder) : leases;
    }
}
