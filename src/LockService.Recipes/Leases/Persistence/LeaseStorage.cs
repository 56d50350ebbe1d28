using LockService.Recipes.Engine.Documents;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>Stores a <see cref="LeaseDocument"/> in a znode whose children are its leases (<see cref="LeaseNodes"/>). Thread-safe.</summary>
/// <remarks>
/// The children solve the ABA problem. A re-created znode restarts at version 0, so a stale write could pass its version check. But child
/// names are never reused, and every write requires a child from the state that it read, which a re-created znode cannot have. So a vacant
/// document is deleted at once, and leaves no tombstone.
/// </remarks>
internal sealed class LeaseStorage(LeaseNodes nodes, LeaseConflictResolver conflicts) : IStoragePolicy<LeaseDocument?>
{
    public bool AllowsChildren => true;

    public bool IsUsuallyAbsent => true;

    /// <summary>Each change adds operations on children, and the write should fit into one batch of the commit pipeline.</summary>
    public int MaxChangesPerWrite => 150;

    public string[] NodesOf(string path) => [path];

    public bool HasNode(LeaseDocument? content) => content is { IsVacant: false };

    public void AddChangeTo(
        AtomicWrite write,
        string path,
        DocumentNode<LeaseDocument?> before,
        LeaseDocument? after,
        Func<LeaseDocument?, ReadOnlyMemory<byte>> serialize
    )
    {
        if (!HasNode(after))
        {
            nodes.AddTo(write, path, before.Content, after);
            before.AddRemovalTo(write, path);
            return;
        }

        // Rewriting an existing document is exempt from the quotas, because every release does so and must succeed in a full store.
        // LeaseNodes declares any new client data in the document, which the quotas still check.
        QuotaClass quotaClass = before.Version is null ? QuotaClass.Lease : QuotaClass.Exempt;
        using (write.ChargeTo(after!.Account ?? write.Account, quotaClass))
        {
            if (before.Version is { } version)
            {
                write.SetData(path, serialize(after), version);
            }
            else
            {
                write.Create(path, serialize(after), CreateMode.Persistent);
            }
        }

        nodes.AddTo(write, path, before.Content, after);
    }

    public void AddCheckTo(AtomicWrite write, string path, DocumentNode<LeaseDocument?> document)
    {
        document.AddCheckTo(write, path);
        if (document.Content is not null)
        {
            // With unchanged content, this call adds only the check of a child.
            nodes.AddTo(write, path, document.Content, document.Content);
        }
    }

    public DocumentNode<LeaseDocument?> After(DocumentNode<LeaseDocument?> before, LeaseDocument? after, CommitResult written) =>
        HasNode(after) ? new(after, before.Version + 1 ?? 0, written.Zxid, written.CommittedAtMs) : default;

    public async Task<bool> TryResolveConflictAsync(
        string path,
        AtomicWrite write,
        CommitResult rejection,
        LeaseDocument? before,
        LeaseDocument? after,
        Deadline deadline
    )
    {
        // A transaction over several queues can include a queue whose znode does not exist.
        await conflicts.ResolveConflictAsync(path, write, rejection, before ?? LeaseDocument.Empty, after ?? LeaseDocument.Empty, deadline);
        return true;
    }
}
