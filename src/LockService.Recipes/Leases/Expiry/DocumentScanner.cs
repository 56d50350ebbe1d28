using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Instances;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Expiry;

/// <summary>Finds leases in the documents that list them, and removes the waiters of dead instances from those documents.</summary>
internal sealed class DocumentScanner(
    LeaseStore leaseStore,
    LeaseZnodeReader znodes,
    WaiterRecovery recovery,
    ZnodeStore store,
    InstanceLiveness liveness,
    LeaseKind kind
) : ILeaseScanner
{
    public LeaseKind Kind => kind;

    public async Task ScanAsync(IEnumerable<string> nodes, SweepErrors errors, CancellationToken cancellationToken)
    {
        DocumentRepository<LeaseDocument?, bool> repository = leaseStore.Of(kind).Documents;
        IReadOnlySet<string>? sessions = null;
        await foreach (var batch in repository.ReadAllAsync(nodes.Select(ResourceName.OfNode), OnRejected, cancellationToken))
        {
            (string Path, LeaseDocument Document)[] current =
            [
                .. batch.Select(entry => (repository.PathOf(entry.Name), entry.Document.Content!)),
            ];
            IEnumerable<string> leases = current.SelectMany(entry =>
                ExpiringChildren(entry.Document).Select(node => $"{entry.Path}/{node}")
            );
            await znodes.StartTrackingAsync(leases, repairsMissing: true, cancellationToken);
            foreach ((string path, LeaseDocument document) in current.Where(entry => entry.Document.Waiters.Length > 0))
            {
                if (sessions is null)
                {
                    sessions = await liveness.ListAliveAsync(store.NewDeadline());
                }

                if (document.Waiters.Any(waiter => !sessions.Contains(waiter.Session)))
                {
                    await recovery.RecoverAsync(LeaseResource.At(path));
                }
            }
        }

        void OnRejected(string name, ErrorCode error) => errors.Add($"the {kind.Name} '{name}'", $"ZooKeeper rejected the read: {error}.");
    }

    private static IEnumerable<string> ExpiringChildren(LeaseDocument document)
    {
        IEnumerable<string> leases = document.Holders.Select(holder => holder.Node);
        return document.Placeholder is { } placeholder && PlaceholderZnode.IsTimed(placeholder) ? leases.Append(placeholder) : leases;
    }
}
