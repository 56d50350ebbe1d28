using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Deliveries;

/// <summary>Acknowledges messages together with changes of other resources.</summary>
/// <param name="queue">The queue's name.</param>
/// <param name="services">What the steps share.</param>
/// <param name="moves">What becomes of messages.</param>
/// <param name="find">Finds the leases that still hold their messages; null if there is no such queue.</param>
internal sealed class AckPart(
    string queue,
    QueueServices services,
    DeliveryMoves moves,
    Func<Deadline, Task<(QueueTree Tree, IReadOnlyDictionary<DeliveryId, SeenDelivery> Held)?>> find
) : TransactionParticipant($"{QueueTree.New(services.Options.Root, queue).Pointer}/leases")
{
    private readonly List<DeliveryMove> _moves = [];
    private (QueueTree Tree, IReadOnlyDictionary<DeliveryId, SeenDelivery> Held)? _found;

    internal override bool IsUsed => _moves.Count > 0;

    /// <summary>Removes leased messages for good.</summary>
    /// <returns>False if one of the leases has ended.</returns>
    internal bool TryAck(IReadOnlyList<string> leaseIds)
    {
        foreach (string leaseId in leaseIds)
        {
            if (
                DeliveryId.Parse(leaseId) is not { } id
                || _found?.Held.TryGetValue(id, out SeenDelivery? held) != true
                || _moves.Exists(move => move.Name == held!.Name)
            )
            {
                return false;
            }

            _moves.Add(new DeliveryMove(held!, null));
        }

        return true;
    }

    internal override async Task TakeInAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        _moves.Clear();
        _found = await find(deadline).ConfigureAwait(false);
    }

    internal override void AddTo(AtomicWrite unit)
    {
        unit.Check(_found!.Value.Tree.Tail, -1);
        moves.AddTo(unit, _found.Value.Tree, _moves);
    }

    internal override Task RecoverAsync(AtomicWrite unit, CommitResult refusal, Deadline deadline)
    {
        services.Writer.IsCorrected(unit, refusal);
        return Task.CompletedTask;
    }

    internal override void Conclude(CommitResult written) => moves.TakeIn(_found!.Value.Tree, _moves, written);
}
