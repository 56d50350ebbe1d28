using LockService.Recipes.Engine.Transactions;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Elections;

/// <summary>
/// A transaction's condition on the term of an election. Participants are written in the order of their resource paths, and this one uses
/// the parent path of all elections so that it sorts before any of them. The leader's lease is therefore checked before a release in the
/// same transaction deletes it.
/// </summary>
internal sealed class TermParticipant(LeaseStore leaseStore, LeaseResource election)
    : TransactionParticipant(LeaseResource.PathOf(election.Path))
{
    private Holder? _leader;
    private bool _isAsked;

    internal override IReadOnlyList<string> Nodes => [election.Path];

    internal override bool IsUsed => _isAsked && _leader is not null;

    /// <summary>Whether the leader has this term. The transaction then commits only if that leader's lease still exists.</summary>
    internal bool IsTerm(long term)
    {
        _isAsked = true;
        return _leader?.Token == term;
    }

    internal override Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        _isAsked = false;
        _leader = leaseStore.Of(election.Kind).Parse(nodes[0]).Holders is [var first, ..] ? first : null;
        return Task.CompletedTask;
    }

    internal override void AddTo(AtomicWrite write) => write.Check(election.Child(_leader!.Node), -1);
}
