using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Instances;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>The documents of one kind of resource, such as all locks. Reads and writes both go through it.</summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/locks/&lt;name&gt;           holders and waiters (<see cref="LeaseDocument"/>); deleted when it is empty
/// &lt;root&gt;/locks/&lt;name&gt;/&lt;lease&gt;   one lease (<see cref="LeaseRecord"/>); its czxid is the fencing token
/// &lt;root&gt;/locks/&lt;name&gt;/page-&lt;id&gt; entries of a long list (<see cref="LeasePages"/>)
/// &lt;root&gt;/sessions/&lt;id&gt;          ephemeral; one for each session of an instance (<see cref="InstanceLiveness"/>)
/// &lt;root&gt;/granted/&lt;lease&gt;        created and deleted in one transaction (<c>RemoteGrantWatcher</c>)
/// </code>
/// Invariant: a lease's znode exists exactly as long as the document lists the lease as a holder. Only a change made directly in ZooKeeper,
/// or a fault of ZooKeeper, can break this, and <see cref="LeaseRepair"/> restores it.
/// </remarks>
internal sealed class LeaseRepository(
    string root,
    LeaseKind kind,
    DocumentRepository<LeaseDocument?, bool> documents,
    LeaseDocumentPolicy policy
)
{
    internal DocumentRepository<LeaseDocument?, bool> Documents => documents;

    internal LeaseResource this[string name]
    {
        get
        {
            ResourceName.ThrowIfInvalid(name);
            return new LeaseResource(root, kind, name);
        }
    }

    /// <summary>Reads a document, without the waiters that are known to be dead. Linearizable.</summary>
    internal async Task<LeaseDocument> ReadAsync(string name, CancellationToken cancellationToken)
    {
        DocumentNode<LeaseDocument?> stored = await Documents.GetAsync(name, cancellationToken);
        return policy.ApplyLocalState(stored.Content) ?? LeaseDocument.Empty;
    }

    /// <summary>
    /// Loads the document in a resource's znode, or a newer state of it. A missing or unreadable znode yields the empty document.
    /// </summary>
    internal async Task<LeaseDocument> LoadAsync(StoreSession session, string name, NodeData? node, CancellationToken cancellationToken)
    {
        LeaseDocument? document = await Documents.LoadAsync(session, name, node, cancellationToken);
        return document ?? LeaseDocument.Empty;
    }
}
