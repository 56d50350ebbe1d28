using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>
/// The term of an election on which a change of several resources depends. It comes before all elections: so the leader is there when it is looked for, and the same
/// change may end its lease.
/// </summary>
internal sealed class TermPart(LeaseServices services, LeaseResource election) : TransactionParticipant(LeaseResource.PathOf(election.Path))
{
    private Holder? _leader;
    private bool _isAsked;

    internal override IReadOnlyList<string> Nodes => [election.Path];

    internal override bool IsUsed => _isAsked && _leader is not null;

    /// <summary>Whether the leader of that term leads; the change happens only as long as it is so.</summary>
    internal bool IsTerm(long term)
    {
        _isAsked = true;
        return _leader?.Token == term;
    }

    internal override Task TakeInAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        _isAsked = false;
        _leader = services.Of(election.Kind).Parse(nodes[0]).Holders is [var first, ..] ? first : null;
        return Task.CompletedTask;
    }

    internal override void AddTo(AtomicWrite unit) => unit.Check(election.Child(_leader!.Node), -1);
}
