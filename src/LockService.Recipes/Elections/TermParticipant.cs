using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Elections;

/// <summary>
/// Implements the transaction condition "the leader with this term (fencing token) still leads", by adding a check that the leader's lease
/// znode exists.
/// </summary>
/// <remarks>
/// The same transaction may also release that lease, and the check would fail if it came after the deletion. Participants add their
/// operations in the order of their resource paths. This participant therefore gives the parent path of all elections as its resource path,
/// which sorts before the path of any election or its lease.
/// </remarks>
internal sealed class TermParticipant(LeaseResource election) : TransactionParticipant(LeaseResource.ParentOf(election.Path))
{
    private Holder? _leader;
    private bool _isRequired;

    internal override IReadOnlyList<string> Nodes => [election.Path];

    internal override bool IsUsed => _isRequired && _leader is not null;

    /// <summary>Whether the leader has this term. The transaction then commits only if that leader's lease still exists.</summary>
    internal bool IsTerm(long term)
    {
        _isRequired = true;
        return _leader?.Token == term;
    }

    internal override Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        _isRequired = false;

        // An election has at most one holder, which is therefore never in a page.
        _leader = null;
        if (nodes[0] is { Data.IsEmpty: false } node)
        {
            LeaseDocument document = LeaseDocument.Parse(node.Data) ?? throw UnreadableDataException.UnreadableRecord("an election");
            _leader = document.AsCommitted(node.Stat.ModifiedZxid).Holders.FirstOrDefault(holder => !holder.IsDelay);
        }

        return Task.CompletedTask;
    }

    internal override void AddTo(AtomicWrite write) => write.Check(election.ChildPath(_leader!.Node), -1);
}
